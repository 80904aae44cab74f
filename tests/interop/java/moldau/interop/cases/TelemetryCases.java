package moldau.interop.cases;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import moldau.interop.Session;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.PushTelemetryRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Subscriptions and pushes of client metrics. Requires: telemetry.max.bytes is below 2,000. */
public record TelemetryCases(Session session) {
    private static final byte CLIENT_METRICS = 16;

    public static void run(Session session) throws IOException {
        session.ask("with telemetry", ApiKeys.API_VERSIONS, 4,
            new ApiVersionsRequestData().setClientSoftwareName("cases").setClientSoftwareVersion("1"));
        new TelemetryCases(session).all();
    }

    private void all() throws IOException {
        Uuid early = new Uuid(7, 7);
        get("without an id", Uuid.ZERO_UUID);
        int former = get("without subscriptions", early);
        get("too early", early);
        for (String match : List.of("client_id", "client_id=", "client_id=a=b", "id=a", "client_id=("))
            subscribe("invalid", "x", 1000, match);
        subscribe("other", "other.", 1000, "client_software_name=case");
        subscribe("slow", "a.", 3_600_000, "client_source_address=127.*");
        subscribe("own", "a.", 60_000, "client_software_name=cases,client_software_version=1");
        long[] probes = {0};
        while (probe(new Uuid(9, ++probes[0])).pushIntervalMs() != 60_000)
            if (probes[0] > 100_000) throw new IOException("the subscriptions do not come into force");

        push("former subscription", early, former, false, 0, 0);
        int current = get("after an unknown subscription", early);
        push("first", early, current, false, 0, 0);
        push("too early", early, current, false, 0, 0);
        push("terminating", early, current, true, 0, 0);
        push("after the end", early, current, true, 0, 0);

        push("zero id", Uuid.ZERO_UUID, 0, false, 0, 0);
        push("reserved id", Uuid.ONE_UUID, 0, false, 0, 0);
        push("unknown instance", new Uuid(8, 1), 0, false, 0, 0);
        Uuid codec = new Uuid(8, 2), large = new Uuid(8, 3), damaged = new Uuid(8, 4);
        push("unknown codec", codec, get("for a codec", codec), false, 9, 0);
        get("after an unknown codec", codec);
        push("too large", large, get("for a large push", large), false, 0, 2000);
        get("after a large push", large);
        push("not gzip", damaged, get("for a damaged push", damaged), false, 1, 10);
    }

    private GetTelemetrySubscriptionsResponseData probe(Uuid instance) throws IOException {
        return (GetTelemetrySubscriptionsResponseData) session.wire.exchange(ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS, 0,
            new GetTelemetrySubscriptionsRequestData().setClientInstanceId(instance));
    }

    /** Returns the subscription id. */
    private int get(String name, Uuid instance) throws IOException {
        GetTelemetrySubscriptionsResponseData response = session.ask(name, ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
            new GetTelemetrySubscriptionsRequestData().setClientInstanceId(instance));
        return response.subscriptionId();
    }

    private void push(String name, Uuid instance, int subscription, boolean terminates, int codec, int bytes) throws IOException {
        session.ask(name, ApiKeys.PUSH_TELEMETRY, new PushTelemetryRequestData().setClientInstanceId(instance)
            .setSubscriptionId(subscription).setTerminating(terminates).setCompressionType((byte) codec).setMetrics(ByteBuffer.allocate(bytes)));
    }

    private void subscribe(String name, String metrics, int intervalMs, String match) throws IOException {
        AlterConfigsResource resource = new AlterConfigsResource().setResourceType(CLIENT_METRICS).setResourceName(name);
        resource.configs().add(new AlterableConfig().setName("metrics").setValue(metrics));
        resource.configs().add(new AlterableConfig().setName("interval.ms").setValue(String.valueOf(intervalMs)));
        resource.configs().add(new AlterableConfig().setName("match").setValue(match));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        session.ask(name + " " + match, ApiKeys.INCREMENTAL_ALTER_CONFIGS, request);
    }
}
