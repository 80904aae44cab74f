package moldau.interop;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The share session of one member for partition 0 of a topic. It counts the session's epoch. */
public final class ShareMember {
    public static final byte GAP = 0, ACCEPT = 1, RELEASE = 2, REJECT = 3, RENEW = 4;

    /** Acknowledges the offsets from `first` to `last`. */
    public record Ack(long first, long last, byte... types) {
        List<Byte> typeList() {
            return IntStream.range(0, types.length).mapToObj(index -> types[index]).toList();
        }
    }

    private final Session session;
    private final int version;
    private final String group;
    private final String id;
    private final Uuid topic;
    private int epoch;

    public ShareMember(Session session, int version, String group, String id, Uuid topic) {
        this.session = session;
        this.version = version;
        this.group = group;
        this.id = id;
        this.topic = topic;
    }

    public ShareFetchRequestData fetchRequest(int maxRecords, Ack... acks) {
        var partition = new ShareFetchRequestData.FetchPartition();
        for (Ack ack : acks)
            partition.acknowledgementBatches().add(new ShareFetchRequestData.AcknowledgementBatch()
                .setFirstOffset(ack.first).setLastOffset(ack.last).setAcknowledgeTypes(ack.typeList()));
        var fetched = new ShareFetchRequestData.FetchTopic().setTopicId(topic);
        fetched.partitions().add(partition);
        var request = new ShareFetchRequestData().setGroupId(group).setMemberId(id).setShareSessionEpoch(epoch)
            .setMaxWaitMs(5000).setMinBytes(1).setMaxBytes(1 << 20).setMaxRecords(maxRecords).setBatchSize(maxRecords);
        request.topics().add(fetched);
        return request;
    }

    public ShareAcknowledgeRequestData acknowledgeRequest(Ack... acks) {
        var request = new ShareAcknowledgeRequestData().setGroupId(group).setMemberId(id).setShareSessionEpoch(epoch);
        if (acks.length == 0) return request;
        var partition = new ShareAcknowledgeRequestData.AcknowledgePartition();
        for (Ack ack : acks)
            partition.acknowledgementBatches().add(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                .setFirstOffset(ack.first).setLastOffset(ack.last).setAcknowledgeTypes(ack.typeList()));
        var acknowledged = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topic);
        acknowledged.partitions().add(partition);
        request.topics().add(acknowledged);
        return request;
    }

    public void send(String name, ShareFetchRequestData request) throws IOException {
        var response = (ShareFetchResponseData) session.ask(name, ApiKeys.SHARE_FETCH, version, request);
        if (response != null && response.errorCode() == 0) epoch = request.shareSessionEpoch() + 1;
    }

    public void send(String name, ShareAcknowledgeRequestData request) throws IOException {
        var response = (ShareAcknowledgeResponseData) session.ask(name, ApiKeys.SHARE_ACKNOWLEDGE, version, request);
        if (response != null && response.errorCode() == 0) epoch = request.shareSessionEpoch() + 1;
    }

    public void fetch(String name, int maxRecords, Ack... acks) throws IOException {
        send(name, fetchRequest(maxRecords, acks));
    }

    public void acknowledge(String name, Ack... acks) throws IOException {
        send(name, acknowledgeRequest(acks));
    }

    public void close(String name, Ack... acks) throws IOException {
        send(name, acknowledgeRequest(acks).setShareSessionEpoch(-1));
    }
}
