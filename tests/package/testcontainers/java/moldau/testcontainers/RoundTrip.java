package moldau.testcontainers;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** RoundTrip image variant value: starts the image by a Kafka module, produces the value and prints it as consumed. */
public final class RoundTrip {
    @SuppressWarnings("deprecation")
    public static void main(String[] arguments) throws Exception {
        DockerImageName image = DockerImageName.parse(arguments[0]);
        DockerImageName confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
        String value = arguments[2];
        switch (arguments[1]) {
            case "apache" -> {
                var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
                run(kafka, kafka::getBootstrapServers, value);
            }
            case "confluent" -> {
                var kafka = new ConfluentKafkaContainer(confluent);
                run(kafka, kafka::getBootstrapServers, value);
            }
            case "old-zookeeper" -> {
                var kafka = new org.testcontainers.containers.KafkaContainer(confluent);
                run(kafka, kafka::getBootstrapServers, value);
            }
            case "old-kraft" -> {
                var kafka = new org.testcontainers.containers.KafkaContainer(confluent).withKraft();
                run(kafka, kafka::getBootstrapServers, value);
            }
            case "apache-cluster" -> {
                var nodes = ThreeNodes.start(() -> new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka")), arguments[3]);
                run(nodes.get(0), nodes.get(0)::getBootstrapServers, value);
            }
            case "confluent-cluster" -> {
                var nodes = ThreeNodes.start(() -> new ConfluentKafkaContainer(confluent), arguments[3]);
                run(nodes.get(0), nodes.get(0)::getBootstrapServers, value);
            }
            default -> throw new IllegalArgumentException(arguments[1]);
        }
    }

    private static void run(GenericContainer<?> container, Supplier<String> servers, String value) throws Exception {
        try (container) {
            container.start();
            Map<String, Object> writing = Map.of("bootstrap.servers", servers.get());
            try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("greetings", value)).get();
            }
            Map<String, Object> reading =
                    Map.of("bootstrap.servers", servers.get(), "group.id", "readers", "auto.offset.reset", "earliest");
            try (var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("greetings"));
                consumer.poll(Duration.ofMinutes(1)).forEach(record -> System.out.println("consumed " + record.value()));
            }
        }
    }
}
