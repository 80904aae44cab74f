import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Writes exactly one invoice for each order: a transaction commits the invoices and the group's offsets together. */
public class Billing {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("MOLDAU_BOOTSTRAP"),
                "transactional.id", System.getenv("BILLING_ID"), "group.id", "billing",
                "auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
            producer.initTransactions(); // aborts a transaction that the last run has left open
            consumer.subscribe(List.of(Order.TOPIC));
            for (int remaining = Integer.parseInt(arguments[0]); remaining > 0; ) {
                var records = consumer.poll(Duration.ofSeconds(1));
                if (records.isEmpty()) continue;
                var billed = new ArrayList<String>();
                producer.beginTransaction();
                for (var record : records) {
                    var order = Order.decode(record.value());
                    producer.send(new ProducerRecord<>("shop-invoices", record.key(), order.id() + " " + order.cents()));
                    billed.add(order.id());
                }
                producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
                billed.forEach(id -> System.out.println("billed " + id));
                remaining -= billed.size();
            }
        }
    }
}
