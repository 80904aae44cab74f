package moldau.interop.cases;

import static moldau.interop.ShareMember.ACCEPT;
import static moldau.interop.ShareMember.GAP;
import static moldau.interop.ShareMember.REJECT;
import static moldau.interop.ShareMember.RELEASE;
import static moldau.interop.ShareMember.RENEW;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import moldau.interop.Batches;
import moldau.interop.Session;
import moldau.interop.ShareMember;
import moldau.interop.ShareMember.Ack;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** ShareFetch and ShareAcknowledge over a partition with six batches of ten records. */
public final class ShareFetchCases {
    private static final String TOPIC = "share-jobs";

    private ShareFetchCases() {}

    public static void run(Session session) throws IOException {
        Uuid topic = ShareGroupCases.prepare(session, TOPIC, 1);
        for (int batch = 0; batch < 6; batch++)
            session.wire.exchange(ApiKeys.PRODUCE, 13, Batches.produce(topic, 0, -1, Batches.plain(Batches.records(10))));
        for (int version = 1; version <= ApiKeys.SHARE_FETCH.latestVersion(false); version++) {
            sessions(session, version, topic);
            deliveries(session, version, topic);
            invalidAcknowledgements(session, version, topic);
        }
        modesAndRenewal(session, topic);
        countLimit(session, topic);
    }

    private static ShareMember firstMember(Session session, int version, String group, Uuid topic) throws IOException {
        ShareGroupCases.reset(session, "start at 0", group, TOPIC, Map.of(0, 0L));
        return new ShareMember(session, version, group, "a", topic);
    }

    private static void sessions(Session session, int version, Uuid topic) throws IOException {
        ShareMember member = firstMember(session, version, "sessions-" + version, topic);
        member.send("no group", member.fetchRequest(10).setGroupId(null));
        member.send("empty member id", member.fetchRequest(10).setMemberId(""));
        member.send("long member id", member.fetchRequest(10).setMemberId("m".repeat(37)));
        member.send("no session", member.fetchRequest(10).setShareSessionEpoch(1));
        member.send("close without session", member.fetchRequest(10).setShareSessionEpoch(-1));
        member.send("no session", member.acknowledgeRequest().setShareSessionEpoch(1));
        member.acknowledge("opens");
        member.fetch("opens with acknowledgements", 10, new Ack(0, 0, ACCEPT));
        member.fetch("opens", 10);
        member.send("wrong epoch", member.fetchRequest(10).setShareSessionEpoch(5));
        member.send("wrong epoch", member.acknowledgeRequest().setShareSessionEpoch(5));
        member.send("replaces the session", member.fetchRequest(10).setShareSessionEpoch(0));
        member.acknowledge("locks have stayed", new Ack(0, 4, ACCEPT));
        ShareFetchRequestData forgets = member.fetchRequest(10, new Ack(5, 5, ACCEPT)).setMaxWaitMs(0);
        forgets.forgottenTopicsData().add(new ShareFetchRequestData.ForgottenTopic().setTopicId(topic).setPartitions(List.of(0)));
        member.send("acknowledges and forgets", forgets);
        member.send("closes", member.fetchRequest(10, new Ack(6, 6, ACCEPT)).setShareSessionEpoch(-1));
        member.send("after the close", member.fetchRequest(10).setShareSessionEpoch(4));

        ShareMember lost = new ShareMember(session, version, "sessions-" + version, "b", new Uuid(1, 2));
        lost.fetch("unknown topic", 10);
        lost.close("unknown topic", new Ack(0, 0, ACCEPT));
    }

    private static void deliveries(Session session, int version, Uuid topic) throws IOException {
        String group = "deliveries-" + version;
        ShareMember first = firstMember(session, version, group, topic);
        ShareMember second = new ShareMember(session, version, group, "b", topic);
        first.fetch("rounds up to the batch", 15);
        second.send("splits by batch size", second.fetchRequest(30).setBatchSize(10));
        first.acknowledge("all types", new Ack(0, 3, ACCEPT, REJECT, GAP, RELEASE), new Ack(4, 9, ACCEPT));
        ShareGroupCases.offsets(session, "one is released", group, null);
        second.fetch("the released one", 1);
        second.acknowledge("below the start offset", new Ack(0, 2, ACCEPT));
        second.fetch("acknowledges and fetches", 10, new Ack(3, 3, ACCEPT), new Ack(20, 49, ACCEPT));
        second.send("nothing left", second.fetchRequest(10).setMaxWaitMs(50));
        ShareGroupCases.offsets(session, "two batches are held", group, null);
        first.close("releases the rest");
        second.fetch("gets the rest", 10);
        second.close("accepts all", new Ack(10, 19, ACCEPT), new Ack(50, 59, ACCEPT));
        ShareGroupCases.offsets(session, "all are finished", group, null);
    }

    private static void invalidAcknowledgements(Session session, int version, Uuid topic) throws IOException {
        String group = "invalid-" + version;
        ShareMember member = firstMember(session, version, group, topic);
        member.fetch("holds a batch", 10);
        new ShareMember(session, version, group, "b", topic).fetch("holds the next", 10);
        member.acknowledge("last before first", new Ack(3, 2, ACCEPT));
        member.acknowledge("descending", new Ack(5, 6, ACCEPT), new Ack(1, 2, ACCEPT));
        member.acknowledge("no type", new Ack(1, 2));
        member.acknowledge("too few types", new Ack(1, 3, ACCEPT, ACCEPT));
        member.acknowledge("unknown type", new Ack(1, 2, (byte) 5));
        member.acknowledge("renewal without flag", new Ack(1, 2, RENEW));
        member.acknowledge("of another member", new Ack(0, 4, ACCEPT), new Ack(10, 12, ACCEPT));
        member.acknowledge("never acquired", new Ack(30, 31, ACCEPT));
        member.acknowledge("valid", new Ack(2, 4, ACCEPT));
        member.acknowledge("twice", new Ack(2, 4, ACCEPT));
        member.fetch("invalid beside a fetch", 10, new Ack(10, 10, ACCEPT));
    }

    private static void modesAndRenewal(Session session, Uuid topic) throws IOException {
        ShareMember member = firstMember(session, 2, "modes", topic);
        member.send("record limit", member.fetchRequest(4).setShareAcquireMode((byte) 1));
        member.send("record limit inside a batch", member.fetchRequest(3).setShareAcquireMode((byte) 1));
        member.send("renews", member.acknowledgeRequest(new Ack(0, 3, RENEW)).setIsRenewAck(true));
        member.send("renews and wants records", member.fetchRequest(3, new Ack(0, 3, RENEW)).setIsRenewAck(true));
        member.send("renews", member.fetchRequest(0, new Ack(0, 1, ACCEPT, RENEW)).setIsRenewAck(true)
            .setMaxWaitMs(0).setMinBytes(0).setMaxBytes(0));
        member.close("accepts the renewed", new Ack(1, 6, ACCEPT));
        ShareGroupCases.offsets(session, "after renewals", "modes", null);
    }

    private static void countLimit(Session session, Uuid topic) throws IOException {
        ShareMember member = firstMember(session, 2, "limit", topic);
        for (int last : new int[] {9, 9, 9, 4, 0}) {
            member.fetch("delivery up to " + last, 1);
            member.acknowledge("release up to " + last, new Ack(0, last, RELEASE));
        }
        ShareGroupCases.offsets(session, "the first is archived", "limit", null);
    }
}
