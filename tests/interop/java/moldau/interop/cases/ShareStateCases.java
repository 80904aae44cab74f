package moldau.interop.cases;

import java.io.IOException;
import java.util.List;
import moldau.interop.Session;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.StateBatch;
import org.apache.kafka.common.protocol.ApiKeys;

/** The requests of brokers to the share coordinator, for one share partition. */
public record ShareStateCases(Session session, String group, Uuid topic, int partition) {
    public static void run(Session session) throws IOException {
        Uuid topic = ShareGroupCases.prepare(session, "share-state", 1);
        for (int version = 0; version <= ApiKeys.WRITE_SHARE_GROUP_STATE.latestVersion(false); version++)
            new ShareStateCases(session, "state-" + version, topic, 0).life(version);
        new ShareStateCases(session, "state", topic, 3).all("unknown partition");
        new ShareStateCases(session, "state", topic, -1).all("negative partition");
        new ShareStateCases(session, "", topic, 0).all("empty group id");
        for (String key : List.of("a:b:" + topic + ":0", "g:" + topic, "g:nonsense:0", ":" + topic + ":0"))
            session.ask("key " + key.replace(topic.toString(), "id"), ApiKeys.FIND_COORDINATOR,
                new FindCoordinatorRequestData().setKeyType((byte) 2).setCoordinatorKeys(List.of(key)));
    }

    private void all(String name) throws IOException {
        initialize(name, 1, 0);
        read(name, 0);
        write(name, 1, 1, 0, 0, 0);
        summarize(name, 1);
        delete(name);
    }

    private void life(int version) throws IOException {
        read("not initialized", 0);
        write("not initialized", version, 1, 0, 0, 0);
        summarize("not initialized", version);
        delete("not initialized");
        initialize("without start offset", 2, -1);
        summarize("without start offset", version);
        read("first leader", 3);
        write("first", version, 2, 3, 10, 5, batch(10, 14, 0, 1), batch(20, 24, 2, 1));
        write("overlaps", version, 2, 3, 10, 8, batch(12, 14, 4, 2), batch(22, 26, 0, 1));
        read("merged", 3);
        write("start moves", version, 2, 3, 13, 7);
        write("late", version, 2, 3, 10, 5, batch(10, 14, 0, 1));
        summarize("after a late write", version);
        read("second leader", 4);
        read("former leader", 3);
        write("former leader", version, 2, 3, 30, 0);
        write("former state", version, 1, 4, 30, 0);
        initialize("former state", 1, 0);
        initialize("reset", 3, 5);
        summarize("after the reset", version);
        read("after the reset", 4);
        delete("initialized");
        summarize("deleted", version);
    }

    private static StateBatch batch(long first, long last, int state, int count) {
        return new StateBatch().setFirstOffset(first).setLastOffset(last).setDeliveryState((byte) state).setDeliveryCount((short) count);
    }

    private void initialize(String name, int stateEpoch, long start) throws IOException {
        var data = new InitializeShareGroupStateRequestData.PartitionData().setPartition(partition).setStateEpoch(stateEpoch).setStartOffset(start);
        session.ask(name, ApiKeys.INITIALIZE_SHARE_GROUP_STATE, new InitializeShareGroupStateRequestData().setGroupId(group).setTopics(
            List.of(new InitializeShareGroupStateRequestData.InitializeStateData().setTopicId(topic).setPartitions(List.of(data)))));
    }

    private void read(String name, int leaderEpoch) throws IOException {
        var data = new ReadShareGroupStateRequestData.PartitionData().setPartition(partition).setLeaderEpoch(leaderEpoch);
        session.ask(name, ApiKeys.READ_SHARE_GROUP_STATE, new ReadShareGroupStateRequestData().setGroupId(group).setTopics(
            List.of(new ReadShareGroupStateRequestData.ReadStateData().setTopicId(topic).setPartitions(List.of(data)))));
    }

    private void write(String name, int version, int stateEpoch, int leaderEpoch, long start, int finished, StateBatch... batches) throws IOException {
        var data = new WriteShareGroupStateRequestData.PartitionData().setPartition(partition).setStateEpoch(stateEpoch)
            .setLeaderEpoch(leaderEpoch).setStartOffset(start).setDeliveryCompleteCount(finished).setStateBatches(List.of(batches));
        session.ask(name, ApiKeys.WRITE_SHARE_GROUP_STATE, version, new WriteShareGroupStateRequestData().setGroupId(group).setTopics(
            List.of(new WriteShareGroupStateRequestData.WriteStateData().setTopicId(topic).setPartitions(List.of(data)))));
    }

    private void summarize(String name, int version) throws IOException {
        var data = new ReadShareGroupStateSummaryRequestData.PartitionData().setPartition(partition);
        session.ask(name, ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, version, new ReadShareGroupStateSummaryRequestData().setGroupId(group).setTopics(
            List.of(new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData().setTopicId(topic).setPartitions(List.of(data)))));
    }

    private void delete(String name) throws IOException {
        var data = new DeleteShareGroupStateRequestData.PartitionData().setPartition(partition);
        session.ask(name, ApiKeys.DELETE_SHARE_GROUP_STATE, new DeleteShareGroupStateRequestData().setGroupId(group).setTopics(
            List.of(new DeleteShareGroupStateRequestData.DeleteStateData().setTopicId(topic).setPartitions(List.of(data)))));
    }
}
