package io.flotilla.model.filter;

import static io.flotilla.model.filter.TestRecord.withHeaders;
import static io.flotilla.model.filter.TestRecord.withValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A filter skips a record only if it can tell that it does not select it. */
class UnreadableRecordTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            $value.x = 1                          | unreadable
            NOT $value.x = 1                      | unreadable
            $value.x IS NULL                      | unreadable
            $value.x IS NOT NULL                  | unreadable
            $value.x = 1 OR a = 1                 | selected
            $value.x = 1 OR a = 2                 | unreadable
            $value.x = 1 AND a = 1                | unreadable
            $value.x = 1 AND a = 2                | skipped
            $value.x = 1 AND none = 1             | skipped
            NOT ($value.x = 1 AND none = 1)       | unreadable
            NOT ($value.x = 1 AND a = 2)          | selected
            NOT (NOT $value.x = 1 OR a = 1)       | skipped
            $value IS NULL                        | skipped
            $value LIKE '{%'                      | selected
            """)
    void recordIsUnreadableOnlyIfTheResultDependsOnWhatCannotBeRead(String filter, String expected) {
        assertThat(name(TestRecord.of(null, "{\"x\":", "a", "1").verdict(filter)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "order 17\r\n", "\033[1mgröße\033[0m", "[INFO] up", "17", "\"x\"", "<x>1</x>"})
    void textHasNoFields(String value) {
        assertThat(withValue(value).verdict("$value.x IS NULL")).isEqualTo(Verdict.SELECTED);
    }

    /** gzip, MessagePack, Protobuf and UTF-16. */
    @ParameterizedTest
    @ValueSource(strings = {"1f8b0800", "81a17831", "0a026575", "fffe7b002200"})
    void binaryValueWithoutASchemaIsUnreadable(String hex) {
        assertThat(binary(hex).verdict("$value.x = 1").problem())
                .isEqualTo("$value.x cannot be read: the value is binary, and names no schema");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            $value = 'eu'      | unreadable
            $value LIKE 'eu%'  | unreadable
            $value LIKE '%eu%' | selected
            $value LIKE '%us%' | skipped
            $value IS NOT NULL | selected
            """)
    void valueWithAnUnknownSchemaCanStillBeSearched(String filter, String expected) {
        assertThat(name(binary("0000000009046575").verdict(filter))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            "1,250.00"                 | > 100          | unreadable
            "Bfc="                     | BETWEEN 1 AND 9 | unreadable
            {"scale":2,"value":"Bfc="} | > 100          | unreadable
            1e10000                    | = 1            | unreadable
            "abc"                      | = 1            | skipped
            ""                         | > 1            | skipped
            true                       | > 0            | skipped
            NaN                        | > 0            | skipped
            null                       | > 0            | skipped
            1798761600000              | = '2027-01-01' | unreadable
            "01/05/2027"               | > '2027-01-01' | unreadable
            {"$date":1798761600000}    | > '2027-01-01' | unreadable
            "2027-01-01 12:00:00 CET"  | > '2027-01-01T00:00Z' | unreadable
            "pending"                  | = '2027-01-01' | skipped
            "2027-01-05-beta"          | > '2027-01-01' | selected
            """)
    void amountOrTimeInAnotherNotationIsUnreadable(String json, String comparison, String expected) {
        assertThat(name(withValue("{\"x\":" + json + "}").verdict("$value.x " + comparison)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            00000005         | n = 5            | unreadable
            00000005         | n <> 0           | unreadable
            00000005         | n IN (5)         | unreadable
            00000005         | n > 1            | unreadable
            fffffffe         | n = -2           | unreadable
            fffffffffffffffe | n = -2           | unreadable
            01               | n = TRUE         | unreadable
            000001a2ce8bd400 | n = '2027-01-01' | unreadable
            00000005         | n IS NOT NULL    | selected
            00000005         | n <> 'five'      | selected
            66c3bc6e66       | n = 5            | skipped
            """)
    void binaryHeaderMayHoldAnyNumberTimeOrBoolean(String hex, String filter, String expected) {
        var header = new RecordHeader("n", ByteBuffer.wrap(HexFormat.of().parseHex(hex)));

        assertThat(name(new TestRecord(null, null, List.of(header)).verdict(filter)))
                .isEqualTo(expected);
    }

    @Test
    void keyHasItsOwnFieldsEvenInATombstone() {
        assertThat(TestRecord.of("{\"id\":17}", null).verdict("$key.id = 17")).isEqualTo(Verdict.SELECTED);
        assertThat(TestRecord.of("{\"id\":17}", "{\"id\":3}").verdict("$key.id = 17 AND $value.id = 3"))
                .isEqualTo(Verdict.SELECTED);
        assertThat(TestRecord.of("c-17", "{\"id\":17}").verdict("$key.id = 17")).isEqualTo(Verdict.SKIPPED);
        assertThat(TestRecord.of("\u0002\u0003", null).verdict("$key.id = 17").problem())
                .isEqualTo("$key.id cannot be read: the key is binary, and names no schema");
    }

    @Test
    void problemNamesTheHeaderAndIsShort() {
        assertThat(withHeaders("priority", "high").verdict("priority > 5").problem())
                .isEqualTo("header priority is not a decimal number");
        assertThat(withValue("{").verdict("$value." + "x".repeat(900) + " = 1").problem())
                .hasSize(Verdict.PROBLEM_CHARS_MAX);
    }

    private static TestRecord binary(String hex) {
        return new TestRecord(null, ByteBuffer.wrap(HexFormat.of().parseHex(hex)), List.of());
    }

    private static String name(Verdict verdict) {
        return verdict.isSelected() ? "selected" : verdict.isSkipped() ? "skipped" : "unreadable";
    }
}
