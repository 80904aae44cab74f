import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;

/** In a record: a zero byte, the id of the schema, and JSON. Confluent's KafkaJsonSchemaSerializer writes the same. */
public record Order(String id, String customer, int cents) {
    static final String TOPIC = "shop-orders";
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PREFIX_BYTES = 5;

    static int fetchSchemaId() throws IOException {
        var uri = URI.create(System.getenv("MOLDAU_REGISTRY") + "/subjects/" + TOPIC + "-value/versions/latest");
        try (var response = uri.toURL().openStream()) {
            return JSON.readTree(response).get("id").asInt();
        }
    }

    byte[] encode(int schemaId) throws IOException {
        byte[] json = JSON.writeValueAsBytes(this);
        return ByteBuffer.allocate(PREFIX_BYTES + json.length).put((byte) 0).putInt(schemaId).put(json).array();
    }

    static Order decode(byte[] value) throws IOException {
        return JSON.readValue(value, PREFIX_BYTES, value.length - PREFIX_BYTES, Order.class);
    }
}
