package moldau.interop.cases;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import moldau.interop.ConsumerMember;
import moldau.interop.Groups;
import moldau.interop.Member;
import moldau.interop.Session;
import moldau.interop.StreamsMember;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Streams groups (KIP-1071). The broker must assign at once, and give each stateful task one standby. */
public final class StreamsGroupCases {
    private static final String LINES = "streams-lines", WORDS = "streams-words", COUNTS = "streams-counts",
                                WIDE = "streams-wide";

    private StreamsGroupCases() {}

    public static void run(Session session) throws IOException {
        Groups.awaitCoordinators(session);
        Uuid lines = session.createTopic(LINES, 2, Map.of());
        session.createTopic(WIDE, 3, Map.of());
        internalTopics(session);
        for (short version : ApiKeys.STREAMS_GROUP_HEARTBEAT.allVersions()) {
            rejected(session, version);
            alone(session, version);
        }
        notReady(session);
        together(session);
        staticMembers(session);
        offsets(session, lines);
        otherKinds(session);
        settings(session);
        session.ask("no plugin", ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
            new StreamsGroupTopologyDescriptionUpdateRequestData().setGroupId("streams-together").setMemberId("a"));
    }

    private static Topology wordCount() {
        TopicInfo changelog = new TopicInfo().setName(COUNTS).setTopicConfigs(
            List.of(new KeyValue().setKey("cleanup.policy").setValue("compact")));
        return new Topology().setSubtopologies(new ArrayList<>(List.of(new Subtopology()
                                                                           .setSubtopologyId("0")
                                                                           .setSourceTopics(List.of(LINES))
                                                                           .setRepartitionSinkTopics(List.of(WORDS)),
            new Subtopology()
                .setSubtopologyId("1")
                .setRepartitionSourceTopics(List.of(new TopicInfo().setName(WORDS)))
                .setStateChangelogTopics(List.of(changelog)))));
    }

    /** The word count after a change of its two subtopologies. */
    private static Topology wordCount(Consumer<List<Subtopology>> change) {
        Topology topology = wordCount();
        change.accept(topology.subtopologies());
        return topology;
    }

    private static StreamsMember member(Session session, String group, String name) {
        return new StreamsMember(session, "streams-" + group, name, wordCount());
    }

    private static void internalTopics(Session session) throws IOException {
        StreamsMember member = member(session, "creating", "a");
        member.join("internal topics are missing");
        session.awaitTopic(WORDS);
        session.awaitTopic(COUNTS);
        session.ask("the topics", ApiKeys.METADATA,
            new MetadataRequestData().setTopics(List.of(LINES, WORDS, COUNTS)
                    .stream()
                    .map(name -> new MetadataRequestData.MetadataRequestTopic().setName(name))
                    .toList()));
        describe(session, "not ready", member.group);
        member.heartbeat("internal topics exist");
        describe(session, "ready", member.group);
        member.leave("setup", -1);
    }

    private static void rejected(Session session, int version) throws IOException {
        StreamsMember member = member(session, "rejected", "a").at(version);
        member.heartbeat("empty group id", member.joinRequest().setGroupId(""));
        member.heartbeat("blank member id", member.joinRequest().setMemberId(" "));
        member.heartbeat("empty instance id", member.joinRequest().setInstanceId(""));
        member.heartbeat("empty rack", member.joinRequest().setRackId(""));
        for (int epoch : new int[] {-1, -2, -3, 1}) {
            member.heartbeat("unknown group, epoch " + epoch, member.request().setMemberEpoch(epoch));
            member.heartbeat("topology with epoch " + epoch, member.joinRequest().setMemberEpoch(epoch));
        }
        member.heartbeat("join without topology", member.joinRequest().setTopology(null));
        member.heartbeat("join without rebalance timeout", member.joinRequest().setRebalanceTimeoutMs(-1));
        member.heartbeat("join without standby tasks", member.joinRequest().setStandbyTasks(null));
        member.heartbeat("join with tasks", member.joinRequest().setActiveTasks(tasks("0", 0)));
        Consumer<List<Subtopology>> cycle = all -> {
            all.get(0).setSourceTopics(List.of()).setRepartitionSourceTopics(
                List.of(new TopicInfo().setName("streams-feedback")));
            all.get(1).setRepartitionSinkTopics(List.of("streams-feedback"));
        };
        member.joinWith("cycle", wordCount(cycle));
        member.joinWith("pattern", wordCount(all -> all.get(0).setSourceTopicRegex(List.of("streams-.*"))));
        member.joinWith("internal topic", wordCount(all -> all.get(0).setSourceTopics(List.of("__consumer_offsets"))));
        member.joinWith("invalid name", wordCount(all -> all.get(0).setSourceTopics(List.of("a/b"))));
        member.joinWith(
            "changelog with partitions", wordCount(all -> all.get(1).stateChangelogTopics().get(0).setPartitions(2)));
        member.joinWith(
            "repartition topic without writer", wordCount(all -> all.get(0).setRepartitionSinkTopics(List.of())));
        member.joinWith(
            "subtopology without input", wordCount(all -> all.add(new Subtopology().setSubtopologyId("2"))));
        describe(session, "after rejections", member.group, "");
    }

