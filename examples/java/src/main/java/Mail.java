import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.*;

/** Sends an e-mail for each order. Workers share a queue, which delivers an order again unless it is accepted. */
public class Mail {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("MOLDAU_BOOTSTRAP"),
                "group.id", "mail", "share.acknowledgement.mode", "explicit");
        try (var queue = new KafkaShareConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
            queue.subscribe(List.of(Order.TOPIC));
            for (int remaining = Integer.parseInt(arguments[0]); remaining > 0; ) {
                for (var record : queue.poll(Duration.ofSeconds(1))) {
                    var order = Order.decode(record.value());
                    System.out.println("mailed " + order.id() + " to " + order.customer());
                    queue.acknowledge(record, AcknowledgeType.ACCEPT); // RELEASE would retry it, REJECT give it up
                    remaining--;
                }
                queue.commitSync();
            }
        }
    }
}
