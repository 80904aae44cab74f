package moldau.torture;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The torture's clients in Java: {@code Client ROLE BOOTSTRAP LIBRARY [RUN]}. README.md has their output. */
public final class Client {
    static final Duration POLL = Duration.ofMillis(500);
    private static final int PARTITIONS = 3, KEYS = 50, VALUE_BYTES = 200, TICK_MS = 200, BURST = 4;

    public static void main(String[] arguments) throws InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> leave(1, failure));
        String bootstrap = arguments[1], library = arguments[2];
        switch (arguments[0]) {
            case "produce" -> produce(bootstrap, library, arguments[3]);
            case "read" -> read(bootstrap, library);
            case "copy" -> {
                for (int member = 0; member < 2; member++) new Thread(new Copier(bootstrap, library, member)).start();
            }
            default -> throw new IllegalArgumentException("unknown role " + arguments[0]);
        }
    }

    static void leave(int status, Throwable failure) {
        System.out.println("error " + failure + (failure.getCause() == null ? "" : ": " + failure.getCause()));
        Runtime.getRuntime().halt(status);
    }

    static KafkaProducer<String, String> producer(String bootstrap, Map<String, Object> more) {
        Map<String, Object> settings = settings(bootstrap, more);
        settings.put("batch.size", 8192); // a batch must fit into the small segments
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(String bootstrap, Map<String, Object> more) {
        Map<String, Object> settings = settings(bootstrap, more);
        settings.putAll(Map.of("enable.auto.commit", false, "auto.offset.reset", "earliest",
                "isolation.level", "read_committed", "fetch.min.bytes", 1 << 20, "max.poll.records", 5000));
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> settings(String bootstrap, Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.putAll(Map.of("bootstrap.servers", bootstrap, "request.timeout.ms", 5000, "enable.metrics.push", false,
                "socket.connection.setup.timeout.ms", 3000, "socket.connection.setup.timeout.max.ms", 5000));
        return settings;
    }

    static String describe(ConsumerRecord<String, String> record) {
        return describe(record.topic(), record.partition(), record.offset(), record.value());
    }

    private static String describe(String topic, int partition, long offset, String value) {
        return topic + " " + partition + " " + offset + " " + value.substring(0, value.lastIndexOf(' '));
    }

    private static void produce(String bootstrap, String library, String run) throws InterruptedException {
        var producer = producer(bootstrap,
                Map.of("linger.ms", 0, "delivery.timeout.ms", Integer.MAX_VALUE, "max.block.ms", Integer.MAX_VALUE));
        var isStopping = new AtomicBoolean();
        var main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isStopping.set(true);
            try {
                main.join();
            } catch (InterruptedException interrupt) {
                leave(1, interrupt);
            }
        }));
        for (int tick = 0; !isStopping.get(); tick++) {
            for (int number = tick * BURST; number < (tick + 1) * BURST; number++) {
                send(producer, library + "-source", run, number);
                Thread.sleep(1);
            }
            send(producer, library + "-table", run, tick);
            Thread.sleep(TICK_MS);
        }
        producer.flush();
    }

    private static void send(KafkaProducer<String, String> producer, String topic, String run, int number) {
        String fields = run + " " + number + " " + System.currentTimeMillis() + " ";
        String value = fields + ".".repeat(VALUE_BYTES - fields.length());
        for (int index = 0; index < PARTITIONS; index++) {
            var record = new ProducerRecord<>(topic, index, String.valueOf(number % KEYS), value);
            producer.send(record, (metadata, failure) -> {
                String described = describe(topic, record.partition(), metadata.offset(), value);
                System.out.println((failure == null ? "acknowledged " : "error " + failure + " for ") + described);
            });
        }
    }

    private static void read(String bootstrap, String library) {
        var consumer = consumer(bootstrap, Map.of("group.id", library + "-readers", "group.protocol", "consumer"));
        consumer.subscribe(List.of(library + "-source", library + "-copy"));
        while (true) {
            var records = consumer.poll(POLL);
            for (var record : records) System.out.println("read " + describe(record));
            if (!records.isEmpty()) consumer.commitAsync(records.nextOffsets(), (offsets, failure) -> {});
        }
    }
}
