package moldau.interop;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The driver of the Java client for faults. An instance is one session. clients/README.md describes the calls. */
public final class FaultDriver {
    private static final long LINGER_MS = 20;
    private static final long BATCH_PAUSE_MS = 50;

    private final String name;
    private final int sessionMs;
    private final Map<String, Object> settings = new HashMap<>();
    private String topic;
    private boolean hasKeys;
    private KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;

    private FaultDriver(String name, String bootstrap, int timeoutMs, int sessionMs) {
        this.name = name;
        this.sessionMs = sessionMs;
        settings.putAll(Map.of("bootstrap.servers", bootstrap, "client.id", name, "request.timeout.ms", timeoutMs,
            "enable.metrics.push", false, "metric.reporters", ""));
    }

    private void openProducer(String mode) {
        settings.putAll(Map.of("enable.idempotence", !mode.equals("plain"), "linger.ms", LINGER_MS));
        if (mode.equals("transactional")) settings.put("transactional.id", name);
        producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        if (mode.equals("transactional")) producer.initTransactions();
    }

    private void send(List<String> batches) throws Exception {
        List<Future<?>> futures = new ArrayList<>();
        for (String batch : batches) {
            for (String number : batch.split(",")) {
                futures.add(producer.send(new ProducerRecord<>(topic, hasKeys ? number : null, name + "/" + number)));
            }
            Thread.sleep(BATCH_PAUSE_MS);
        }
        producer.flush();
        for (Future<?> future : futures) future.get();
    }

    private void openConsumer(String protocol) {
        settings.putAll(Map.of("group.id", name, "group.protocol", protocol, "max.poll.interval.ms", sessionMs * 3 / 2,
            "enable.auto.commit", false, "auto.offset.reset", "earliest"));
        if (protocol.equals("classic")) settings.putAll(Map.of("session.timeout.ms", sessionMs, "heartbeat.interval.ms", 1000));
        consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
    }

    private static Map<TopicPartition, OffsetAndMetadata> offset(String topic, long offset) {
        return Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
    }

    @SuppressWarnings("removal")
    private List<String> call(String verb, List<String> words) throws Exception {
        List<String> results = new ArrayList<>();
        switch (verb) {
            case "producer" -> {
                topic = words.get(1);
                hasKeys = words.get(2).equals("keys");
                openProducer(words.get(0));
            }
            case "send" -> send(words);
            case "begin" -> producer.beginTransaction();
            case "send-offset" -> producer.sendOffsetsToTransaction(offset(words.get(0), 1), new ConsumerGroupMetadata(name));
            case "commit" -> producer.commitTransaction();
            case "abort" -> producer.abortTransaction();
            case "consumer" -> {
                topic = words.get(1);
                openConsumer(words.get(0));
            }
            case "poll" -> consumer.poll(Duration.ofMillis(500)).forEach(each -> results.add(each.partition() + ":" + each.value()));
            case "commit-offset" -> consumer.commitSync(offset(topic, Long.parseLong(words.get(0))));
            case "close" -> {
                if (producer != null) producer.close(Duration.ZERO);
                if (consumer != null) consumer.close();
            }
            default -> throw new IllegalArgumentException(verb);
        }
        return results;
    }

    public static void main(String[] arguments) throws Exception {
        int timeoutMs = Integer.parseInt(arguments[1]), sessionMs = Integer.parseInt(arguments[2]);
        Map<String, FaultDriver> sessions = new HashMap<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        System.out.println("ready");
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            List<String> words = List.of(line.split(" "));
            String name = words.get(0), verb = words.get(1);
            if (verb.equals("producer") || verb.equals("consumer")) {
                sessions.put(name, new FaultDriver(name, arguments[0], timeoutMs, sessionMs));
            }
            FaultDriver session = verb.equals("close") ? sessions.remove(name) : sessions.get(name);
            threads.execute(() -> {
                try {
                    System.out.println(name + " ok " + String.join(" ", session.call(verb, words.subList(2, words.size()))));
                } catch (Exception e) {
                    System.out.println(name + " failed " + (e + " " + e.getCause()).replace('\n', ' '));
                }
            });
        }
        System.exit(0);
    }
}
