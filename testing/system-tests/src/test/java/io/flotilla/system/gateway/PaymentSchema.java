package io.flotilla.system.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Timestamp;
import io.flotilla.proto.v1.SchemaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.EncoderFactory;

/**
 * One version of the schema of payments, which it encodes without Flotilla's code. Immutable.
 *
 * @param fields their first names, in this version's order
 * @param renamed the current name of each renamed field
 * @param aliased whether those keep their first name as an alias
 * @param added the number of fields and union branches that no payment uses
 */
record PaymentSchema(SchemaType type, List<String> fields, Map<String, String> renamed, boolean aliased, int added) {
    private static final List<String> FIELDS = List.of("cents", "total", "at", "region");

    private static final Map<String, String> AVRO_TYPES = Map.of(
            "cents", "'long'",
            "total", "{'type':'bytes','logicalType':'decimal','precision':30,'scale':2}",
            "at", "{'type':'long','connect.name':'io.debezium.time.MicroTimestamp'}",
            "region", "'string'");

    private static final Map<String, String> PROTOBUF_TYPES = Map.of(
            "cents", "int64", "total", "confluent.type.Decimal", "at", "google.protobuf.Timestamp", "region", "string");

    private static final Map<String, String> JSON_TYPES =
            Map.of("cents", "integer", "total", "number", "at", "string", "region", "string");

    static PaymentSchema first(SchemaType type) {
        return new PaymentSchema(type, FIELDS, Map.of(), true, 0);
    }

    /** Reorders the fields, adds some, and from the third version on may rename one or drop the aliases. */
    PaymentSchema next(Random random) {
        List<String> order = new ArrayList<>(fields);
        Collections.shuffle(order, random);
        Map<String, String> names = new HashMap<>(renamed);
        if (added > 0 && random.nextBoolean()) {
            names.putIfAbsent(order.getFirst(), "new_" + order.getFirst());
        }
        return new PaymentSchema(type, order, names, random.nextInt(3) > 0, added + 1);
    }

    /** Whether a filter with the first names could miss a field. */
    boolean losesNames() {
        return !renamed.isEmpty() && (!aliased || type == SchemaType.SCHEMA_TYPE_JSON);
    }

    private String name(String field) {
        return renamed.getOrDefault(field, field);
    }

    private String alias(String field, String format) {
        return aliased && renamed.containsKey(field) ? format.formatted(field) : "";
    }

    String text() {
        String text = switch (type) {
            case SCHEMA_TYPE_AVRO -> avroText();
            case SCHEMA_TYPE_PROTOBUF -> protobufText();
            default -> jsonText();
        };
        return text.replace('\'', '"');
    }

    private String avroText() {
        String members = fields.stream()
                .map(field -> "{'name':'%s','default':null,'type':['null',%s%s]%s}"
                        .formatted(
                                name(field),
                                AVRO_TYPES.get(field),
                                added > 1 ? ",'boolean'" : "",
                                alias(field, ",'aliases':['%s']")))
                .collect(Collectors.joining(","));
        return "{'type':'record','name':'Event','fields':[{'name':'body','type':['null',"
                + "{'type':'record','name':'Paid','fields':[" + members
                + forEachAdded(",{'name':'added%d','type':['null','int'],'default':null}") + "]}"
                + forEachAdded(",{'type':'record','name':'Other%d','fields':[{'name':'n','type':'int'}]}") + "]}]}";
    }

    private String protobufText() {
        String members = fields.stream()
                .map(field -> "optional %s %s = %d%s;"
                        .formatted(
                                PROTOBUF_TYPES.get(field),
                                name(field),
                                FIELDS.indexOf(field) + 1,
                                alias(field, " [json_name = '%s']")))
                .collect(Collectors.joining("\n"));
        return """
                syntax = 'proto3';
                import 'confluent/type/decimal.proto';
                import 'google/protobuf/timestamp.proto';
                message Event { Paid body = 1; }
                message Paid { %s %s }""".formatted(members, forEachAdded("int32 added%1$d = 1%1$d;"));
    }

