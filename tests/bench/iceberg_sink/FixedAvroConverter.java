import io.apicurio.registry.utils.converter.avro.AvroData;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;

/**
 * Reads Avro in Confluent's framing with the fixed schema in the setting `schema`. Each task has its own instance.
 *
 * An instance prints "began TOTAL" at its record number `first`, and "ended TOTAL" at number `last`. TOTAL counts the
 * records of all instances.
 */
public final class FixedAvroConverter implements Converter {
    private static final int FRAMING_BYTES = 5;
    private static final LongAdder total = new LongAdder();

    private final AvroData avroData = new AvroData(100);
    private org.apache.avro.Schema schema;
    private GenericDatumReader<Object> reader;
    private BinaryDecoder decoder;
    private long count, first, last;

    @Override
    public void configure(Map<String, ?> settings, boolean isKey) {
        schema = new org.apache.avro.Schema.Parser().parse((String) settings.get("schema"));
        reader = new GenericDatumReader<>(schema, schema, new GenericData().setFastReaderEnabled(true));
        first = Long.parseLong((String) settings.get("first"));
        last = Long.parseLong((String) settings.get("last"));
    }

    @Override
    public SchemaAndValue toConnectData(String topic, byte[] value) {
        total.increment();
        count++;
        if (count == first) System.out.println("began " + total.sum());
        if (count == last) System.out.println("ended " + total.sum());
        decoder = DecoderFactory.get().binaryDecoder(value, FRAMING_BYTES, value.length - FRAMING_BYTES, decoder);
        try {
            return avroData.toConnectData(schema, reader.read(null, decoder));
        } catch (IOException e) {
            throw new DataException(e);
        }
    }

    @Override
    public byte[] fromConnectData(String topic, Schema schema, Object value) {
        throw new UnsupportedOperationException("this converter only reads");
    }
}
