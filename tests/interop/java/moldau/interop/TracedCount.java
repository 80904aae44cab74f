package moldau.interop;

import java.math.BigInteger;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * A program of Kafka Streams whose state also says which records it has counted, so that a record that is counted
 * twice cannot hide a missing one: `TracedCount host:port state-directory guarantee keys`.
 *
 * <p>It counts each number n of the topic `numbers` under the key n % keys, until it is killed. The state and the topic
 * `counts` have `count,bits` for each key. The bits are hexadecimal, and bit n / keys stands for n.
 */
public final class TracedCount {
    private TracedCount() {}

    public static void main(String[] arguments) throws Exception {
        int keys = Integer.parseInt(arguments[3]);
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("numbers")
            .groupBy((key, number) -> String.valueOf(Integer.parseInt(number) % keys))
            .aggregate(() -> "0,0", (key, number, state) -> add(state, Integer.parseInt(number) / keys), Materialized.as("counts"))
            .toStream()
            .to("counts");
        try (KafkaStreams streams = new KafkaStreams(builder.build(), configuration(arguments[0], arguments[1], arguments[2]))) {
            streams.start();
            new CountDownLatch(1).await();
        }
    }

    private static String add(String state, int bit) {
        String[] fields = state.split(",");
        return (Long.parseLong(fields[0]) + 1) + "," + new BigInteger(fields[1], 16).setBit(bit).toString(16);
    }

    private static Properties configuration(String address, String stateDirectory, String guarantee) {
        Properties configuration = new Properties();
        configuration.put(StreamsConfig.APPLICATION_ID_CONFIG, "traced");
        configuration.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, address);
        configuration.put(StreamsConfig.STATE_DIR_CONFIG, stateDirectory);
        configuration.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, guarantee);
        configuration.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        configuration.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        configuration.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 100);
        // Records are purged and compacted several times between two backups.
        configuration.put(StreamsConfig.REPARTITION_PURGE_INTERVAL_MS_CONFIG, 200);
        configuration.put(StreamsConfig.topicPrefix("segment.ms"), 1000);
        configuration.put(StreamsConfig.topicPrefix("min.cleanable.dirty.ratio"), 0.01);
        return configuration;
    }
}
