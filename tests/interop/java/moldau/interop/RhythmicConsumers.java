package moldau.interop;

import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;

/**
 * Consumers and Kafka Streams applications that differ in how they commit: `RhythmicConsumers host:port topic`. Each
 * hangs at a record that begins with "hang". The program ends with its standard input.
 */
public final class RhythmicConsumers {
    private final String address, topic;

    private RhythmicConsumers(String address, String topic) {
        this.address = address;
        this.topic = topic;
    }

    public static void main(String[] arguments) throws Exception {
        var consumers = new RhythmicConsumers(arguments[0], arguments[1]);
        consumers.consume("java", Map.of(), false);
        consumers.consume("java-new-protocol", Map.of("group.protocol", "consumer"), false);
        consumers.consume("java-rare", Map.of("auto.commit.interval.ms", 120_000), false);
        consumers.consume("java-assigning", Map.of(), true);
        consumers.stream("streams", "classic");
        consumers.stream("streams-new-protocol", "streams");
        System.in.read();
        Runtime.getRuntime().halt(0);
    }

    private static void process(String value) {
        while (value.startsWith("hang")) LockSupport.park();
    }

    private void consume(String group, Map<String, Object> overrides, boolean assigns) {
        Map<String, Object> settings = new HashMap<>(overrides);
        settings.putAll(Map.of("bootstrap.servers", address, "group.id", group));
        new Thread(() -> {
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            if (assigns) consumer.assign(List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1)));
            else consumer.subscribe(List.of(topic));
            while (true) consumer.poll(Duration.ofSeconds(1)).forEach(record -> process(record.value()));
        }).start();
    }

    private void stream(String application, String protocol) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(topic, Consumed.with(Serdes.String(), Serdes.String())).foreach((key, value) -> process(value));
        Properties settings = new Properties();
        settings.putAll(Map.of("bootstrap.servers", address, "application.id", application, "group.protocol", protocol));
        settings.put("state.dir", Files.createTempDirectory(application).toString());
        new KafkaStreams(builder.build(), settings).start();
    }
}