    private static void alone(Session session, int version) throws IOException {
        StreamsMember member = member(session, "alone-" + version, "a").at(version);
        member.heartbeat("join",
            member.joinRequest().setRackId("r").setClientTags(List.of(new KeyValue().setKey("zone").setValue("z"))));
        describe(session, "joined", member.group);
        member.confirm("owns all");
        List<TaskOffset> offsets = List.of(new TaskOffset().setSubtopologyId("1").setPartition(0).setOffset(5));
        member.heartbeat("task offsets", member.request().setTaskOffsets(offsets).setTaskEndOffsets(offsets));
        describe(session, "alone", member.group);
        for (int epoch : new int[] {member.epoch - 1, member.epoch + 1})
            member.heartbeat("epoch " + epoch, member.request().setMemberEpoch(epoch));
        member.heartbeat("unknown member", member.request().setMemberId("b"));
        member.heartbeat("active tasks only", member.request().setActiveTasks(List.of()));
        member.heartbeat("unknown subtopology", member.confirmation().setActiveTasks(tasks("7", 0)));
        member.heartbeat("unknown partition", member.confirmation().setStandbyTasks(tasks("1", 2)));
        member.join("joins again");
        member.joinWith("other topology", wordCount(all -> all.remove(1)));
        member.joinWith("newer topology", wordCount().setEpoch(1));
        member.heartbeat("other rack", member.request().setRackId("s"));
        member.leave("leave", -1);
        member.leave("leave again", -1);
        describe(session, "left", member.group);
        session.ask(
            "an empty one", ApiKeys.DELETE_GROUPS, new DeleteGroupsRequestData().setGroupsNames(List.of(member.group)));
    }

    private static void notReady(Session session) throws IOException {
        member(session, "missing", "a")
            .joinWith("missing source", wordCount(all -> all.get(0).setSourceTopics(List.of("streams-absent"))));
        member(session, "narrow", "a")
            .joinWith("narrow repartition topic", wordCount(all -> all.get(0).setSourceTopics(List.of(WIDE))));
        member(session, "copartitioned", "a")
            .joinWith("copartitioned sources differ",
                wordCount(all
                    -> all.get(0)
                        .setSourceTopics(List.of(LINES, WIDE))
                        .setCopartitionGroups(
                            List.of(new CopartitionGroup().setSourceTopics(List.of((short) 0, (short) 1))))));
        describe(session, "missing source", "streams-missing");
        session.ask(
            "not ready", ApiKeys.LIST_GROUPS, new ListGroupsRequestData().setStatesFilter(List.of("not_ready")));
        for (String group : List.of("missing", "narrow", "copartitioned"))
            member(session, group, "a").leave("setup", -1);
        StreamsMember current = member(session, "stale", "a"), stale = member(session, "stale", "b");
        current.joinWith("topology of epoch 1", wordCount().setEpoch(1));
        stale.join("second has a stale topology");
        stale.leave("setup", -1);
        current.leave("setup", -1);
    }

    /** Tasks move only after their owner has given them up. */
    private static void together(Session session) throws IOException {
        StreamsMember first = member(session, "together", "a").withEndpoint(7001),
                      second = member(session, "together", "b").withEndpoint(7002);
        first.join("first");
        first.confirm("first owns all");
        second.join("second");
        describe(session, "second waits", first.group);
        first.heartbeat("first is to give up tasks");
        describe(session, "first is to give up tasks", first.group);
        first.heartbeat("first has not given them up");
        second.confirm("second waits on");
        first.confirm("first has given them up");
        for (String step : List.of("takes tasks", "confirms")) {
            second.confirm("then the other " + step);
            first.confirm("then first " + step);
        }
        describe(session, "stable", first.group);
        session.ask(
            "with members", ApiKeys.DELETE_GROUPS, new DeleteGroupsRequestData().setGroupsNames(List.of(first.group)));
        first.heartbeat("first has a fatal error", first.request().setMemberEpoch(-1).setShutdownApplication(true));
        second.heartbeat("the other is to shut down");
        second.confirm("the other owns all");
        second.leave("the other leaves", -1);
        second.join("no shutdown after the group was empty");
        second.leave("setup", -1);
    }

