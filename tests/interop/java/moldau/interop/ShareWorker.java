package moldau.interop;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Works off a topic of numbers in a share group until it is killed: `ShareWorker bootstrap group topic`.
 * Of each hundred it rejects 7, releases 9 always and 11 once, and accepts the others. It prints a line for each event:
 * `got|accepting|confirmed number milliseconds`. The process ends if `poll` throws.
 */
public final class ShareWorker {
    private ShareWorker() {}

    public static void main(String[] arguments) {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1],
            "share.acknowledgement.mode", "explicit", "max.poll.records", 50,
            "fetch.max.wait.ms", 100, "reconnect.backoff.max.ms", 200, "retry.backoff.max.ms", 200);
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[2]));
            while (true) work(consumer);
        }
    }

    private static void work(KafkaShareConsumer<String, String> consumer) {
        List<ConsumerRecord<String, String>> accepted = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(500))) {
            report("got", record);
            AcknowledgeType type = switch (Integer.parseInt(record.value()) % 100) {
                case 7 -> AcknowledgeType.REJECT;
                case 9 -> AcknowledgeType.RELEASE;
                case 11 -> record.deliveryCount().orElseThrow() == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
                default -> AcknowledgeType.ACCEPT;
            };
            if (type == AcknowledgeType.ACCEPT) {
                report("accepting", record);
                accepted.add(record);
            }
            consumer.acknowledge(record, type);
        }
        try {
            consumer.commitSync(Duration.ofSeconds(3)).forEach((partition, failure) -> confirm(accepted, partition.partition(), failure));
        } catch (TimeoutException unknownOutcome) {
            System.out.println(unknownOutcome);
        }
    }

    private static void confirm(List<ConsumerRecord<String, String>> accepted, int partition, Optional<KafkaException> failure) {
        if (failure.isPresent()) return;
        for (ConsumerRecord<String, String> record : accepted)
            if (record.partition() == partition) report("confirmed", record);
    }

    private static void report(String event, ConsumerRecord<String, String> record) {
        System.out.println(event + " " + record.value() + " " + System.currentTimeMillis());
    }
}
