import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs transactional producers. clients_test.go describes the commands. */
public class Producers {
    private static final Map<String, KafkaProducer<String, String>> producers = new ConcurrentHashMap<>();

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            String[] words = line.split(" ");
            new Thread(() -> {
                try {
                    run(args[0], words);
                    System.out.println(words[0] + " ok");
                } catch (Exception e) {
                    System.out.println(words[0] + " " + e.toString().replace('\n', ' '));
                }
            }).start();
        }
        System.exit(0);
    }

    private static void run(String bootstrap, String[] words) {
        KafkaProducer<String, String> producer = producers.get(words[0]);
        switch (words[1]) {
            case "init" -> {
                Properties settings = new Properties();
                settings.put("bootstrap.servers", bootstrap);
                settings.put("transactional.id", words[0]);
                settings.put("transaction.timeout.ms", "600000");
                settings.put("buffer.memory", "2097152");
                settings.put("request.timeout.ms", "5000");
                producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                producers.put(words[0], producer);
                producer.initTransactions();
            }
            case "begin" -> producer.beginTransaction();
            case "send" -> producer.send(new ProducerRecord<>(words[2], Integer.parseInt(words[3]), null, words[4]));
            case "flush" -> producer.flush();
            case "commit" -> producer.commitTransaction();
            case "abort" -> producer.abortTransaction();
            case "close" -> producer.close(java.time.Duration.ZERO);
            default -> throw new IllegalArgumentException(words[1]);
        }
    }
}