    private static void staticMembers(Session session) throws IOException {
        StreamsMember first = member(session, "static", "a").withInstance("one"),
                      again = member(session, "static", "b").withInstance("one");
        first.join("first");
        first.confirm("first owns all");
        again.join("an instance that is there");
        first.heartbeat("unknown instance", first.request().setInstanceId("two"));
        first.leave("first leaves for a while", -2);
        describe(session, "first is away", first.group);
        again.join("first is back");
        again.confirm("first owns the same");
        first.heartbeat("as the one that was replaced");
        first.leave("the one that was replaced leaves", -1);
        describe(session, "first is back", first.group);
        again.leave("first leaves for good", -1);
    }

    private static void offsets(Session session, Uuid lines) throws IOException {
        StreamsMember member = member(session, "commits", "a");
        member.join("setup");
        member.heartbeat("setup: a newer epoch", member.confirmation().setRackId("r"));
        for (int version : new int[] {8, 9, 10}) {
            for (int epoch : new int[] {-1, member.epoch - 2, member.epoch - 1, member.epoch, member.epoch + 1}) {
                commit(session, "epoch " + epoch, version, member, epoch, lines);
                if (version > 8)
                    OffsetFetchCases.fetch(session, "epoch " + epoch, version,
                        OffsetFetchCases.group(member.group, OffsetFetchCases.topic(lines, 0).setName(LINES))
                            .setMemberId(member.id)
                            .setMemberEpoch(epoch));
            }
        }
        commit(session, "unknown member", 9, member(session, "commits", "b"), member.epoch, lines);
        member.leave("setup", -1);
        commit(session, "no member, empty group", 9, member(session, "commits", ""), -1, lines);
    }

    private static void commit(Session session, String name, int version, StreamsMember member, int epoch, Uuid lines)
        throws IOException {
        OffsetCases.commit(session, name, version,
            OffsetCases.request(member.group, epoch, member.id,
                OffsetCases.topic(lines, OffsetCases.partition(0, 5, "")).setName(LINES)));
    }

    private static void otherKinds(Session session) throws IOException {
        StreamsMember member = member(session, "kinds", "a");
        Member classic = new Member(session, member.group).withProtocols("connect", "x", "y");
        member.join("setup");
        session.ask(
            "of streams", ApiKeys.DESCRIBE_GROUPS, new DescribeGroupsRequestData().setGroups(List.of(member.group)));
        session.ask(
            "type streams", ApiKeys.LIST_GROUPS, new ListGroupsRequestData().setTypesFilter(List.of("Streams")));
        classic.join("into a streams group");
        new ConsumerMember(session, member.group, "c").join("into a streams group", LINES);
        member.leave("setup", -1);
        new ConsumerMember(session, member.group, "c").join("into an empty streams group", LINES);
        classic = new Member(session, member.group).withProtocols("connect", "x", "y");
        classic.join("into an empty streams group");
        member.join("into a classic group");
        describe(session, "classic", member.group);
        classic.leave("setup");
        member.join("into an empty classic group");
        member.leave("setup", -1);
    }

    private static void settings(Session session) throws IOException {
        for (String setting : List.of("streams.assignor.name=sticky", "streams.assignor.name=fair",
                 "streams.assignor.offload.enable=false", "streams.rack.aware.assignment.tags=zone,zone",
                 "streams.rack.aware.assignment.tags=zone,rack", "streams.num.standby.replicas=3",
                 "streams.session.timeout.ms=1", "streams.task.offset.interval.ms=1",
                 "errors.deadletterqueue.topic.name=__dead")) {
            var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                               .setResourceType((byte) 32)
                               .setResourceName("streams-settings");
            resource.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                    .setName(setting.split("=")[0])
                    .setValue(setting.split("=")[1]));
            IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
            request.resources().add(resource);
            session.ask(setting, ApiKeys.INCREMENTAL_ALTER_CONFIGS, request);
        }
        // The broker has applied the settings once it knows a later change.
        session.createTopic("streams-later", 1, Map.of());
        for (short version : ApiKeys.STREAMS_GROUP_HEARTBEAT.allVersions()) {
            StreamsMember member = member(session, "settings", "a").at(version);
            member.heartbeat("missing client tag",
                member.joinRequest().setClientTags(List.of(new KeyValue().setKey("zone").setValue("z"))));
            member.leave("setup", -1);
        }
    }

    private static List<TaskIds> tasks(String subtopology, int partition) {
        return List.of(new TaskIds().setSubtopologyId(subtopology).setPartitions(List.of(partition)));
    }

    private static void describe(Session session, String name, String... groups) throws IOException {
        for (short version : ApiKeys.STREAMS_GROUP_DESCRIBE.allVersions())
            session.ask(name, ApiKeys.STREAMS_GROUP_DESCRIBE, version,
                new StreamsGroupDescribeRequestData()
                    .setGroupIds(List.of(groups))
                    .setIncludeAuthorizedOperations(version == 0)
                    .setIncludeTopologyDescription(version > 0));
    }
}
