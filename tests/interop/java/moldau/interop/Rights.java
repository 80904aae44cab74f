package moldau.interop;

import static moldau.interop.Requests.Special.DEFAULT;
import static moldau.interop.Requests.Special.NULL;
import static org.apache.kafka.common.protocol.ApiKeys.*;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.EOFException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Sends a request of every API that a broker and its controller list, as each of many users, and prints the responses
 * as lines of JSON: `Rights broker controller user…`. A user's name says its rights, which this program grants first:
 * `none`, `all`, `only-TOPIC-READ`, `except-TOPIC-READ`. All log in by PLAIN with the password `p`; `admin` is a super user.
 */
public final class Rights {
    private record Case(ApiKeys api, int version, String name, Object... values) {}

    private static final int NEWEST = -1;
    private static final int DEADLINE_MS = 90_000;
    private static final List<ResourceType> TYPES = List.of(ResourceType.TOPIC, ResourceType.GROUP,
        ResourceType.TRANSACTIONAL_ID, ResourceType.CLUSTER, ResourceType.DELEGATION_TOKEN, ResourceType.USER);
    private static final Object[] BY_NAME = {"topicId", DEFAULT};

    private final Map<String, Object> usual = new HashMap<>();
    private final Map<String, Wire> wires = new HashMap<>();
    private final String broker;

    private Rights(String broker) {
        this.broker = broker;
        for (String field : List.of("name", "topic", "topicName", "topicNames", "resourceName", "subscribedTopicNames")) usual.put(field, "topic");
        for (String field : List.of("groupId", "groupIds", "groups", "groupsNames", "key", "coordinatorKeys")) usual.put(field, "group");
        for (String field : List.of("transactionalId", "transactionalIds")) usual.put(field, "transaction");
        for (String field : List.of("principal", "principalFilter")) usual.put(field, "User:nobody");
        put(usual, "partitions", 0, "partitionIndexes", 0, "memberId", "member", "acks", 1, "transactionTimeoutMs", 600_000,
            "resourceType", 2, "resourceTypeFilter", 2, "resourcePatternType", 3, "patternTypeFilter", 3, "operation", 3,
            "permissionType", 3, "host", "*", "includeAuthorizedOperations", true, "includeTopicAuthorizedOperations", true,
            "includeClusterAuthorizedOperations", true, "allowAutoTopicCreation", false, "forgottenTopicsData", DEFAULT,
            "assignments", DEFAULT, "numPartitions", 1, "replicationFactor", 1, "ownerPrincipalType", "User",
            "ownerPrincipalName", "nobody", "renewers", DEFAULT, "owners", NULL, "entityType", "user", "entityName", "nobody",
            "maxLifetimeMs", -1L, "timestamp", -1L, "timeoutMs", 5000);
    }

    private List<Case> specialCases() {
        return List.of(
            new Case(PRODUCE, 12, "by name"),
            new Case(PRODUCE, 11, "transactional", "records", MemoryRecords.withTransactionalRecords(Compression.NONE, 99, (short) 0, 0, Batches.records(1))),
            new Case(FETCH, 12, "by name"),
            new Case(FETCH, 14, "follower", "replicaId", 7),
            new Case(METADATA, NEWEST, "by name", BY_NAME),
            new Case(METADATA, 10, "all", "topics", NULL),
            new Case(METADATA, NEWEST, "missing", "topicId", DEFAULT, "name", "missing"),
            new Case(METADATA, NEWEST, "creation", "topicId", DEFAULT, "name", "no such name", "allowAutoTopicCreation", true),
            new Case(DESCRIBE_TOPIC_PARTITIONS, NEWEST, "all", "topics", DEFAULT),
            new Case(CREATE_TOPICS, NEWEST, "new", "name", "new", "configs", DEFAULT, "validateOnly", true),
            new Case(DELETE_TOPICS, NEWEST, "missing", "topicId", DEFAULT, "name", "missing"),
            new Case(DELETE_TOPICS, NEWEST, "by name", BY_NAME),
            new Case(DELETE_TOPICS, NEWEST, "by id", "name", NULL),
            new Case(DESCRIBE_CONFIGS, NEWEST, "broker", "resourceType", 4, "resourceName", ""),
            new Case(DESCRIBE_CONFIGS, NEWEST, "group", "resourceType", 32, "resourceName", "group"),
            new Case(INCREMENTAL_ALTER_CONFIGS, NEWEST, "broker", "resourceType", 4, "resourceName", "", "validateOnly", true),
            new Case(INCREMENTAL_ALTER_CONFIGS, NEWEST, "group", "resourceType", 32, "resourceName", "group", "validateOnly", true),
            new Case(INCREMENTAL_ALTER_CONFIGS, NEWEST, "logger", "resourceType", 8, "resourceName", "1", "validateOnly", true),
            new Case(FIND_COORDINATOR, NEWEST, "transaction", "keyType", 1, "coordinatorKeys", "transaction"),
            new Case(FIND_COORDINATOR, 3, "one key"),
            new Case(OFFSET_COMMIT, 9, "by name"),
            new Case(OFFSET_FETCH, 9, "all", "topics", NULL, "memberId", NULL),
            new Case(OFFSET_FETCH, 7, "one group"),
            new Case(INIT_PRODUCER_ID, NEWEST, "idempotent", "transactionalId", NULL),
            new Case(ADD_PARTITIONS_TO_TXN, 3, "of a client", "v3AndBelowTransactionalId", "transaction"),
            new Case(CONSUMER_GROUP_HEARTBEAT, NEWEST, "join", "groupId", "members", "rebalanceTimeoutMs", 60_000, "topicPartitions", DEFAULT),
            new Case(CONSUMER_GROUP_DESCRIBE, NEWEST, "with members", "groupIds", "members"),
            new Case(DESCRIBE_CLUSTER, NEWEST, "controllers", "endpointType", 2),
            new Case(CREATE_DELEGATION_TOKEN, NEWEST, "own", "ownerPrincipalType", NULL, "ownerPrincipalName", NULL));
    }

