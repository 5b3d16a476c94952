package io.flotilla.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.filter.Verdict;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.SchemaFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/**
 * Draws typed values, versions of their schema and filters. The oracle compares the values as Java objects, and Avro's
 * own library encodes them. {@code -Dflotilla.filter.seed=N} draws other ones.
 */
class FilterPropertyTest {
    private static final long SEED = Long.getLong("flotilla.filter.seed", 1);
    private static final Instant NEW_YEAR = Instant.parse("2027-01-01T00:00:00Z");

    private static final List<String> TIME_TYPES = List.of(
            "{\"type\":\"long\",\"logicalType\":\"timestamp-micros\"}",
            "{\"type\":\"long\",\"connect.name\":\"io.debezium.time.MicroTimestamp\"}",
            "\"string\"");

    private static final List<String> AMOUNT_TYPES =
            List.of("{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":30,\"scale\":2}", """
            {"type":"record","name":"io.debezium.data.VariableScaleDecimal",
              "fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}""");

    /** What a later version may add to any union. */
    private static final List<String> NEW_BRANCHES =
            List.of("\"double\"", "\"boolean\"", "{\"type\":\"map\",\"values\":\"int\"}", """
            {"type":"record","name":"Other%d","fields":[{"name":"cents","type":"long"}]}""");

    private final Random random = new Random(SEED);
    private int names;

    /** Each field can be null. */
    private record Payment(Long cents, BigDecimal total, Instant at, String region) {}

    /** A filter, and its result for a payment: null for unknown. */
    private record Condition(String text, Function<Payment, Boolean> holds) {}

    @Test
    void filterSelectsWhatTheOracleSelectsInEveryVersionOfTheSchema() throws IOException {
        int selected = 0;
        for (int version = 0; version < 100; version++) {
            String text = schema();
            ParsedSchema parsed = Schemas.parse(SchemaFormat.AVRO, text, List.of());
            Schema schema = new Schema.Parser().parse(text);
            for (int i = 0; i < 100; i++) {
                Payment payment = random.nextInt(10) == 0 ? null : payment();
                Condition condition = condition(2);
                Boolean holds = condition.holds.apply(payment == null ? new Payment(null, null, null, null) : payment);

                assertThat(new EncodedRecord(parsed, encode(schema, payment)).test(condition.text))
                        .as("seed %d: %s of %s in %s", SEED, condition.text, payment, text)
                        .isEqualTo(Boolean.TRUE.equals(holds) ? Verdict.SELECTED : Verdict.SKIPPED);
                selected += Boolean.TRUE.equals(holds) ? 1 : 0;
            }
        }
        assertThat(selected).isBetween(2_000, 8_000);
    }

    private String schema() {
        List<String> fields = new ArrayList<>(List.of(
                field("cents", "\"long\""),
                field("total", pick(AMOUNT_TYPES)),
                field("at", pick(TIME_TYPES)),
                field("region", "\"string\"")));
        if (random.nextBoolean()) {
            fields.add(field("added", "\"int\""));
        }
        Collections.shuffle(fields, random);
        String paid = "{\"type\":\"record\",\"name\":\"shop.Paid\",\"fields\":[" + String.join(",", fields) + "]}";
        return "{\"type\":\"record\",\"name\":\"Event\",\"fields\":[" + field("body", paid) + "]}";
    }

    /** A union whose second branch is the type. */
    private String field(String name, String type) {
        String added = NEW_BRANCHES.stream()
                .filter(any -> random.nextInt(3) == 0)
                .map(branch -> "," + branch.replace("%d", Integer.toString(names++)))
                .collect(Collectors.joining());
        return "{\"name\":\"" + name + "\",\"type\":[\"null\"," + type + added + "]}";
    }

    private Payment payment() {
        return new Payment(orNull(cents()), orNull(total()), orNull(instant()), orNull(region()));
    }

    private long cents() {
        return pick(List.of(0L, 1L << 53, Long.MIN_VALUE + 1)) + random.nextInt(-1, 2);
    }

    private BigDecimal total() {
        return BigDecimal.valueOf(random.nextInt(-2, 12), random.nextInt(-1, 3));
    }

