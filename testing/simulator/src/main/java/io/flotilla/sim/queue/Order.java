package io.flotilla.sim.queue;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.proto.v1.PublishRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;

/**
 * The content of a record that filters select from.
 *
 * @param customer in the key
 * @param region a header; empty if the record has none
 * @param tier a field of the value, as is {@code amount}
 */
record Order(int customer, String region, String tier, int amount, Encoding encoding) {
    static final String SCHEMA = """
            {"type": "record", "name": "Order", "fields": [
              {"name": "number", "type": {"type": "fixed", "name": "Number", "size": 3}},
              {"name": "tier", "type": "string"},
              {"name": "amount", "type": "int"},
              {"name": "note", "type": "string"}]}""";

    private static final int UNKNOWN_SCHEMA_ID = 1 << 20;
    private static final List<String> REGIONS = List.of("eu-west", "eu-north", "eu-south", "us-east", "");
    private static final List<String> TIERS = List.of("gold", "silver", "bronze", "trial", "none");

    /** Avro takes one byte for a number below this. */
    private static final int AMOUNTS = 64;

    /** Fills several segments in a run. */
    private static final String NOTE = "x".repeat(60);

    enum Encoding {
        JSON,
        AVRO,
        AVRO_WITH_ID_IN_HEADER,
        UNKNOWN_SCHEMA
    }

    /** @param registered whether {@link #SCHEMA} has an id */
    static Order drawn(Random random, boolean registered) {
        return new Order(
                random.nextInt(8),
                REGIONS.get(random.nextInt(REGIONS.size())),
                TIERS.get(random.nextInt(TIERS.size())),
                random.nextInt(AMOUNTS),
                !registered || random.nextBoolean()
                        ? Encoding.JSON
                        : random.nextInt(10) == 0
                                ? Encoding.UNKNOWN_SCHEMA
                                : random.nextBoolean() ? Encoding.AVRO : Encoding.AVRO_WITH_ID_IN_HEADER);
    }

    boolean hasFields() {
        return encoding != Encoding.UNKNOWN_SCHEMA;
    }

    /** As it appears to a broker whose registry has lost the schema. */
    Order withoutSchema() {
        return encoding == Encoding.JSON ? this : new Order(customer, region, tier, amount, Encoding.UNKNOWN_SCHEMA);
    }

    /** @param number makes the value's first eight bytes unique, since the invariants take them for its identity */
    void writeTo(PublishRecord.Builder record, int number, int schemaId) {
        record.setKey(ByteString.copyFromUtf8("c-0" + customer));
        if (!region.isEmpty()) {
            record.addHeadersBuilder().setKey("region").setValue(ByteString.copyFromUtf8(region));
        }
        ByteString id = ByteString.copyFrom(
                ByteBuffer.allocate(SchemaKey.ID_BYTES).putInt(1, hasFields() ? schemaId : UNKNOWN_SCHEMA_ID));
        switch (encoding) {
            case JSON ->
                record.setValue(ByteString.copyFromUtf8(
                        "{\"%06d\":\"%s\",\"tier\":\"%s\",\"amount\":%d}".formatted(number, NOTE, tier, amount)));
            case AVRO, UNKNOWN_SCHEMA -> record.setValue(id.concat(avro(number)));
            case AVRO_WITH_ID_IN_HEADER ->
                record.setValue(avro(number))
                        .addHeadersBuilder()
                        .setKey(SchemaKey.VALUE_HEADER)
                        .setValue(id);
        }
    }

    private ByteString avro(int number) {
        return ByteString.copyFrom(ByteBuffer.allocate(2 * NOTE.length())
                .put(Ints.toByteArray(number), 1, 3)
                .put((byte) (2 * tier.length()))
                .put(tier.getBytes(StandardCharsets.US_ASCII))
                .put((byte) (2 * amount))
                .put((byte) (2 * NOTE.length()))
                .put(NOTE.getBytes(StandardCharsets.US_ASCII))
                .flip());
    }
}