    private static Map<String, Object> put(Map<String, Object> values, Object... pairs) {
        for (int i = 0; i < pairs.length; i += 2) values.put((String) pairs[i], pairs[i + 1]);
        return values;
    }

    /** Returns the response, or the text `closed`. */
    private JsonNode ask(String address, String user, ApiKeys api, int wanted, Object... pairs) throws Exception {
        int version = wanted == NEWEST ? api.latestVersion(false) : wanted;
        String key = address + user;
        if (!wires.containsKey(key)) {
            wires.put(key, new Wire(address, DEADLINE_MS));
            ask(address, user, SASL_HANDSHAKE, 1, "mechanism", "PLAIN");
            ask(address, user, SASL_AUTHENTICATE, 2, "authBytes", ("\0" + user + "\0p").getBytes(StandardCharsets.UTF_8));
        }
        Map<String, Object> values = put(put(new HashMap<>(usual), "records", Batches.plain(Batches.records(1))), pairs);
        try {
            return Json.of(wires.get(key).exchange(api, version, Requests.make(api, version, values)), version);
        } catch (EOFException | SocketException e) {
            wires.remove(key).close();
            return Json.MAPPER.valueToTree("closed");
        }
    }

    /** Repeats a request of the administrator until its response has no error. */
    private JsonNode succeed(ApiKeys api, int version, Object... pairs) throws Exception {
        long end = System.currentTimeMillis() + DEADLINE_MS;
        while (true) {
            JsonNode response = ask(broker, "admin", api, version, pairs);
            boolean hasError = response.findValues("errorCode").stream().anyMatch(code -> code.asInt() != 0)
                || response.findValues("partitionErrorCode").stream().anyMatch(code -> code.asInt() != 0);
            if (!hasError && !response.isTextual()) return response;
            if (System.currentTimeMillis() > end) throw new IllegalStateException(api + " fails: " + response);
            Thread.sleep(10);
        }
    }

    private void addAcl(String user, ResourceType type, AclOperation operation, AclPermissionType permission) throws Exception {
        succeed(CREATE_ACLS, NEWEST, "principal", "User:" + user, "resourceType", type.code(), "operation", operation.code(),
            "resourceName", type == ResourceType.CLUSTER ? "kafka-cluster" : "*", "permissionType", permission.code());
    }

    private void grant(String user) throws Exception {
        String[] parts = user.split("-");
        if (parts[0].equals("all") || parts[0].equals("except"))
            for (ResourceType type : TYPES) addAcl(user, type, AclOperation.ALL, AclPermissionType.ALLOW);
        if (parts.length == 3)
            addAcl(user, ResourceType.valueOf(parts[1]), AclOperation.valueOf(parts[2]),
                parts[0].equals("only") ? AclPermissionType.ALLOW : AclPermissionType.DENY);
    }

    /** Creates the topic unless it exists, and waits until the broker leads it. The broker then knows all ACLs too. */
    private void createTopic() throws Exception {
        JsonNode created = ask(broker, "admin", CREATE_TOPICS, NEWEST, "configs", DEFAULT).get("topics").get(0);
        if (created.get("errorCode").asInt() == 0) usual.put("topicId", Uuid.fromString(created.get("topicId").asText()));
        succeed(PRODUCE, NEWEST, "transactionalId", NULL);
    }

    /** Gives the group an offset, and the transaction a partition. */
    private void prepare() throws Exception {
        createTopic();
        succeed(FIND_COORDINATOR, NEWEST);
        succeed(FIND_COORDINATOR, NEWEST, "keyType", 1, "coordinatorKeys", "transaction");
        succeed(OFFSET_COMMIT, 9, "memberId", "");
        JsonNode producer = succeed(INIT_PRODUCER_ID, 4);
        succeed(ADD_PARTITIONS_TO_TXN, 3, "v3AndBelowTransactionalId", "transaction", "v3AndBelowProducerId",
            producer.get("producerId").asLong(), "v3AndBelowProducerEpoch", producer.get("producerEpoch").asInt());
    }

    private void askAll(String role, String address, List<String> users) throws Exception {
        List<Case> cases = new ArrayList<>();
        for (JsonNode listed : ask(address, "admin", API_VERSIONS, 2).get("apiKeys")) {
            ApiKeys api = ApiKeys.forId(listed.get("apiKey").asInt());
            if (api == SASL_HANDSHAKE || api == SASL_AUTHENTICATE) continue;
            // DeleteTopics takes a name or an id, not both.
            if (api != DELETE_TOPICS) cases.add(new Case(api, NEWEST, "usual"));
            specialCases().stream().filter(each -> each.api == api).forEach(cases::add);
        }
        for (Case each : cases) {
            prepare();
            for (String user : users) {
                JsonNode response = ask(address, user, each.api, each.version, each.values);
                System.out.println(Json.MAPPER.createObjectNode().put("question", role + " " + each.api.name + " " + each.name)
                    .put("user", user).set("response", response));
                if (each.api == DELETE_TOPICS) createTopic();
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        Rights rights = new Rights(arguments[0]);
        List<String> users = List.of(arguments).subList(2, arguments.length);
        for (String user : users) rights.grant(user);
        rights.askAll("broker", arguments[0], users);
        rights.askAll("controller", arguments[1], users);
    }
}
