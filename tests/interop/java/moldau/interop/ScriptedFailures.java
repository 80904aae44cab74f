package moldau.interop;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Failures of three brokers, in one fixed order: `ScriptedFailures host:port controller-host:port`. Their partitions use
 * eligible leader replicas. The metadata log of two controllers after the same script can be compared record by record.
 */
public final class ScriptedFailures {
    private static final String FEATURE = "eligible.leader.replicas.version";
    private static final String TOPIC = "replicated";
    private static final String MIN_ISR = "min.insync.replicas";

    private final Admin admin;
    private final FakeBroker a;
    private final FakeBroker b;
    private final FakeBroker c;

    private ScriptedFailures(Admin admin, String controller) {
        this.admin = admin;
        a = new FakeBroker(11, controller);
        b = new FakeBroker(12, controller);
        c = new FakeBroker(13, controller);
    }

    public static void main(String[] arguments) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0], "request.timeout.ms", "15000"))) {
            ScriptedFailures script = new ScriptedFailures(admin, arguments[1]);
            try (FakeBroker a = script.a; FakeBroker b = script.b; FakeBroker c = script.c) {
                script.useEligibleLeaders();
                for (FakeBroker broker : List.of(a, b, c)) broker.start(false);
                script.createTopics();
                script.failures();
                script.settings();
                script.reassignment();
                for (FakeBroker broker : List.of(a, b, c)) broker.stop();
            }
        }
        System.exit(0);
    }

    private void useEligibleLeaders() throws Exception {
        FinalizedVersionRange level = admin.describeFeatures().featureMetadata().get().finalizedFeatures().get(FEATURE);
        if (level != null && level.maxVersionLevel() > 0) return;
        FeatureUpdate upgrade = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE);
        // A controller that has just started may not have registered yet.
        await(() -> succeeds(admin.updateFeatures(Map.of(FEATURE, upgrade), new UpdateFeaturesOptions()).all()));
    }

    private void createTopics() throws Exception {
        wait(admin.createTopics(List.of(
            new NewTopic(TOPIC, Map.of(0, List.of(11, 12, 13))).configs(Map.of(MIN_ISR, "2")))).all());
        wait(admin.createTopics(List.of(new NewTopic("single", Map.of(0, List.of(13))))).all());
    }

    private void failures() throws Exception {
        stop(c);
        stop(b);
        // The last one in sync goes too. Of those that return, only an eligible one leads.
        stop(a);
        c.start(true);
        b.start(true);
        awaitLeader(b);
        a.start(true);
        changeIsr(a, b);
        changeIsr(a, b, c);
        // One that crashes is not eligible any more. The last one differs on purpose (docs/reference/deviations.md), so it stops.
        stop(c);
        crash(b);
        b.start(false);
        stop(a);
        a.start(true);
        awaitLeader(a);
        changeIsr(a, b);
        c.start(true);
        wait(admin.electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition("single", 0))).partitions());
    }

    private void settings() throws Exception {
        stop(b);
        alter(new ConfigResource(Type.TOPIC, TOPIC), OpType.SET, MIN_ISR, "1");
        alter(new ConfigResource(Type.TOPIC, TOPIC), OpType.DELETE, MIN_ISR, "");
        alter(new ConfigResource(Type.BROKER, ""), OpType.SET, MIN_ISR, "2");
        b.start(true);
        for (String broker : List.of("", "1")) {
            try {
                alter(new ConfigResource(Type.BROKER, broker), broker.isEmpty() ? OpType.DELETE : OpType.SET, MIN_ISR, "1");
                throw new IllegalStateException(MIN_ISR + " of broker '" + broker + "' was changed");
            } catch (ExecutionException refused) {
                System.out.println(refused.getCause().getMessage());
            }
        }
    }

    private void reassignment() throws Exception {
        TopicPartition partition = new TopicPartition(TOPIC, 0);
        wait(admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(13, 11))))).all());
        changeIsr(a, c);
    }

    private void stop(FakeBroker broker) throws Exception {
        broker.stop();
        awaitFenced(broker);
    }

    private void crash(FakeBroker broker) throws Exception {
        broker.close();
        awaitFenced(broker);
    }

    private void awaitFenced(FakeBroker broker) throws Exception {
        await(() -> admin.describeCluster().nodes().get().stream().noneMatch(node -> node.id() == broker.id));
    }

    private TopicPartitionInfo partition() throws Exception {
        return admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC).partitions().get(0);
    }

    private void awaitLeader(FakeBroker broker) throws Exception {
        await(() -> {
            Node leader = partition().leader();
            return leader != null && leader.id() == broker.id;
        });
    }

    /** The leader proposes these in-sync replicas. It has to find the epochs, which only real brokers learn. */
    private void changeIsr(FakeBroker... isr) throws Exception {
        int leaderId = partition().leader().id();
        FakeBroker leader = List.of(a, b, c).stream().filter(each -> each.id == leaderId).findFirst().orElseThrow();
        Uuid topic = admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC).topicId();
        int leaderEpoch = 0;
        int partitionEpoch = 0;
        while (true) {
            AlterPartitionRequestData.PartitionData proposal = new AlterPartitionRequestData.PartitionData().setPartitionIndex(0)
                .setLeaderEpoch(leaderEpoch).setPartitionEpoch(partitionEpoch);
            for (FakeBroker each : isr)
                proposal.newIsrWithEpochs().add(new AlterPartitionRequestData.BrokerState().setBrokerId(each.id).setBrokerEpoch(each.epoch()));
            AlterPartitionRequestData request = new AlterPartitionRequestData().setBrokerId(leader.id).setBrokerEpoch(leader.epoch());
            request.topics().add(new AlterPartitionRequestData.TopicData().setTopicId(topic).setPartitions(new ArrayList<>(List.of(proposal))));
            AlterPartitionResponseData answer = (AlterPartitionResponseData) leader.exchange(ApiKeys.ALTER_PARTITION, request);
            Errors error = Errors.forCode(answer.topics().get(0).partitions().get(0).errorCode());
            if (error == Errors.FENCED_LEADER_EPOCH) {
                ++leaderEpoch;
            } else if (error == Errors.INVALID_UPDATE_VERSION) {
                ++partitionEpoch;
            } else if (error == Errors.NONE || error == Errors.NEW_LEADER_ELECTED) {
                return;
            } else {
                throw new IllegalStateException("in-sync replicas " + proposal + ": " + error);
            }
        }
    }

    private void alter(ConfigResource resource, OpType operation, String key, String value) throws Exception {
        wait(admin.incrementalAlterConfigs(Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(key, value), operation)))).all());
    }

    private static boolean succeeds(KafkaFuture<?> future) throws InterruptedException {
        try {
            future.get();
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!condition.call()) {
            if (System.nanoTime() > deadline) throw new IllegalStateException("30 seconds have passed");
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    /** Waits for an answer, at most 20 seconds. */
    private static void wait(KafkaFuture<?> future) throws Exception {
        future.get(20, TimeUnit.SECONDS);
    }
}
