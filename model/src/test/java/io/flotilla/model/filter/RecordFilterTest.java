package io.flotilla.model.filter;

import static io.flotilla.model.filter.TestRecord.withHeaders;
import static io.flotilla.model.filter.TestRecord.withValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.filter.Condition.Truth;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordReader.HeaderVisitor;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFilterTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            none = 1                   | UNKNOWN
            none <> 1                  | UNKNOWN
            NOT none = 1               | UNKNOWN
            none NOT IN (1, 2)         | UNKNOWN
            none NOT LIKE 'x'          | UNKNOWN
            none IS NULL               | TRUE
            none = 1 OR a = 1          | TRUE
            none = 1 OR a = 2          | UNKNOWN
            none = 1 AND a = 1         | UNKNOWN
            none = 1 AND a = 2         | FALSE
            a = 1 OR a = 2 AND a = 3   | TRUE
            (a = 1 OR a = 2) AND a = 3 | FALSE
            not a = 2 and a = 2        | FALSE
            a IN (TRUE, '1')           | TRUE
            a IN (TRUE, 2)             | UNKNOWN
            a BETWEEN 2 AND TRUE       | FALSE
            A = 1                      | UNKNOWN
            """)
    void followsThreeValuedLogic(String filter, Truth expected) {
        assertThat(withHeaders("a", "1").test(filter)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            9007199254740993     | a = 9007199254740992     | FALSE
            18446744073709551615 | a > 18446744073709551614 | TRUE
            1.50E+3              | a = 1500                 | TRUE
            1e-9999              | a > 0                    | TRUE
            1e10000              | a > 0                    | UNKNOWN
            -0.0                 | a = 0                    | TRUE
            +007.                | a = .7e1                 | TRUE
            -2                   | a BETWEEN -10 AND -2     | TRUE
            10                   | a > 9                    | TRUE
            10                   | a > '9'                  | FALSE
            1.0                  | a = '1'                  | FALSE
            ` 1`                 | a = 1                    | UNKNOWN
            ``                   | a = 0                    | UNKNOWN
            .                    | a = 0                    | UNKNOWN
            1e                   | a = 1                    | UNKNOWN
            0x10                 | a = 16                   | UNKNOWN
            NaN                  | a <> 1                   | UNKNOWN
            ١                    | a = 1                    | UNKNOWN
            True                 | a = TRUE                 | TRUE
            FALSE                | a < true                 | TRUE
            1                    | a = TRUE                 | UNKNOWN
            none                 | a = TRUE                 | UNKNOWN
            it's                 | a = 'it''s'              | TRUE
            Paid                 | a = 'paid'               | FALSE
            é                    | a > 'z'                  | TRUE
            😀                   | a > 'ｚ'                 | TRUE
            ab                   | a > 'a'                  | TRUE
            """)
    void literalDecidesHowTheOperandIsRead(String header, String filter, Truth expected) {
        assertThat(withHeaders("a", header).test(filter)).isEqualTo(expected);
    }

    @Test
    void numbersCompareAsBigDecimalsDo() {
        var random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            String left = number(random);
            String right = number(random);
            int order = new BigDecimal(left).compareTo(new BigDecimal(right));
            String filter = "a " + (order < 0 ? "<" : order > 0 ? ">" : "=") + right;
            assertThat(withHeaders("a", left).test(filter))
                    .as("%s, %s", left, filter)
                    .isEqualTo(Truth.TRUE);
        }
    }

    private static String number(Random random) {
        return List.of("", "-", "+").get(random.nextInt(3))
                + "0".repeat(random.nextInt(2))
                + Integer.toString(random.nextInt(9), 3)
                + (random.nextBoolean()
                        ? ""
                        : "." + Integer.toString(random.nextInt(4, 16), 2).substring(2))
                + (random.nextBoolean() ? "" : "e" + random.nextInt(-2, 3));
    }

    @Test
    void textOfMoreThan400CharactersIsNoNumber() {
        assertThat(withHeaders("a", "9".repeat(400)).test("a > 1")).isEqualTo(Truth.TRUE);
        assertThat(withHeaders("a", "9".repeat(401)).test("a > 1")).isEqualTo(Truth.UNKNOWN);
    }

    @Test
    void lastHeaderOfANameCountsEvenIfItsValueIsNull() {
        assertThat(withHeaders("a", "1", "b", "3", "a", "2").test("a = 2")).isEqualTo(Truth.TRUE);
        assertThat(withHeaders("a", "1", "a", null).test("a IS NULL")).isEqualTo(Truth.TRUE);
        assertThat(withHeaders("a", null, "a", "").test("a = ''")).isEqualTo(Truth.TRUE);
    }

    @Test
    void quotedNamesAreHeaders() {
        var record = TestRecord.of("k", null, "$key", "1", "in", "2", "a\"b.ü", "3", "", "4");
        assertThat(record.test("\"$key\" = 1 AND \"in\" = 2 AND \"a\"\"b.ü\" = 3 AND \"\" = 4 AND $KEY = 'k'"))
                .isEqualTo(Truth.TRUE);
    }

    @Test
    void emptyIsNotNull() {
        assertThat(TestRecord.of("", "").test("$key IS NULL OR $value IS NULL")).isEqualTo(Truth.FALSE);
        assertThat(TestRecord.of("", "").test("$key = '' AND $value = ''")).isEqualTo(Truth.TRUE);
        assertThat(TestRecord.of(null, null).test("$key IS NULL AND $value IS NULL"))
                .isEqualTo(Truth.TRUE);
        assertThat(TestRecord.of(null, null).test("$key = '' OR $value.a = ''")).isEqualTo(Truth.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``    | '%'                | TRUE
            ``    | '_'                | FALSE
            EU-1  | 'eu-%'             | FALSE
            é€😀  | '___'              | TRUE
            é€😀  | '____%'            | FALSE
            😀x   | '%__x'             | FALSE
            aab   | '%ab'              | TRUE
            abx   | '%ab'              | FALSE
            5%    | '5!%' ESCAPE '!'   | TRUE
            50    | '5!%' ESCAPE '!'   | FALSE
            _!    | '!_!!' ESCAPE '!'  | TRUE
            %     | '%%' ESCAPE '%'    | TRUE
            _     | '😀_' ESCAPE '😀'  | TRUE
            a\\b  | 'a\\_'             | TRUE
            """)
    void likeMatchesCharacters(String text, String pattern, Truth expected) {
        assertThat(withValue(text).test("$value LIKE " + pattern)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {62, 63, 64, 65, 127, 128, 129, 900})
    void likeCarriesItsStateAcrossWords(int symbols) {
        String filter = "$value LIKE '" + "_".repeat(symbols) + "%x'";
        assertThat(withValue("é".repeat(symbols) + "x").test(filter)).isEqualTo(Truth.TRUE);
        assertThat(withValue("é".repeat(symbols + 70) + "x").test(filter)).isEqualTo(Truth.TRUE);
        assertThat(withValue("é".repeat(symbols - 1) + "x").test(filter)).isEqualTo(Truth.FALSE);
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void likeDoesNotBacktrack() {
        var record = withValue("a".repeat(200_000));
        assertThat(record.test("$value LIKE '" + "%a".repeat(490) + "b'")).isEqualTo(Truth.FALSE);
        assertThat(record.test("$value LIKE '" + "%_".repeat(490) + "b'")).isEqualTo(Truth.FALSE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"a":{"b":"x"},"b":"y"}              | $value.a.b = 'x' AND $value.b = 'y'
            {"a.b":1,"in":2,"0":3}               | $value."a.b" = 1 AND $value.in = 2 AND $value."0" = 3
            {"a":"12","b":1.50}                  | $value.a = 12 AND $value.b = 1.5 AND $value.b = '1.50'
            {"a":1e+2,"b":1E-2,"c":1e2}          | $value.a = 100 AND $value.b = 0.01 AND $value.c = 100
            {"AZ":"\\u0000","az":1}              | $value.AZ LIKE '_' AND $value.az = 1
            {"a":9007199254740993}               | $value.a > 9007199254740992
            {"a":true,"b":"False"}               | $value.a = TRUE AND $value.b = FALSE
            {"a":null,"b":""}                    | $value.a IS NULL AND $value.b = ''
            {"a":{},"b":[]}                      | $value.a IS NOT NULL AND $value.b IS NOT NULL
            {"a":[{"b":1}],"c":{"a":{"b":1}}}    | $value.a.b IS NULL AND $value.a.0.b = 1
            {"a":[[1,2],[3,[4]],5]}              | $value.a.1.1.0 = 4 AND $value.a.2 = 5 AND $value.a.3 IS NULL
            {"a":[1,2],"a":[3],"b":{"0":4}}      | $value.a.0 = 3 AND $value.a.1 IS NULL AND $value.b.0 = 4
            {"Records":[{"s3":{"key":"up/1"}}]}  | $value.Records.0.s3.key LIKE 'up/%'
            {"d.type":"a","d":{"type":"b"}}      | $value."d.type" = 'a' AND $value.d.type = 'b'
            {"\\u0061":"\\"\\\\\\/\\u00E9"}      | $value.a = '"\\/é'
            {"a":"\\ud83d\\ude00"}               | $value.a = '😀'
            {"a":"\\ud83d","b":"\\ude00\\u0041"} | $value.a = '\uFFFD' AND $value.b = '\uFFFDA'
            {"\\ud83d":1,"a":2}                  | $value.a = 2
            {"a":1,"a":2,"b":1,"b":null}         | $value.a = 2 AND $value.b IS NULL
            {"a":{"b":{"c":1}},"a":{"d":2}}      | $value.a.b.c IS NULL AND $value.a.d = 2
            {"a":NaN,"b":1}                      | $value.a IS NOT NULL AND $value.b = 1
            {"a":Infinity,"b":-Infinity}         | $value.a > 1e9999 AND $value.b < -1e9999
            {"a":{"b":1},"a":3}                  | $value.a.b IS NULL AND $value.a = 3
            """)
    void readsFields(String json, String filter) {
        assertThat(withValue(json).test(filter)).isEqualTo(Truth.TRUE);
    }

    @Test
    void skipsAByteOrderMarkAndWhiteSpace() {
        assertThat(withValue("\uFEFF {\r\n\t\"a\" : \"\\b\\f\\n\\r\\t\" }\n").test("$value.a = '\b\f\n\r\t'"))
                .isEqualTo(Truth.TRUE);
    }

    @Test
    void objectsAndArraysCompareAsUnknown() {
        assertThat(withValue("{\"a\":{},\"b\":[]}").test("$value.a = '' OR $value.b LIKE '%'"))
                .isEqualTo(Truth.UNKNOWN);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "1",
                "1,}",
                "1}x",
                "1}{}",
                "01}",
                "1.}",
                "-}",
                "+1}",
                "1e}",
                "tru}",
                "[1,]}",
                "[1}}",
                "'x'}",
                "\"x}",
                "\"\n\"}",
                "\"\\x\"}",
                "\"\\u12\"}",
                "\"\\u12",
                "\"\\",
                "\"x\n}",
                "\"\\}",
                "\"\\u12zz\"}",
                "nan}"
            })
    void malformedJsonIsUnreadable(String end) {
        assertThat(withValue("{\"a\":{\"b\":1},\"c\":" + end)
                        .verdict("$value.a.b = 1")
                        .problem())
                .isEqualTo("$value.a.b cannot be read: the JSON is malformed");
    }

    @Test
    void jsonThatIsTooDeepIsUnreadable() throws Exception {
        assertThat(onSmallStack(() -> nested(JsonFields.DEPTH_MAX).test("$value.a = 1")))
                .isEqualTo(Truth.TRUE);
        for (int depth : List.of(JsonFields.DEPTH_MAX + 1, 100_000)) {
            assertThat(onSmallStack(() -> nested(depth).verdict("$value.a = 1")).problem())
                    .contains("nested more than 1000 levels");
        }
    }

    @Test
    void longestPathNeedsNoLargeStack() throws Exception {
        String filter = "$value" + ".b".repeat(500) + " = 1";
        String json = "{\"b\":".repeat(500) + "1" + "}".repeat(500);
        assertThat(onSmallStack(() -> withValue(json).test(filter))).isEqualTo(Truth.TRUE);
        assertThat(onSmallStack(() -> withValue(json + "x").test(filter))).isEqualTo(Truth.UNKNOWN);
    }

    private static TestRecord nested(int depth) {
        return withValue("{\"a\":1,\"b\":" + "{\"b\":".repeat(depth - 1) + "1" + "}".repeat(depth));
    }

    static <T> T onSmallStack(Callable<T> action) throws Exception {
        var task = new FutureTask<>(action);
        new Thread(null, task, "small-stack", 256 << 10).start();
        return task.get();
    }

    @Test
    void readsAnyBufferBetweenItsPositionAndLimitAndLeavesThem() {
        List<UnaryOperator<ByteBuffer>> kinds = List.of(
                heap -> heap,
                ByteBuffer::asReadOnlyBuffer,
                heap -> ByteBuffer.allocateDirect(heap.remaining()).put(heap));
        for (UnaryOperator<ByteBuffer> kind : kinds) {
            var record = new TestRecord(
                    view(kind, "true"),
                    view(kind, "{\"a\":\"\\u0078\",\"b\":2}"),
                    List.of(new RecordHeader("n", view(kind, "12"))));
            assertThat(record.test("$key = TRUE AND $key < 'truf' AND $key LIKE 't__e' AND n = 12 AND n = '12'"
                            + " AND $value.a = 'x' AND $value.b = 2"))
                    .isEqualTo(Truth.TRUE);
            assertThat(List.of(
                            record.key(),
                            record.value(),
                            record.headers().get(0).value()))
                    .allMatch(buffer -> buffer.position() == 3 && buffer.limit() == buffer.capacity() - 1);
        }
    }

    private static ByteBuffer view(UnaryOperator<ByteBuffer> kind, String text) {
        return kind.apply(Operands.utf8("999" + text + "9")).position(3).limit(3 + text.length());
    }

    @Test
    void readsEachPartOnceAndOnlyIfNeeded() {
        assertThat(partsRead("a = 1 OR b = 1 OR $value.a = 2 OR $value.b = 2")).containsExactly("headers", "value");
        assertThat(partsRead("$key IS NULL OR $value.a = 1")).containsExactly("key");
        assertThat(RecordFilter.parse("a = 'x'").mayDecode()).isFalse();
        assertThat(RecordFilter.parse("$value.a = 'x'").mayDecode()).isTrue();
    }

    private static List<String> partsRead(String filter) {
        List<String> parts = new ArrayList<>();
        RecordFilter.parse(filter).test(new FilterInput() {
            @Override
            public ByteBuffer key() {
                return read("key");
            }

            @Override
            public ByteBuffer value() {
                return read("value");
            }

            @Override
            public void forEachHeader(HeaderVisitor visitor) {
                read("headers");
            }

            private ByteBuffer read(String part) {
                parts.add(part);
                return null;
            }
        });
        return parts;
    }
}
