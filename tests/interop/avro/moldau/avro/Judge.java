package moldau.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.avro.Conversion;
import org.apache.avro.Conversions;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Apache Avro's results for lines of JSON with a `writer` and a `reader`: the verdict, the writer's text, a random
 * record, and the value that Avro reads from it. If a line has a `record`, that one is read instead.
 */
public class Judge {
    static final ObjectMapper JSON = new ObjectMapper();
    static final Random RANDOM = new Random(1);
    static final GenericData CONVERSIONS = new GenericData();

    public static void main(String[] arguments) throws IOException {
        for (Conversion<?> conversion : List.of(new Conversions.DecimalConversion(), new Conversions.UUIDConversion(),
                new TimeConversions.DateConversion(), new TimeConversions.TimeMillisConversion(),
                new TimeConversions.TimeMicrosConversion(), new TimeConversions.TimestampMillisConversion(),
                new TimeConversions.TimestampMicrosConversion(), new TimeConversions.LocalTimestampMillisConversion(),
                new TimeConversions.LocalTimestampMicrosConversion()))
            CONVERSIONS.addLogicalTypeConversion(conversion);
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            System.out.write(JSON.writeValueAsBytes(judge(JSON.readTree(line))));
            System.out.println();
        }
    }

    static Map<String, Object> judge(JsonNode request) throws IOException {
        Schema writer = new Schema.Parser().parse(request.get("writer").asText());
        Schema reader = new Schema.Parser().parse(request.get("reader").asText());
        var verdict = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType();
        byte[] record = request.has("record") ? request.get("record").binaryValue() : randomRecord(writer);
        var decoder = DecoderFactory.get().binaryDecoder(record, null);
        Object value = new GenericDatumReader<>(writer).read(null, decoder);
        if (!decoder.isEnd()) throw new IOException("bytes follow the record of " + request);

        Map<String, Object> result = new LinkedHashMap<>();
        result.put("compatible", verdict == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE);
        result.put("text", writer.toString());
        result.put("record", record);
        result.put("value", plain(writer, value));
        return result;
    }

    static byte[] randomRecord(Schema schema) throws IOException {
        var bytes = new ByteArrayOutputStream();
        // The blocking encoder writes the other form of arrays and maps, with sizes.
        Encoder encoder = RANDOM.nextBoolean() ? new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(bytes, null)
                                               : EncoderFactory.get().binaryEncoder(bytes, null);
        new GenericDatumWriter<>(schema).write(random(schema, 0), encoder);
        encoder.flush();
        return bytes.toByteArray();
    }

    static Object random(Schema schema, int depth) {
        String logical = schema.getLogicalType() == null ? "" : schema.getLogicalType().getName();
        int count = depth > 4 ? 0 : RANDOM.nextInt(4);
        switch (schema.getType()) {
            case NULL: return null;
            case BOOLEAN: return RANDOM.nextBoolean();
            case INT:
                if (logical.equals("date")) return RANDOM.nextInt(-700_000, 2_900_000);
                return logical.isEmpty() ? RANDOM.nextInt() >> RANDOM.nextInt(32) : RANDOM.nextInt(86_400_000);
            case LONG:
                if (logical.equals("time-micros")) return RANDOM.nextLong(86_400_000_000L);
                return RANDOM.nextLong() >> (logical.isEmpty() ? RANDOM.nextInt(64) : logical.endsWith("millis") ? 18 : 8);
            case FLOAT: return Float.intBitsToFloat(RANDOM.nextInt());
            case DOUBLE: return Double.longBitsToDouble(RANDOM.nextLong());
            case STRING: return randomText();
            case BYTES:
                if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal)
                    return new Conversions.DecimalConversion().toBytes(randomDecimal(decimal), schema, decimal);
                return ByteBuffer.wrap(randomBytes(RANDOM.nextInt(20)));
            case FIXED:
                if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal)
                    return new Conversions.DecimalConversion().toFixed(randomDecimal(decimal), schema, decimal);
                return new GenericData.Fixed(schema, randomBytes(schema.getFixedSize()));
            case ENUM:
                return new GenericData.EnumSymbol(schema, schema.getEnumSymbols().get(RANDOM.nextInt(schema.getEnumSymbols().size())));
            case ARRAY:
                List<Object> items = new ArrayList<>();
                while (count-- > 0) items.add(random(schema.getElementType(), depth + 1));
                return items;
            case MAP:
                Map<String, Object> entries = new LinkedHashMap<>();
                while (count-- > 0) entries.put(randomText(), random(schema.getValueType(), depth + 1));
                return entries;
            case UNION:
                if (depth > 4 && schema.isNullable()) return null;
                return random(schema.getTypes().get(RANDOM.nextInt(schema.getTypes().size())), depth);
            default:
                var record = new GenericData.Record(schema);
                for (Schema.Field field : schema.getFields()) record.put(field.pos(), random(field.schema(), depth + 1));
                return record;
        }
    }

    static String randomText() {
        String[] pieces = {"a", "Z", " ", "\"", "\\", "\n", "\0", "\u00e4", "\u20ac", "\ud83d\ude00"};
        var text = new StringBuilder();
        for (int i = RANDOM.nextInt(6); i > 0; --i) text.append(pieces[RANDOM.nextInt(pieces.length)]);
        return text.toString();
    }

    static byte[] randomBytes(int size) {
        byte[] bytes = new byte[size];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    static BigDecimal randomDecimal(LogicalTypes.Decimal type) {
        BigInteger digits = new BigInteger(RANDOM.nextInt(140), RANDOM).mod(BigInteger.TEN.pow(type.getPrecision()));
        return new BigDecimal(RANDOM.nextBoolean() ? digits : digits.negate(), type.getScale());
    }

    /** Returns the value for JSON. Unions become [index, value]. Logical types are converted by Avro, to text. */
    static Object plain(Schema schema, Object value) {
        LogicalType logical = schema.getLogicalType();
        if (logical != null) {
            Object converted = Conversions.convertToLogicalType(value, schema, logical, CONVERSIONS.getConversionFor(logical));
            return converted instanceof BigDecimal decimal ? decimal.toPlainString() : converted.toString();
        }
        switch (schema.getType()) {
            case FLOAT, DOUBLE: return Double.toString(((Number) value).doubleValue());
            case STRING, ENUM: return value.toString();
            case BYTES: return StandardCharsets.US_ASCII.decode(Base64.getEncoder().encode((ByteBuffer) value)).toString();
            case FIXED: return ((GenericFixed) value).bytes();
            case ARRAY: return ((List<?>) value).stream().map(item -> plain(schema.getElementType(), item)).toList();
            case MAP:
                Map<String, Object> entries = new LinkedHashMap<>();
                ((Map<?, ?>) value).forEach((key, item) -> entries.put(key.toString(), plain(schema.getValueType(), item)));
                return entries;
            case UNION:
                int index = GenericData.get().resolveUnion(schema, value);
                return Arrays.asList(index, plain(schema.getTypes().get(index), value));
            case RECORD:
                Map<String, Object> fields = new LinkedHashMap<>();
                for (Schema.Field field : schema.getFields())
                    fields.put(field.name(), plain(field.schema(), ((GenericRecord) value).get(field.pos())));
                return fields;
            default: return value;
        }
    }
}