    private String jsonText() {
        String members = fields.stream()
                .map(field -> "'%s':{'type':['null','%s']}".formatted(name(field), JSON_TYPES.get(field)))
                .collect(Collectors.joining(","));
        return "{'type':'object','properties':{'body':{'type':['null','object'],'additionalProperties':false,"
                + "'properties':{" + members + forEachAdded(",'added%d':{'type':'integer'}") + "}}}}";
    }

    private String forEachAdded(String format) {
        return IntStream.range(0, added).mapToObj(format::formatted).collect(Collectors.joining());
    }

    /** @param payment by first name, without its null fields; null for an event without a body */
    ByteString encode(int schemaId, Map<String, Object> payment, Random random) throws IOException {
        var bytes = new ByteArrayOutputStream();
        bytes.write(ByteBuffer.allocate(5).putInt(1, schemaId).array());
        switch (type) {
            case SCHEMA_TYPE_AVRO -> writeAvro(payment, bytes);
            case SCHEMA_TYPE_PROTOBUF -> {
                bytes.write(0); // the first message
                if (payment != null) {
                    bytes.write(protobufField(1, protobuf(payment)).toByteArray());
                }
            }
            default -> bytes.write(json(payment, random).getBytes(StandardCharsets.UTF_8));
        }
        return ByteString.copyFrom(bytes.toByteArray());
    }

    private void writeAvro(Map<String, Object> payment, ByteArrayOutputStream bytes) throws IOException {
        Schema schema = new Schema.Parser().parse(text());
        var event = new GenericData.Record(schema);
        if (payment != null) {
            var body = new GenericData.Record(
                    schema.getField("body").schema().getTypes().get(1));
            payment.forEach((field, value) -> body.put(
                    name(field),
                    switch (value) {
                        case BigDecimal total ->
                            ByteBuffer.wrap(total.setScale(2).unscaledValue().toByteArray());
                        case Instant at -> ChronoUnit.MICROS.between(Instant.EPOCH, at);
                        default -> value;
                    }));
            event.put("body", body);
        }
        new GenericDatumWriter<>(schema).write(event, EncoderFactory.get().directBinaryEncoder(bytes, null));
    }

    private ByteString protobuf(Map<String, Object> payment) throws IOException {
        ByteString message = ByteString.EMPTY;
        for (String field : fields.stream().filter(payment::containsKey).toList()) {
            Object encoded = switch (payment.get(field)) {
                case BigDecimal total ->
                    protobufField(1, ByteString.copyFrom(total.unscaledValue().toByteArray()))
                            .concat(protobufField(3, (long) total.scale()));
                case Instant at ->
                    Timestamp.newBuilder()
                            .setSeconds(at.getEpochSecond())
                            .setNanos(at.getNano())
                            .build()
                            .toByteString();
                case String text -> ByteString.copyFromUtf8(text);
                case Object cents -> cents;
            };
            message = message.concat(protobufField(FIELDS.indexOf(field) + 1, encoded));
        }
        return message;
    }

    /** @param value a Long or a ByteString */
    private static ByteString protobufField(int number, Object value) throws IOException {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        if (value instanceof Long integer) {
            out.writeInt64(number, integer);
        } else {
            out.writeBytes(number, (ByteString) value);
        }
        out.flush();
        return bytes.toByteString();
    }

    /** Also what a producer without a schema writes. */
    String json(Map<String, Object> payment, Random random) {
        Stream<String> members = fields.stream().map(field -> {
            Object value = payment.get(field);
            return "'" + name(field) + "':" + (value == null ? "null" : literal(value, random));
        });
        String body = payment == null ? "null" : members.collect(Collectors.joining(",", "{", "}"));
        return ("{'body':" + body + "}").replace('\'', '"');
    }

    /** As a filter writes it. An instant gets any zone. */
    static String literal(Object value, Random random) {
        return switch (value) {
            case Instant at -> {
                ZoneOffset zone = ZoneOffset.ofTotalSeconds(1_800 * random.nextInt(-3, 4));
                yield "'" + DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(at.atOffset(zone)) + "'";
            }
            case String text -> "'" + text + "'";
            default -> value.toString();
        };
    }
}
