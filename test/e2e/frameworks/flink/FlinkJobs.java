import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Runs exactly-once copy jobs in one MiniCluster. The first argument is the bootstrap server. Each
 * further one is NAME,INPUT,CHECKPOINT_SECONDS,TIMEOUT_SECONDS,MODE. NAME is the group, the output
 * topic and the transactional ID prefix. Faults start when the file "fault" exists.
 */
public class FlinkJobs {
    enum Mode { HEALTHY, POOLING, CRASH_LOOP, FREEZE, RESTORE }

    public static void main(String[] args) throws Exception {
        var config = Configuration.fromMap(Map.of("rest.bind-port", "0", "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1"));
        var cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
            .setConfiguration(config).setNumSlotsPerTaskManager(args.length).build());
        cluster.start();
        for (int i = 1; i < args.length; i++) {
            String[] f = args[i].split(",");
            cluster.submitJob(job(args[0], f[0], f[1], seconds(f[2]), seconds(f[3]), Mode.valueOf(f[4]))).get();
        }
        Thread.currentThread().join();
    }

    static Duration seconds(String text) {
        return Duration.ofSeconds(Long.parseLong(text));
    }

    static JobGraph job(String bootstrap, String name, String input, Duration interval, Duration timeout, Mode mode) throws Exception {
        Path checkpoints = Path.of("checkpoints", name).toAbsolutePath();
        var env = new StreamExecutionEnvironment(Configuration.fromMap(Map.of(
            "parallelism.default", "1",
            "execution.checkpointing.interval", interval.toSeconds() + "s",
            // Without a pause, the first checkpoint comes after a random delay.
            "execution.checkpointing.min-pause", interval.toSeconds() + "s",
            "execution.checkpointing.dir", checkpoints.toUri().toString(),
            "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION")));
        var source = KafkaSource.<String>builder().setBootstrapServers(bootstrap).setTopics(input).setGroupId(name)
            .setProperty("isolation.level", "read_committed").setValueOnlyDeserializer(new SimpleStringSchema()).build();
        var sink = KafkaSink.<String>builder().setBootstrapServers(bootstrap)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(name)
            .setTransactionNamingStrategy(mode == Mode.POOLING ? TransactionNamingStrategy.POOLING : TransactionNamingStrategy.INCREMENTING)
            .setProperty("transaction.timeout.ms", Long.toString(timeout.toMillis()))
            .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                .setTopic(name).setValueSerializationSchema(new SimpleStringSchema()).build())
            .build();
        var records = env.fromSource(source, WatermarkStrategy.noWatermarks(), "source").map(new Fault(name, mode));
        records.sinkTo(sink);
        records.map(new SlowCheckpoint(name, mode)).startNewChain().sinkTo(new DiscardingSink<>());
        JobGraph graph = env.getStreamGraph().getJobGraph();
        if (mode == Mode.RESTORE) {
            try (var files = Files.walk(checkpoints)) {
                Path latest = files.filter(p -> p.endsWith("_metadata"))
                    .max(Comparator.comparingLong(p -> p.toFile().lastModified())).orElseThrow();
                graph.setSavepointRestoreSettings(SavepointRestoreSettings.forPath(latest.toUri().toString()));
            }
        }
        return graph;
    }

    abstract static class Hook implements MapFunction<String, String>, CheckpointedFunction {
        static final Map<String, Boolean> FAULTY = new ConcurrentHashMap<>();

        final String name;
        final Mode mode;
        boolean armed;

        Hook(String name, Mode mode) {
            this.name = name;
            this.mode = mode;
        }

        /** Decides once per checkpoint, so that all of a job's tasks agree. */
        boolean faulty(FunctionSnapshotContext context) {
            return FAULTY.computeIfAbsent(name + "/" + context.getCheckpointId(), key -> Files.exists(Path.of("fault")));
        }

        @Override
        public void initializeState(FunctionInitializationContext context) {}
    }

    /** Fails every snapshot, or blocks the sink's task after one so that it cannot commit. */
    static class Fault extends Hook {
        Fault(String name, Mode mode) {
            super(name, mode);
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws Exception {
            boolean faulty = faulty(context);
            if (faulty && mode == Mode.CRASH_LOOP) {
                throw new IllegalStateException("injected snapshot failure");
            }
            armed = faulty && mode == Mode.FREEZE;
        }

        @Override
        public String map(String value) throws Exception {
            if (armed) {
                Files.writeString(Path.of(name + ".frozen"), "");
                Thread.sleep(Long.MAX_VALUE);
            }
            return value;
        }
    }

    /** Delays the checkpoint until the sink's task is blocked, then reports its completion. */
    static class SlowCheckpoint extends Hook implements CheckpointListener {
        SlowCheckpoint(String name, Mode mode) {
            super(name, mode);
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) throws Exception {
            if (mode != Mode.FREEZE || !faulty(context)) {
                return;
            }
            for (int i = 0; i < 600 && !armed; i++) {
                Thread.sleep(100);
                armed = Files.exists(Path.of(name + ".frozen"));
            }
        }

        @Override
        public void notifyCheckpointComplete(long id) throws Exception {
            if (armed) {
                Files.writeString(Path.of(name + ".checkpointed"), "");
            }
        }

        @Override
        public String map(String value) {
            return value;
        }
    }
}
