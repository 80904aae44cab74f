package moldau.torture;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** One member of the group that copies the source exactly once. */
final class Copier implements Runnable {
    /** The exit status of a copier that cannot go on. */
    private static final int FENCED = 3;
    private static final double ABORTED_SHARE = 0.15;

    private final String library;
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;

    Copier(String bootstrap, String library, int member) {
        String name = library + "-copier-" + member;
        this.library = library;
        producer = Client.producer(bootstrap, Map.of("transactional.id", name, "transaction.timeout.ms", 20_000));
        consumer = Client.consumer(bootstrap, Map.of("group.id", library + "-copiers", "group.instance.id", name,
                "session.timeout.ms", 10_000, "heartbeat.interval.ms", 1000));
    }

    @Override
    public void run() {
        try {
            retry(producer::initTransactions);
            consumer.subscribe(List.of(library + "-source"));
            while (true) copy(consumer.poll(Client.POLL));
        } catch (KafkaException failure) {
            Client.leave(FENCED, failure);
        }
    }

    private void copy(ConsumerRecords<String, String> records) {
        if (records.isEmpty()) return;
        if (!tryToCopy(records)) {
            retry(producer::abortTransaction);
            System.out.println("aborted");
            retry(() -> rewind(records.partitions()));
            return;
        }
        for (var partition : records.partitions()) {
            var copied = records.records(partition);
            System.out.println("copied " + Client.describe(copied.get(copied.size() - 1)));
        }
    }

    private boolean tryToCopy(ConsumerRecords<String, String> records) {
        try {
            producer.beginTransaction();
            for (var record : records)
                producer.send(new ProducerRecord<>(library + "-copy", record.partition(), record.key(), record.value()));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            if (ThreadLocalRandom.current().nextDouble() < ABORTED_SHARE) return false;
            retry(producer::commitTransaction);
            return true;
        } catch (KafkaException failure) {
            System.out.println("note " + failure);
            return false;
        }
    }

    private void rewind(Set<TopicPartition> partitions) {
        var committed = consumer.committed(partitions);
        for (var partition : partitions) {
            if (committed.get(partition) == null) {
                consumer.seekToBeginning(List.of(partition));
            } else {
                consumer.seek(partition, committed.get(partition));
            }
        }
    }

    private static void retry(Runnable call) {
        while (true) {
            try {
                call.run();
                return;
            } catch (TimeoutException timeout) {
                System.out.println("note " + timeout);
            }
        }
    }
}
