package moldau.interop.cases;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import moldau.interop.Groups;
import moldau.interop.Session;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The members and offsets of share groups. Requires one partition of __share_group_state. */
public final class ShareGroupCases {
    private static final String TOPIC = "share-members";

    private ShareGroupCases() {}

    public static void run(Session session) throws IOException {
        prepare(session, TOPIC, 2);
        refused(session);
        members(session);
        administration(session);
    }

    /** Creates a topic, and waits for the coordinators of groups and of share state. */
    static Uuid prepare(Session session, String name, int partitions) throws IOException {
        Groups.awaitCoordinators(session);
        Uuid topic = session.createTopic(name, partitions, Map.of());
        session.ask("the topic", ApiKeys.METADATA, new MetadataRequestData().setTopics(
            List.of(new MetadataRequestData.MetadataRequestTopic().setName(name))));
        var find = new FindCoordinatorRequestData().setKeyType((byte) 2).setCoordinatorKeys(List.of("g:" + topic + ":0"));
        session.await(ApiKeys.FIND_COORDINATOR, find, (FindCoordinatorResponseData found) -> found.coordinators().get(0).errorCode() == 0);
        var summary = new ReadShareGroupStateSummaryRequestData().setGroupId("g").setTopics(List.of(
            new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData().setTopicId(topic).setPartitions(
                List.of(new ReadShareGroupStateSummaryRequestData.PartitionData()))));
        session.await(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, summary,
            (ReadShareGroupStateSummaryResponseData read) -> read.results().get(0).partitions().get(0).errorCode() == 0);
        return topic;
    }

    static void reset(Session session, String name, String group, String topic, Map<Integer, Long> offsets) throws IOException {
        var altered = new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic().setTopicName(topic);
        new TreeMap<>(offsets).forEach((index, offset) -> altered.partitions().add(
            new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition().setPartitionIndex(index).setStartOffset(offset)));
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics().add(altered);
        session.ask(name, ApiKeys.ALTER_SHARE_GROUP_OFFSETS, request);
    }

    /** `topic`: null for all; otherwise its partitions 0 and 1. */
    static void offsets(Session session, String name, String group, String topic) throws IOException {
        var wanted = new DescribeShareGroupOffsetsRequestGroup().setGroupId(group).setTopics(topic == null ? null
            : List.of(new DescribeShareGroupOffsetsRequestTopic().setTopicName(topic).setPartitions(List.of(0, 1))));
        for (int version = 0; version <= ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS.latestVersion(false); version++)
            session.ask(name, ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, version,
                new DescribeShareGroupOffsetsRequestData().setGroups(List.of(wanted)));
    }

    private static ShareGroupHeartbeatRequestData heartbeat(String group, String member, int epoch) {
        return new ShareGroupHeartbeatRequestData().setGroupId(group).setMemberId(member).setMemberEpoch(epoch)
            .setSubscribedTopicNames(epoch == 0 ? List.of(TOPIC) : null);
    }

    private static ShareGroupHeartbeatResponseData send(Session session, String name, ShareGroupHeartbeatRequestData request) throws IOException {
        return session.ask(name, ApiKeys.SHARE_GROUP_HEARTBEAT, request);
    }

    private static void describe(Session session, String name, String... groups) throws IOException {
        session.ask(name, ApiKeys.SHARE_GROUP_DESCRIBE,
            new ShareGroupDescribeRequestData().setGroupIds(List.of(groups)).setIncludeAuthorizedOperations(true));
    }

    private static void deleteOffsets(Session session, String name, String group, String topic) throws IOException {
        session.ask(name, ApiKeys.DELETE_SHARE_GROUP_OFFSETS, new DeleteShareGroupOffsetsRequestData().setGroupId(group).setTopics(
            List.of(new DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic().setTopicName(topic))));
    }

    private static void deleteGroup(Session session, String name, String group) throws IOException {
        session.ask(name, ApiKeys.DELETE_GROUPS, new DeleteGroupsRequestData().setGroupsNames(List.of(group)));
    }

    private static void refused(Session session) throws IOException {
        send(session, "empty group id", heartbeat("", "a", 0));
        send(session, "empty member id", heartbeat("refused", "", 0));
        send(session, "empty rack", heartbeat("refused", "a", 0).setRackId(""));
        send(session, "join without topics", heartbeat("refused", "a", 0).setSubscribedTopicNames(null));
        send(session, "join with no topic", heartbeat("refused", "a", 0).setSubscribedTopicNames(List.of()));
        for (int epoch : new int[] {-2, -1, 1}) send(session, "unknown group, epoch " + epoch, heartbeat("refused", "a", epoch));
        describe(session, "unknown", "refused");
        describe(session, "empty id", "");
    }

    private static void members(Session session) throws IOException {
        String group = "members";
        send(session, "waits: first joins", heartbeat(group, "a", 0).setRackId("rack"));
        session.await(ApiKeys.SHARE_GROUP_HEARTBEAT, heartbeat(group, "a", 0),
            (ShareGroupHeartbeatResponseData response) -> !response.assignment().topicPartitions().isEmpty());
        int epoch = send(session, "joins again", heartbeat(group, "a", 0)).memberEpoch();
        send(session, "nothing new", heartbeat(group, "a", epoch));
        send(session, "epoch ahead", heartbeat(group, "a", epoch + 1));
        send(session, "unknown member", heartbeat(group, "b", epoch));
        send(session, "unknown member leaves", heartbeat(group, "b", -1));
        describe(session, "alone", group);
        offsets(session, "never fetched", group, null);
        send(session, "second joins", heartbeat(group, "b", 0));
        send(session, "first shares", heartbeat(group, "a", epoch));
        describe(session, "together", group);
        session.ask("share groups", ApiKeys.LIST_GROUPS, new ListGroupsRequestData().setTypesFilter(List.of("share")));
        reset(session, "with members", group, TOPIC, Map.of(0, 0L));
        deleteOffsets(session, "with members", group, TOPIC);
        deleteGroup(session, "with members", group);
        session.ask("of a share group", ApiKeys.OFFSET_DELETE, new OffsetDeleteRequestData().setGroupId(group));
        send(session, "first leaves", heartbeat(group, "a", -1));
        send(session, "second leaves", heartbeat(group, "b", -1));
        describe(session, "empty", group);
        deleteGroup(session, "empty", group);
        describe(session, "deleted", group);
        offsets(session, "deleted", group, TOPIC);
    }

    private static void administration(Session session) throws IOException {
        String group = "administered";
        deleteOffsets(session, "unknown group", group, TOPIC);
        offsets(session, "unknown group", group, null);
        reset(session, "empty id", "", TOPIC, Map.of(0, 0L));
        reset(session, "creates the group", group, TOPIC, Map.of(0, 0L, 1, 0L));
        offsets(session, "after the reset", group, TOPIC);
        offsets(session, "unknown topic", group, "share-unknown");
        reset(session, "unknown topic", group, "share-unknown", Map.of(0, 0L));
        reset(session, "unknown partition", group, TOPIC, Map.of(7, 0L));
        deleteOffsets(session, "unknown topic", group, "share-unknown");
        deleteOffsets(session, "known topic", group, TOPIC);
        deleteOffsets(session, "again", group, TOPIC);
        offsets(session, "after the deletion", group, null);
    }
}
