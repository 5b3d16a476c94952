package io.flotilla.schema.avro;

import io.flotilla.model.filter.Fields;
import io.flotilla.model.filter.FilterInput;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.schema.api.ParsedSchema;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Prints the CPU time per record of reading an uncompressed batch and filtering it. Run it with C2; the first rounds
 * are the warm-up. The cases alternate, so that none is compiled as if it were the only one.
 */
final class FilterBenchmark {
    private static final int ROUNDS = 8;
    private static final int BATCHES = 1_000;
    private static final int RECORDS = 100;
    private static final ParsedSchema SCHEMA = AvroSchema.parse(DecodeBenchmark.SCHEMA, List.of());
    private static final String JSON = """
            {"id":"7f9c24e8-3b12-4fef-91e0-56a2d5a246ec","customer_id":48213377,"created_at":1799082000123,\
            "state":"PAID","total":"184.35","address":"Hauptstraße 128, 10827 Berlin, Germany","note":null,\
            "labels":{"channel":"web","campaign":"winter-sale","region":"eu-central"},"lines":[{"sku":"KB-2041-BLK",\
            "title":"Mechanical keyboard, black","count":1,"price":119.9},{"sku":"MS-0310","count":1,"price":34.5}]}""";
    private static final List<RecordHeader> HEADERS = List.of(
            header("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"),
            header("source", "checkout"),
            header("type", "paid"),
            header("region", "eu-central"));

    private FilterBenchmark() {}

    public static void main(String[] args) {
        byte[] payload = SCHEMA.encode(DecodeBenchmark.ORDER, "");
        byte[] avro = ByteBuffer.allocate(SchemaKey.ID_BYTES + payload.length)
                .put((byte) 0)
                .putInt(1)
                .put(payload)
                .array();
        var onHeaders = RecordFilter.parse("type IN ('refunded', 'paid') AND region LIKE 'eu-%'");
        var onField = RecordFilter.parse("$value.labels.region = 'eu-central'");
        var onTime = RecordFilter.parse("$value.created_at >= '2027-01-01T00:00:00Z'");
        for (int round = 0; round < ROUNDS; round++) {
            measure("headers", onHeaders, utf8(JSON));
            measure("JSON field", onField, utf8(JSON));
            measure("Avro field", onField, avro);
            measure("Avro time", onTime, avro);
        }
    }

    private static void measure(String name, RecordFilter filter, byte[] value) {
        var builder = new RecordBatchBuilder(Codec.NONE, RECORDS * value.length);
        for (int i = 0; i < RECORDS; i++) {
            builder.add(i, utf8("order-" + i), value, HEADERS);
        }
        ByteBuffer batch = builder.build();
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long start = threads.getCurrentThreadCpuTime();
        int matches = 0;
        for (int i = 0; i < BATCHES; i++) {
            RecordReader reader = RecordReader.of(BatchView.at(batch, batch.position()));
            while (reader.next()) {
                matches += filter.test(new Input(reader)).isSelected() ? 1 : 0;
            }
        }
        long nanos = (threads.getCurrentThreadCpuTime() - start) / (BATCHES * RECORDS);
        System.out.printf("%s, values of %d bytes, %d matches: %d ns%n", name, value.length, matches, nanos);
    }

    private static RecordHeader header(String name, String value) {
        return new RecordHeader(name, ByteBuffer.wrap(utf8(value)));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private record Input(RecordReader reader) implements FilterInput {
        @Override
        public ByteBuffer key() {
            return reader.key();
        }

        @Override
        public ByteBuffer value() {
            return reader.value();
        }

        @Override
        public void forEachHeader(RecordReader.HeaderVisitor visitor) {
            reader.forEachHeader(visitor);
        }

        @Override
        public void decode(SchemaKey schema, ByteBuffer payload, Fields fields) {
            SCHEMA.readFields(payload, fields);
        }
    }
}
