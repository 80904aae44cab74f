package moldau.interop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * A program of Kafka Streams with `exactly_once_v2`. `ExactlyOnceCount run host:port state-directory [group protocol]`
 * counts the values of the topic `numbers` by their last digit until it is killed; each value leaves one record in the
 * topic `counts`. `ExactlyOnceCount read host:port topic` prints what is committed of a topic: key and value of a
 * record a line.
 */
public final class ExactlyOnceCount {
    private ExactlyOnceCount() {}

    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("run"))
            run(arguments[1], arguments[2], arguments.length > 3 ? arguments[3] : "classic");
        else read(arguments[1], arguments[2]);
    }

    private static void run(String address, String stateDirectory, String groupProtocol) throws InterruptedException {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("numbers")
            .peek((key, number) -> pause())
            .groupBy((key, number) -> number.substring(number.length() - 1))
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("digits")).withKeySerde(Serdes.String()).withValueSerde(Serdes.Long()))
            .toStream().mapValues(String::valueOf)
            .to("counts");
        Properties configuration = new Properties();
        configuration.put(StreamsConfig.APPLICATION_ID_CONFIG, "exactly-once-count");
        configuration.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, address);
        configuration.put(StreamsConfig.STATE_DIR_CONFIG, stateDirectory);
        configuration.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        configuration.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        configuration.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        configuration.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 50);
        // Without it, only the last count of each digit in a transaction is written.
        configuration.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        configuration.put("auto.offset.reset", "earliest");
        configuration.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, groupProtocol);
        // In a streams group, the broker sets these two.
        if (groupProtocol.equals("classic"))
            configuration.putAll(Map.of("session.timeout.ms", 6000, "heartbeat.interval.ms", 500));
        configuration.put("max.poll.records", 50);
        try (KafkaStreams streams = new KafkaStreams(builder.build(), configuration)) {
            streams.start();
            new CountDownLatch(1).await();
        }
    }

    /** Lets the work last for some seconds, so that it can be killed in its midst. */
    private static void pause() {
        LockSupport.parkNanos(1_000_000);
    }

    private static void read(String address, String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", address, "isolation.level", "read_committed");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream().map(each -> new TopicPartition(topic, each.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition)))
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200)))
                    System.out.println(record.key() + " " + record.value());
        }
    }
}
