package moldau.interop.cases;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import moldau.interop.Batches;
import moldau.interop.Session;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** What administrators ask of a cluster, and the APIs of features that are off. */
public final class ClusterCases {
    private static final String TOPIC = "cluster-topic";
    private static final byte PREFERRED = 0;
    private static final byte UNCLEAN = 1;

    private ClusterCases() {}

    public static void run(Session session) throws IOException {
        Uuid topic = session.createTopic(TOPIC, 2, Map.of());
        session.ask("setup: 3 records", ApiKeys.PRODUCE, Batches.produce(topic, 0, -1, Batches.plain(Batches.records(3))));
        deleteRecords(session);
        logDirs(session);
        elections(session);
        configResources(session);
        quotasAndCredentials(session);
        features(session);
        session.ask("unknown broker", ApiKeys.UNREGISTER_BROKER, new UnregisterBrokerRequestData().setBrokerId(9));
        withoutAuthorizer(session);
        for (ApiKeys api : List.of(ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE, ApiKeys.CREATE_DELEGATION_TOKEN, ApiKeys.RENEW_DELEGATION_TOKEN,
                 ApiKeys.EXPIRE_DELEGATION_TOKEN, ApiKeys.DESCRIBE_DELEGATION_TOKEN, ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                 ApiKeys.SHARE_GROUP_HEARTBEAT, ApiKeys.SHARE_FETCH, ApiKeys.SHARE_ACKNOWLEDGE, ApiKeys.STREAMS_GROUP_HEARTBEAT,
                 ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
                 ApiKeys.ALTER_SHARE_GROUP_OFFSETS, ApiKeys.DELETE_SHARE_GROUP_OFFSETS))
            askAll(session, "off", api, api.messageType.newRequest());
        askAll(session, "off", ApiKeys.CONSUMER_GROUP_DESCRIBE, new ConsumerGroupDescribeRequestData().setGroupIds(List.of("a", "b")));
        askAll(session, "off", ApiKeys.SHARE_GROUP_DESCRIBE, new ShareGroupDescribeRequestData().setGroupIds(List.of("a", "b")));
        askAll(session, "off", ApiKeys.STREAMS_GROUP_DESCRIBE, new StreamsGroupDescribeRequestData().setGroupIds(List.of("a", "b")));
        askAll(session, "off", ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, new DescribeShareGroupOffsetsRequestData().setGroups(
            List.of(new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup().setGroupId("a").setTopics(null))));
    }

    private static void askAll(Session session, String name, ApiKeys api, ApiMessage request) throws IOException {
        for (short version : api.allVersions())
            if (version <= api.latestVersion(false)) session.ask(name, api, version, request);
    }

    private static void deleteRecords(Session session) throws IOException {
        askAll(session, "before 1", ApiKeys.DELETE_RECORDS, delete(TOPIC, at(0, 1)));
        session.ask("a partition twice", ApiKeys.DELETE_RECORDS, delete(TOPIC, at(0, 1), at(0, 2)));
        session.ask("of an internal topic", ApiKeys.DELETE_RECORDS, delete("__consumer_offsets", at(0, 0)));
        session.createTopic("cluster-compacted", 1, Map.of("cleanup.policy", "compact"));
        session.ask("of a compacted topic", ApiKeys.DELETE_RECORDS, delete("cluster-compacted", at(0, 0)));
        session.createTopic("cluster-both", 1, Map.of("cleanup.policy", "compact,delete"));
        session.ask("of a topic that is compacted and deleted", ApiKeys.DELETE_RECORDS, delete("cluster-both", at(0, 0)));
        session.ask("of nothing", ApiKeys.DELETE_RECORDS, new DeleteRecordsRequestData().setTimeoutMs(1000));
    }

    private static DeleteRecordsPartition at(int partition, long offset) {
        return new DeleteRecordsPartition().setPartitionIndex(partition).setOffset(offset);
    }

    private static DeleteRecordsRequestData delete(String topic, DeleteRecordsPartition... partitions) {
        return new DeleteRecordsRequestData().setTimeoutMs(10_000).setTopics(
            List.of(new DeleteRecordsTopic().setName(topic).setPartitions(List.of(partitions))));
    }

    private static void logDirs(Session session) throws IOException {
        askAll(session, "a topic", ApiKeys.DESCRIBE_LOG_DIRS, sizes(TOPIC, 0, 1));
        session.ask("unknown topic", ApiKeys.DESCRIBE_LOG_DIRS, sizes("cluster-unknown", 0));
        session.ask("unknown partition", ApiKeys.DESCRIBE_LOG_DIRS, sizes(TOPIC, 0, 9));
        session.ask("no topics", ApiKeys.DESCRIBE_LOG_DIRS, new DescribeLogDirsRequestData());
        AlterReplicaLogDir missing = new AlterReplicaLogDir().setPath("/no-log-directory");
        missing.topics().add(new AlterReplicaLogDirTopic().setName(TOPIC).setPartitions(List.of(0)));
        AlterReplicaLogDirsRequestData move = new AlterReplicaLogDirsRequestData();
        move.dirs().add(missing);
        askAll(session, "unknown directory", ApiKeys.ALTER_REPLICA_LOG_DIRS, move);
    }

    private static DescribeLogDirsRequestData sizes(String topic, Integer... partitions) {
        DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
        request.topics().add(new DescribeLogDirsRequestData.DescribableLogDirTopic().setTopic(topic).setPartitions(List.of(partitions)));
        return request;
    }

