package io.flotilla.fuzz;

import io.flotilla.schema.api.SchemaFormat;
import java.util.List;

/** Fuzzes Avro's parser, comparison, encoder and decoder, as {@link SchemaInput} describes. */
public final class AvroFuzz {
    private AvroFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        SchemaInput.check(SchemaFormat.AVRO, input);
    }

    static List<byte[]> seeds() {
        String node = """
                {"type":"record","name":"N","namespace":"a","aliases":["M"],"fields":[ // list
                {"name":"n","type":["null","N"],"default":null,"aliases":["m"],"order":"ignore"},
                {"name":"v","type":{"type":"map","values":["float","string"]},"default":{"k":1.5}}]}""";
        String symbols = """
                {"type":"array","items":{"type":"enum","name":"E","symbols":["A","B"],"default":"A"}}""";
        String decimal = """
                [{"type":"fixed","name":"D","size":4,"logicalType":"decimal","precision":5,"scale":2},
                {"type":"fixed","name":"U","size":16,"logicalType":"uuid"},"bytes"]""";
        String times = """
                {"type":"array","items":[{"type":"int","logicalType":"date"},
                {"type":"long","logicalType":"timestamp-micros"},"double","boolean"]}""";
        return List.of(
                seed(node, node.replace("float", "long"), "{\"n\":{\"a.N\":{\"v\":{\"é\":\"\\n\"}}}}"),
                seed(symbols, "string", "[\"B\",\"A\"]"),
                seed(decimal, "bytes", "\"-1.25\""),
                seed(times, times.replace("timestamp", "time"), "[\"2027-01-04\",\"2027-01-04T10:00:00Z\",1e9,true]"));
    }

    private static byte[] seed(String schema, String other, String json) {
        return SchemaInput.seed(SchemaFormat.AVRO, schema, other, json);
    }
}
