package moldau.interop;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** A scripted member of a streams group. It remembers its epoch and tasks from the responses. */
public final class StreamsMember {
    public final String group, id;
    public int epoch;
    private final Session session;
    private final Topology topology;
    private int version = ApiKeys.STREAMS_GROUP_HEARTBEAT.latestVersion(false);
    private int endpointEpoch;
    private String instance;
    private Endpoint endpoint;
    private List<TaskIds> active = List.of(), standby = List.of();

    public StreamsMember(Session session, String group, String id, Topology topology) {
        this.session = session;
        this.group = group;
        this.id = id;
        this.topology = topology;
    }

    public StreamsMember at(int version) {
        this.version = version;
        return this;
    }

    public StreamsMember withInstance(String instance) {
        this.instance = instance;
        return this;
    }

    public StreamsMember withEndpoint(int port) {
        endpoint = new Endpoint().setHost("queries").setPort(port);
        return this;
    }

    /** A heartbeat that reports no change. */
    public StreamsGroupHeartbeatRequestData request() {
        return new StreamsGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setMemberEpoch(epoch)
            .setInstanceId(instance)
            .setEndpointInformationEpoch(endpointEpoch);
    }

    /** A heartbeat that reports the tasks of the last assignment. */
    public StreamsGroupHeartbeatRequestData confirmation() {
        return request().setActiveTasks(active).setStandbyTasks(standby).setWarmupTasks(List.of());
    }

    public StreamsGroupHeartbeatRequestData joinRequest() {
        return request()
            .setMemberEpoch(0)
            .setRebalanceTimeoutMs(60_000)
            .setTopology(topology)
            .setUserEndpoint(endpoint)
            .setProcessId("process " + (instance == null ? id : instance))
            .setActiveTasks(List.of())
            .setStandbyTasks(List.of())
            .setWarmupTasks(List.of());
    }

    public void join(String name) throws IOException { heartbeat(name, joinRequest()); }

    public void joinWith(String name, Topology other) throws IOException {
        heartbeat(name, joinRequest().setTopology(other));
    }

    public void heartbeat(String name) throws IOException { heartbeat(name, request()); }

    public void confirm(String name) throws IOException { heartbeat(name, confirmation()); }

    public void leave(String name, int leaveEpoch) throws IOException {
        heartbeat(name, request().setMemberEpoch(leaveEpoch));
    }

    public void heartbeat(String name, StreamsGroupHeartbeatRequestData request) throws IOException {
        var response =
            (StreamsGroupHeartbeatResponseData) session.ask(name, ApiKeys.STREAMS_GROUP_HEARTBEAT, version, request);
        if (response == null || response.errorCode() != Errors.NONE.code() || response.memberEpoch() < 0) return;
        epoch = response.memberEpoch();
        endpointEpoch = response.endpointInformationEpoch();
        if (response.activeTasks() == null) return;
        active = owned(response.activeTasks());
        standby = owned(response.standbyTasks());
    }

    private static List<TaskIds> owned(List<StreamsGroupHeartbeatResponseData.TaskIds> tasks) {
        return tasks.stream()
            .map(ids -> new TaskIds().setSubtopologyId(ids.subtopologyId()).setPartitions(ids.partitions()))
            .toList();
    }
}
