import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.KeyValueStore;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.DefaultTransactionIdSuffixStrategy;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Runs Kafka Streams and Spring Kafka jobs. The arguments are the bootstrap server and job names.
 * A job writes to the topic of its name. Faults start when the file "fault" exists.
 */
public class ClientJobs {
    static final Duration SLOW_RECORD = Duration.ofSeconds(25);
    static String bootstrap;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        for (int i = 1; i < args.length; i++) {
            String name = args[i];
            switch (name) {
                case "streams-healthy", "streams-resilient-a", "streams-resilient-b", "streams-frozen" -> streams(name, v -> v);
                case "streams-poisoned" -> streams(name, ClientJobs::poison);
                case "enricher" -> enricher(name, Duration.ofSeconds(10)); // Streams' default
                case "enricher-fixed" -> enricher("enricher", Duration.ofMinutes(1));
                case "parser" -> parser(ClientJobs::parse);
                case "parser-fixed" -> parser(v -> v);
                case "geocoder" -> geocoder(Duration.ofSeconds(10)); // Streams' default
                case "geocoder-fixed" -> geocoder(Duration.ofMinutes(1));
                case "indexer" -> indexer();
                case "java-bulk" -> new Thread(() -> slowConsumer(name)).start();
                case "streams-bulk" -> slowStreams(name);
                case "stage-0" -> stage(name, "input");
                case "stage-1", "stage-2", "stage-3" -> stage(name, "stage-" + (Integer.parseInt(name.substring(6)) - 1));
                case "listener-healthy" -> listener(name, v -> v);
                case "listener-poisoned" -> listener(name, ClientJobs::poison);
                case "service-healthy" -> service(name, container -> {});
                case "service-stops" -> service(name, container -> container.stop(false));
                case "service-hangs" -> service(name, container -> new CompletableFuture<Void>().join());
                case "sender-healthy" -> sender(name, name + "-" + UUID.randomUUID(), () -> true, v -> v);
                case "sender-poisoned" -> sender(name, name + "-", () -> true, ClientJobs::poison);
                case "sender-twins" -> {
                    sender(name, name + "-", () -> true, v -> v);
                    sender(name, name + "-", ClientJobs::faulty, v -> v);
                }
                default -> throw new IllegalArgumentException("unknown job " + name);
            }
        }
        Thread.currentThread().join();
    }

    static boolean faulty() {
        return Files.exists(Path.of("fault"));
    }

    static String poison(String value) {
        if (faulty()) {
            throw new IllegalStateException("injected poison record");
        }
        return value;
    }

    static void streams(String name, UnaryOperator<String> process) {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("input").mapValues(v -> process.apply(v)).to(name);
        start(name, builder, StreamsConfig.EXACTLY_ONCE_V2);
    }

    /** Once faults start, one record of each minute takes 25 seconds after its output was sent. */
    static void enricher(String name, Duration timeout) {
        var builder = new StreamsBuilder();
        var input = builder.<String, String>stream("input");
        input.to(name);
        input.filter((second, value) -> faulty() && second.equals("0")).foreach((second, value) -> pause(SLOW_RECORD));
        start(name, builder, StreamsConfig.EXACTLY_ONCE_V2, Map.of("transaction.timeout.ms", (int) timeout.toMillis()));
    }

    static void pause(Duration duration) {
        new CompletableFuture<Void>().completeOnTimeout(null, duration.toMillis(), TimeUnit.MILLISECONDS).join();
    }

    static String parse(String value) {
        if (value.equals("poison")) {
            throw new IllegalArgumentException("cannot parse the record");
        }
        return value;
    }

    /** Replaces its thread after each exception. */
    static void parser(UnaryOperator<String> process) {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("input").mapValues(v -> process.apply(v)).to("parser");
        var streams = deployment("parser", builder, Map.of());
        streams.setUncaughtExceptionHandler(e -> StreamThreadExceptionResponse.REPLACE_THREAD);
        streams.start();
    }

    /** The record "slow" takes 25 seconds after its output was sent. */
    static void geocoder(Duration timeout) {
        var builder = new StreamsBuilder();
        var input = builder.<String, String>stream("input");
        input.to("geocoder");
        input.filter((key, value) -> value.equals("slow")).foreach((key, value) -> pause(SLOW_RECORD));
        deployment("geocoder", builder, Map.of("transaction.timeout.ms", (int) timeout.toMillis())).start();
    }

    /** Keeps every record in a store, and restores ten records per second. */
    static void indexer() {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("input")
            .toTable(Materialized.<String, String, KeyValueStore<Bytes, byte[]>>as("index").withCachingDisabled())
            .toStream().to("indexer");
        var streams = deployment("indexer", builder, Map.of("restore.consumer.max.poll.records", 10));
        streams.setGlobalStateRestoreListener(new StateRestoreListener() {
            @Override
            public void onRestoreStart(TopicPartition changelog, String store, long start, long end) {}

            @Override
            public void onBatchRestored(TopicPartition changelog, String store, long end, long records) {
                pause(Duration.ofMillis(100).multipliedBy(records));
            }

            @Override
            public void onRestoreEnd(TopicPartition changelog, String store, long records) {}
        });
        streams.start();
    }

    /** Returns an exactly-once application that behaves as in a pod: it starts without local state, and closes on SIGTERM. */
    static KafkaStreams deployment(String name, StreamsBuilder builder, Map<String, Object> further) {
        var properties = new HashMap<String, Object>(further);
        properties.put("state.dir", System.getProperty("java.io.tmpdir"));
        var streams = create(name, builder, StreamsConfig.EXACTLY_ONCE_V2, properties);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(Duration.ofSeconds(30))));
        return streams;
    }

    /** Takes as long as one of 50 records per second. */
    static void work() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }

    /** Reads the topic "bulk" with the client's defaults. */
    static void slowConsumer(String name) {
        var consumer = new KafkaConsumer<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", name), new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("bulk"));
        while (true) {
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> work());
        }
    }

    /** Reads the topic "bulk" with Streams' defaults. */
    static void slowStreams(String name) {
        var builder = new StreamsBuilder();
        builder.stream("bulk").foreach((key, value) -> work());
        start(name, builder, StreamsConfig.AT_LEAST_ONCE);
    }

    static void stage(String name, String input) {
        var builder = new StreamsBuilder();
        builder.<String, String>stream(input).selectKey((key, value) -> value).repartition().to(name);
        start(name, builder, StreamsConfig.EXACTLY_ONCE_V2);
    }

    static void start(String name, StreamsBuilder builder, String guarantee) {
        start(name, builder, guarantee, Map.of());
    }

    static void start(String name, StreamsBuilder builder, String guarantee, Map<String, Object> further) {
        var streams = create(name, builder, guarantee, further);
        if (name.startsWith("streams-resilient")) {
            // By default, a commit that fails in an outage can shut the client down for good.
            streams.setUncaughtExceptionHandler(e -> StreamThreadExceptionResponse.REPLACE_THREAD);
        }
        streams.start();
    }

    static KafkaStreams create(String name, StreamsBuilder builder, String guarantee, Map<String, Object> further) {
        var properties = new HashMap<String, Object>(Map.of(
            "bootstrap.servers", bootstrap, "application.id", name, "processing.guarantee", guarantee, "state.dir", "state",
            "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
        properties.putAll(further);
        return new KafkaStreams(builder.build(), new StreamsConfig(properties));
    }

    static DefaultKafkaProducerFactory<String, String> producers(String prefix) {
        var factory = new DefaultKafkaProducerFactory<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer());
        factory.setTransactionIdPrefix(prefix);
        return factory;
    }

    static void listener(String name, UnaryOperator<String> process) {
        var producers = producers(name + "-" + UUID.randomUUID() + "-");
        var template = new KafkaTemplate<>(producers);
        var properties = new ContainerProperties("input");
        properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        properties.setMessageListener((MessageListener<String, String>) record -> {
            template.send(name, record.value()).join();
            process.apply(record.value());
        });
        var consumers = new DefaultKafkaConsumerFactory<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", name, "isolation.level", "read_committed"),
            new StringDeserializer(), new StringDeserializer());
        var container = new KafkaMessageListenerContainer<>(consumers, properties);
        container.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<>(new FixedBackOff(2000, FixedBackOff.UNLIMITED_ATTEMPTS)));
        container.start();
    }

    /** Runs a listener for "orders" and one for "refunds" in one group. The second calls fail once faults start. */
    static void service(String name, Consumer<KafkaMessageListenerContainer<String, String>> fail) {
        var consumers = new DefaultKafkaConsumerFactory<>(
            Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", name), new StringDeserializer(), new StringDeserializer());
        for (String topic : List.of("orders", "refunds")) {
            var container = new KafkaMessageListenerContainer<>(consumers, new ContainerProperties(topic));
            container.setupMessageListener((MessageListener<String, String>) record -> {
                if (topic.equals("refunds") && faulty()) {
                    fail.accept(container);
                }
            });
            container.start();
        }
    }

    static void sender(String topic, String prefix, BooleanSupplier active, UnaryOperator<String> process) {
        var producers = producers(prefix);
        // With more suffixes, a fenced twin would move to another ID.
        producers.setTransactionIdSuffixStrategy(new DefaultTransactionIdSuffixStrategy(1));
        var template = new KafkaTemplate<>(producers);
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            try {
                if (active.getAsBoolean()) {
                    template.executeInTransaction(t -> {
                        t.send(topic, "order").join();
                        return process.apply("order");
                    });
                }
            } catch (RuntimeException e) {
                System.err.println(topic + ": " + e);
            }
        }, 0, 2, TimeUnit.SECONDS);
    }
}
