import java.util.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Sends orders. The customer is the key, so the orders of one customer stay in sequence. */
public class Shop {
    public static void main(String[] arguments) throws Exception {
        var customers = List.of("ada", "bob", "cy");
        int schemaId = Order.fetchSchemaId();
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("MOLDAU_BOOTSTRAP"));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer())) {
            for (int number = 0; number < Integer.parseInt(arguments[0]); number++) {
                var order = new Order(UUID.randomUUID().toString(), customers.get(number % 3), 1000 + number);
                producer.send(new ProducerRecord<>(Order.TOPIC, order.customer(), order.encode(schemaId))).get();
                System.out.println("ordered " + order.id());
            }
        }
    }
}