    private Instant instant() {
        return NEW_YEAR.plus(
                random.nextInt(-2, 3), pick(List.of(ChronoUnit.MICROS, ChronoUnit.MILLIS, ChronoUnit.HOURS)));
    }

    private String region() {
        return pick(List.of("", "eu", "eu-west", "us", "ü"));
    }

    private String inSomeZone(Instant instant) {
        return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
                instant.atOffset(ZoneOffset.ofTotalSeconds(1_800 * random.nextInt(-3, 4))));
    }

    private Condition condition(int depth) {
        int kind = random.nextInt(depth == 0 ? 4 : 7);
        return switch (kind) {
            case 0 -> comparison("cents", Payment::cents, cents(), Object::toString);
            case 1 -> comparison("total", Payment::total, total(), Object::toString);
            case 2 -> comparison("at", Payment::at, instant(), literal -> "'" + inSomeZone(literal) + "'");
            case 3 -> comparison("region", Payment::region, region(), literal -> "'" + literal + "'");
            case 4 -> not(condition(depth - 1));
            case 5 -> and(condition(depth - 1), condition(depth - 1));
            default -> not(and(not(condition(depth - 1)), not(condition(depth - 1))));
        };
    }

    private <T extends Comparable<T>> Condition comparison(
            String name, Function<Payment, T> field, T literal, Function<T, String> format) {
        String operator = pick(List.of("<", "<=", "=", "<>", ">=", ">", "IS NULL"));
        if (operator.equals("IS NULL")) {
            return new Condition("$value.body." + name + " IS NULL", payment -> field.apply(payment) == null);
        }
        return new Condition("$value.body." + name + " " + operator + " " + format.apply(literal), payment -> {
            T value = field.apply(payment);
            int order = value == null ? 0 : value.compareTo(literal);
            return value == null ? null : operator.contains(order < 0 ? "<" : order > 0 ? ">" : "=");
        });
    }

    private static Condition not(Condition inner) {
        return new Condition("NOT (" + inner.text + ")", payment -> {
            Boolean holds = inner.holds.apply(payment);
            return holds == null ? null : !holds;
        });
    }

    private static Condition and(Condition left, Condition right) {
        return new Condition("(" + left.text + " AND " + right.text + ")", payment -> {
            Boolean first = left.holds.apply(payment);
            Boolean second = right.holds.apply(payment);
            if (Boolean.FALSE.equals(first) || Boolean.FALSE.equals(second)) {
                return false;
            }
            return (first == null || second == null) ? null : true;
        });
    }

    private ByteBuffer encode(Schema schema, Payment payment) throws IOException {
        var event = new GenericData.Record(schema);
        if (payment != null) {
            Schema paid = typeOf(schema, "body");
            var body = new GenericData.Record(paid);
            body.put("cents", payment.cents);
            body.put("region", payment.region);
            body.put("total", payment.total == null ? null : encode(typeOf(paid, "total"), payment.total));
            if (payment.at != null) {
                boolean isText = typeOf(paid, "at").getType() == Schema.Type.STRING;
                body.put("at", isText ? inSomeZone(payment.at) : ChronoUnit.MICROS.between(Instant.EPOCH, payment.at));
            }
            event.put("body", body);
        }
        var bytes = new ByteArrayOutputStream();
        new GenericDatumWriter<>(schema).write(event, EncoderFactory.get().directBinaryEncoder(bytes, null));
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static Object encode(Schema type, BigDecimal amount) {
        if (type.getType() == Schema.Type.BYTES) {
            return ByteBuffer.wrap(amount.setScale(2).unscaledValue().toByteArray());
        }
        var record = new GenericData.Record(type);
        record.put("scale", amount.scale());
        record.put("value", ByteBuffer.wrap(amount.unscaledValue().toByteArray()));
        return record;
    }

    private static Schema typeOf(Schema record, String field) {
        return record.getField(field).schema().getTypes().get(1);
    }

    private <T> T orNull(T value) {
        return random.nextInt(6) == 0 ? null : value;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