    private static void elections(Session session) throws IOException {
        askAll(session, "preferred", ApiKeys.ELECT_LEADERS, elect(PREFERRED, TOPIC, 0, 1));
        session.ask("unclean", ApiKeys.ELECT_LEADERS, elect(UNCLEAN, TOPIC, 0));
        session.ask("unknown type", ApiKeys.ELECT_LEADERS, elect((byte) 7, TOPIC, 0));
        session.ask("unknown topic", ApiKeys.ELECT_LEADERS, elect(PREFERRED, "cluster-unknown", 0));
        session.ask("unknown partition", ApiKeys.ELECT_LEADERS, elect(PREFERRED, TOPIC, 9));
        session.ask("nothing", ApiKeys.ELECT_LEADERS, new ElectLeadersRequestData());
        askAll(session, "all", ApiKeys.ELECT_LEADERS, new ElectLeadersRequestData().setTopicPartitions(null));
    }

    private static ElectLeadersRequestData elect(byte type, String topic, Integer... partitions) {
        ElectLeadersRequestData request = new ElectLeadersRequestData().setElectionType(type);
        request.topicPartitions().add(new ElectLeadersRequestData.TopicPartitions().setTopic(topic).setPartitions(List.of(partitions)));
        return request;
    }

    private static void configResources(Session session) throws IOException {
        for (byte type : new byte[] {2, 4, 8, 16, 32, 1})
            session.ask("of type " + type, ApiKeys.LIST_CONFIG_RESOURCES, new ListConfigResourcesRequestData().setResourceTypes(List.of(type)));
        askAll(session, "of all types", ApiKeys.LIST_CONFIG_RESOURCES, new ListConfigResourcesRequestData());
    }

    private static void quotasAndCredentials(Session session) throws IOException {
        askAll(session, "all", ApiKeys.DESCRIBE_CLIENT_QUOTAS, new DescribeClientQuotasRequestData());
        quotas(session, "of a user", part("user", 0, "x"));
        quotas(session, "of the default user", part("user", 1, null));
        quotas(session, "of any client of a user", part("user", 0, "x"), part("client-id", 2, null));
        quotas(session, "unknown match type", part("user", 7, null));
        quotas(session, "a name for the default", part("user", 1, "x"));
        quotas(session, "no name", part("user", 0, null));
        quotas(session, "unknown entity type", part("planet", 0, "x"));
        quotas(session, "empty entity type", part("", 0, "x"));
        quotas(session, "a type twice", part("user", 0, "x"), part("user", 0, "y"));
        quotas(session, "ip and user", part("user", 0, "x"), part("ip", 0, "1.2.3.4"));
        session.ask("all", ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, new DescribeUserScramCredentialsRequestData().setUsers(null));
        session.ask("one, and one twice", ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, new DescribeUserScramCredentialsRequestData()
            .setUsers(List.of(new UserName().setName("x"), new UserName().setName("y"), new UserName().setName("y"))));
    }

    private static void quotas(Session session, String name, ComponentData... filter) throws IOException {
        session.ask(name, ApiKeys.DESCRIBE_CLIENT_QUOTAS, new DescribeClientQuotasRequestData().setComponents(List.of(filter)));
    }

    private static ComponentData part(String type, int match, String name) {
        return new ComponentData().setEntityType(type).setMatchType((byte) match).setMatch(name);
    }

    private static void features(Session session) throws IOException {
        askAll(session, "nothing", ApiKeys.UPDATE_FEATURES, new UpdateFeaturesRequestData());
        askAll(session, "the same level", ApiKeys.UPDATE_FEATURES, update("group.version", 1));
        askAll(session, "unknown feature", ApiKeys.UPDATE_FEATURES, update("no.such.feature", 1));
        askAll(session, "unknown level", ApiKeys.UPDATE_FEATURES, update("group.version", 99));
        session.ask("below 0", ApiKeys.UPDATE_FEATURES, update("group.version", -1));
        session.ask("unknown level, validate only", ApiKeys.UPDATE_FEATURES, update("group.version", 99).setValidateOnly(true));
    }

    private static UpdateFeaturesRequestData update(String feature, int level) {
        UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
        request.featureUpdates().add(new FeatureUpdateKey().setFeature(feature).setMaxVersionLevel((short) level));
        return request;
    }

    private static void withoutAuthorizer(Session session) throws IOException {
        askAll(session, "without an authorizer", ApiKeys.DESCRIBE_ACLS, new DescribeAclsRequestData().setResourceTypeFilter((byte) 1)
            .setPatternTypeFilter((byte) 3).setOperation((byte) 1).setPermissionType((byte) 1));
        CreateAclsRequestData creation = new CreateAclsRequestData();
        for (String name : new String[] {"a", "b"})
            creation.creations().add(new CreateAclsRequestData.AclCreation().setResourceType((byte) 2).setResourceName(name)
                .setPrincipal("User:x").setHost("*").setOperation((byte) 3).setPermissionType((byte) 3));
        askAll(session, "without an authorizer", ApiKeys.CREATE_ACLS, creation);
        DeleteAclsRequestData deletion = new DeleteAclsRequestData();
        deletion.filters().add(new DeleteAclsRequestData.DeleteAclsFilter().setResourceTypeFilter((byte) 2).setPatternTypeFilter((byte) 3)
            .setOperation((byte) 1).setPermissionType((byte) 1));
        askAll(session, "without an authorizer", ApiKeys.DELETE_ACLS, deletion);
    }
}
