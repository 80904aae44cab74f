package moldau.interop;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A producer with default settings that sends 200 bytes under random keys. Arguments: bootstrap servers. Each line of
 * its input, "topic seconds rate", runs one round and prints one line of JSON; rate 0 keeps 1,000 records in flight.
 * One process serves all rounds, so that the JVM is warm.
 */
public final class KeyedLoad {
    private static final int IN_FLIGHT = 1000;
    private static final int MAX_SAMPLES = 1 << 22;

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[0]));
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
                var input = new Scanner(System.in)) {
            while (input.hasNext()) {
                System.out.println(round(producer, input.next(), input.nextInt(), input.nextInt()));
            }
        }
    }

    private static String round(KafkaProducer<byte[], byte[]> producer, String topic, int seconds, int rate)
            throws Exception {
        var permits = new Semaphore(IN_FLIGHT);
        var acknowledged = new AtomicInteger();
        var failure = new AtomicReference<Exception>();
        var latenciesUs = new int[MAX_SAMPLES];
        var value = new byte[200];
        ThreadLocalRandom.current().nextBytes(value);
        producer.partitionsFor(topic);
        long start = System.nanoTime();
        for (long sent = 0; System.nanoTime() - start < seconds * 1_000_000_000L; sent++) {
            // At a steady rate the latency counts from the time at which the record was due.
            long due = rate > 0 ? start + sent * 1_000_000_000L / rate : System.nanoTime();
            LockSupport.parkNanos(due - System.nanoTime());
            permits.acquire();
            var key = new byte[8];
            ThreadLocalRandom.current().nextBytes(key);
            producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
                if (error != null) failure.set(error);
                latenciesUs[acknowledged.getAndIncrement() % MAX_SAMPLES] = (int) ((System.nanoTime() - due) / 1000);
                permits.release();
            });
        }
        permits.acquire(IN_FLIGHT);
        double took = (System.nanoTime() - start) / 1e9;
        if (failure.get() != null) throw failure.get();
        int samples = Math.min(acknowledged.get(), MAX_SAMPLES);
        Arrays.sort(latenciesUs, 0, samples);
        return String.format(Locale.ROOT, "{\"records\": %d, \"seconds\": %.3f, \"p99_us\": %d}", acknowledged.get(),
                took, latenciesUs[samples * 99 / 100]);
    }
}
