package moldau.kubernetes;

import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does the same as steady_producer.py, with Java's producer. */
public final class SteadyProducer {
    public static void main(String[] arguments) throws Exception {
        String topic = arguments[0];
        Properties settings = new Properties();
        for (int at = 1; at < arguments.length; at++) {
            String[] setting = arguments[at].split("=", 2);
            settings.put(setting[0], setting[1]);
        }
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            int partitions = producer.partitionsFor(topic).size();
            for (int number = 0; System.in.available() == 0; number++) {
                String value = "java-" + number;
                long begin = System.nanoTime();
                producer.send(new ProducerRecord<>(topic, number % partitions, null, value), (stored, error) ->
                        System.out.println((error == null ? "stored " : "failed ") + value + " " + (System.nanoTime() - begin) / 1e9));
                Thread.sleep(50);
            }
        }
    }
}
