package io.flotilla.model.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a filter compares what a decoder finds in a value that names a schema. */
class SchemaValueTest {
    private static final String SCHEMA_ID = "\0\0\0\0\7";

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            number   | 12.50                  | = '12.5'           | TRUE
            number   | 10                     | > '9'              | TRUE
            number   | NaN                    | = 'NaN'            | TRUE
            number   | NaN                    | <> '1'             | TRUE
            number   | NaN                    | > 1                | UNKNOWN
            float    | 0.1                    | = 0.1              | TRUE
            float    | 0.1                    | > 0.1              | FALSE
            float    | 1.0E11                 | = 1e11             | TRUE
            float    | 1.0E11                 | = 99999997952      | TRUE
            float    | -1.0E11                | = -99999997952     | TRUE
            float    | 1.0E11                 | > 99999997951      | TRUE
            float    | 1.0E11                 | < 100000000001     | TRUE
            float    | Infinity               | > 1e9999           | TRUE
            string   | 10                     | > '9'              | FALSE
            string   | abc                    | > 1                | UNKNOWN
            string   | 2027-01-31T01:00+01:00 | = '2027-01-31'     | TRUE
            string   | 2027-                  | < '2028-01-01'     | TRUE
            string   | 2027                   | < '2028-01-01'     | unreadable
            string   | 202x-01                | < '2028-01-01'     | unreadable
            string   | ``                     | < '2028-01-01'     | TRUE
            binary   | abc                    | = 'YWJj'           | TRUE
            date     | 2027-01-31             | = 20849            | TRUE
            date     | 2027-01-31             | = '20849'          | TRUE
            date     | 2027-01-31             | > '20850'          | FALSE
            date     | 2027-01-31             | > '2027'           | TRUE
            date     | 2027-01-31             | < '2028'           | TRUE
            date     | 2027-01-31             | > '20270101'       | unreadable
            date     | 2027-01-31             | = '2027-01-31T00:00Z' | TRUE
            time     | 2027-01-01T00:00:00Z   | > '2027-01'        | TRUE
            time     | 2027-01-01T00:00:00Z   | = '2027-01'        | FALSE
            time     | 2027-01-01T00:00:00Z   | < '2027-01-01T01'  | TRUE
            time     | 2027-01-01T00:00:00Z   | > '12:00'          | unreadable
            time     | 2027-01-01T00:00:00Z   | > '20849'          | unreadable
            time     | 2027-01-01T00:00:00Z   | > 20849            | unreadable
            time     | 2027-01-01T00:00:00Z   | = 'soon'           | FALSE
            time     | 12:00:00.000           | = '12:00'          | TRUE
            time     | 12:00:00               | > '2027'           | unreadable
            time     | infinity               | = 'infinity'       | TRUE
            time     | infinity               | > '2027-01-01'     | unreadable
            duration | 100s                   | > '90s'            | TRUE
            duration | 1.500s                 | = '1.5s'           | TRUE
            duration | 100s                   | > '2m'             | unreadable
            duration | 100s                   | = ''               | FALSE
            duration | 100s                   | > 90               | unreadable
            record   | ``                     | > 1                | UNKNOWN
            record   | ``                     | = ''               | UNKNOWN
            """)
    void fieldComparesAsItsType(String type, String text, String comparison, String expected) {
        assertThat(withField(valueOf(type, text)).result("$value.x " + comparison))
                .isEqualTo(expected);
    }

    private static FieldValue valueOf(String type, String text) {
        return switch (type) {
            case "number" -> FieldValue.number(text);
            case "float" -> FieldValue.real(text, Float.parseFloat(text));
            case "string" -> FieldValue.string(text);
            case "binary" -> FieldValue.binary(Operands.utf8(text));
            case "date" -> FieldValue.time(text, 20_849);
            case "time" -> FieldValue.time(Operands.utf8(text));
            case "duration" -> FieldValue.duration(Operands.utf8(text));
            default -> FieldValue.CONTAINER;
        };
    }

    @Test
    void fieldOfMoreThan3MiBIsUnreadable() {
        assertThat(withField(FieldValue.binary(ByteBuffer.allocate(3 << 20))).result("$value.x = ''"))
                .isEqualTo("FALSE");
        assertThat(withField(FieldValue.binary(ByteBuffer.allocate((3 << 20) + 1)))
                        .result("$value.x = ''"))
                .isEqualTo("unreadable");
    }

    @Test
    void wholeValueIsWhatItDecodesToUnlessThatIsAContainer() {
        assertThat(withRoot(FieldValue.string("eu")).result("$value = 'eu'")).isEqualTo("TRUE");
        assertThat(withRoot(null).result("$value <> 'eu'")).isEqualTo("UNKNOWN");
        assertThat(withRoot(FieldValue.CONTAINER).result("$value LIKE '_____stored'"))
                .isEqualTo("TRUE");
        assertThat(withRoot(FieldValue.CONTAINER).result("$value = 1")).isEqualTo("UNKNOWN");
    }

    /** What follows the id in the header are Protobuf's message indexes. */
    @ParameterizedTest
    @CsvSource({"'', 4194305, TRUE", "ab, 2, TRUE", "ab, 4194304, TRUE", "ab, 4194305, unreadable"})
    void schemaIdMayBeInAHeader(String indexes, int valueBytes, String expected) {
        String value = "v".repeat(valueBytes);
        var record = new Encoded(value, SCHEMA_ID + indexes, (payload, fields) -> {
            boolean whole = StandardCharsets.UTF_8.decode(payload).toString().equals(indexes + value);
            fields.set(fields.root().child("x"), FieldValue.string(Boolean.toString(whole)));
        });

        assertThat(record.result("$value.x = TRUE")).isEqualTo(expected);
    }

    private static Encoded withField(FieldValue value) {
        return new Encoded(
                SCHEMA_ID, null, (_, fields) -> fields.set(fields.root().child("x"), value));
    }

    private static Encoded withRoot(FieldValue value) {
        return new Encoded(SCHEMA_ID + "stored", null, (_, fields) -> fields.set(fields.root(), value));
    }

    private record Encoded(String stored, String schemaHeader, BiConsumer<ByteBuffer, Fields> decoder)
            implements FilterInput {
        @Override
        public ByteBuffer key() {
            return null;
        }

        @Override
        public ByteBuffer value() {
            return Operands.utf8(stored);
        }

        @Override
        public void forEachHeader(HeaderVisitor visitor) {
            if (schemaHeader != null) {
                visitor.visit(Operands.utf8(SchemaKey.VALUE_HEADER), Operands.utf8(schemaHeader));
            }
        }

        @Override
        public void decode(SchemaKey schema, ByteBuffer payload, Fields fields) {
            assertThat(schema).isEqualTo(SchemaKey.of(7));
            decoder.accept(payload, fields);
        }

        String result(String filter) {
            Verdict verdict = RecordFilter.parse(filter).test(this);
            if (!verdict.isSkipped()) {
                return verdict.isSelected() ? "TRUE" : "unreadable";
            }
            return RecordFilter.parse("NOT " + filter).test(this).isSelected() ? "FALSE" : "UNKNOWN";
        }
    }
}
