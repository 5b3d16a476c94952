package io.flotilla.schema.avro;

import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaLimits;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.util.List;

/** Prints the CPU time of decoding a 400-byte order to JSON. Run it with C2; the first rounds are the warm-up. */
final class DecodeBenchmark {
    private static final int ROUNDS = 8;
    private static final int RECORDS = 200_000;
    static final String SCHEMA = """
            {"type":"record","name":"Order","fields":[
              {"name":"id","type":{"type":"string","logicalType":"uuid"}},
              {"name":"customer_id","type":"long"},
              {"name":"created_at","type":{"type":"long","logicalType":"timestamp-millis"}},
              {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"]}},
              {"name":"total","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},
              {"name":"address","type":"string"},
              {"name":"note","type":["null","string"]},
              {"name":"labels","type":{"type":"map","values":"string"}},
              {"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line","fields":[
                {"name":"sku","type":"string"},{"name":"title","type":"string"},{"name":"count","type":"int"},
                {"name":"price","type":"double"},{"name":"gift","type":"boolean"}]}}}]}""";
    static final String ORDER = """
            {"id":"7f9c24e8-3b12-4fef-91e0-56a2d5a246ec","customer_id":48213377,"created_at":1799082000123,
             "state":"PAID","total":"184.35","address":"Hauptstraße 128, 10827 Berlin, Germany",
             "note":"Please ring twice, and leave the parcel with the neighbour in number 130 b",
             "labels":{"channel":"web","campaign":"winter-sale","region":"eu-central"},
             "lines":[{"sku":"KB-2041-BLK","title":"Mechanical keyboard, black","count":1,"price":119.9,"gift":false},
               {"sku":"MS-0310-GRY","title":"Wireless mouse, grey","count":1,"price":34.5,"gift":false},
               {"sku":"CB-0007-USB","title":"USB cable, 2 m","count":2,"price":7.99,"gift":true},
               {"sku":"PD-1100-XL","title":"Desk pad, extra large, felt","count":1,"price":13.97,"gift":false}]}""";

    private DecodeBenchmark() {}

    public static void main(String[] args) {
        ParsedSchema schema = AvroSchema.parse(SCHEMA, List.of());
        ByteBuffer record = ByteBuffer.wrap(schema.encode(ORDER, "")).asReadOnlyBuffer();
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        for (int round = 0; round < ROUNDS; round++) {
            long start = threads.getCurrentThreadCpuTime();
            long bytes = 0;
            for (int i = 0; i < RECORDS; i++) {
                bytes += schema.decode(record, SchemaLimits.JSON_BYTES_MAX).length;
            }
            long nanos = (threads.getCurrentThreadCpuTime() - start) / RECORDS;
            System.out.printf("%d bytes to %d bytes of JSON: %d ns%n", record.remaining(), bytes / RECORDS, nanos);
        }
    }
}
