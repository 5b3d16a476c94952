package io.flotilla.model.filter;

import static io.flotilla.model.filter.RecordFilterTest.onSmallStack;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilterParserTest {
    @ParameterizedTest
    @CsvSource(delimiterString = " # ", quoteCharacter = '`', textBlock = """
            ``                     # 1  # expected a header's name, $key or $value, but found the end
            type = paid            # 8  # but found paid; write a text in single quotes
            type = "paid"          # 8  # but found "paid"; write a text in single quotes
            type = ‘paid’          # 8  # but found ‘; write straight quotes: ' around a text, and " around a name
            “type” = 'paid'        # 1  # but found “; write straight quotes: ' around a text, and " around a name
            type == 'paid'         # 6  # but found ==; write =
            a = 1 && b = 2         # 7  # but found &&; write AND
            a = 1 || b = 2         # 7  # but found ||; write OR
            !(a = 1)               # 1  # but found !; write NOT
            a = 1;                 # 6  # expected AND, OR or the end, but found ; (a semicolon); remove it
            content-type = 'x'     # 8  # write a name with - in double quotes, as in "content-type"
            $value.user-id = 1     # 12 # write a name with - in double quotes, as in "content-type"
            größe = 1              # 3  # but found ö; quote what is not ASCII: ' around a text, and " around a name
            a ın (1)               # 3  # but found ı; quote what is not ASCII: ' around a text, and " around a name
            value.a = 1            # 6  # write a field as $value.NAME, and a header's name with . in double quotes
            $value.items[0] = 1    # 13 # write an array's element as in $value.items.0
            $value. = 1            # 9  # but found =; write an unusual name in double quotes
            $headers.a = 1         # 1  # but found $headers; write a header's name without $
            5 < x                  # 1  # but found 5; start with the name, in double quotes if it is unusual
            in = 1                 # 1  # but found in; start with the name, in double quotes if it is unusual
            WHERE a = 1            # 1  # write the condition without WHERE
            WHERE "a" = 1          # 1  # write the condition without WHERE
            WHERE (a = 1)          # 1  # write the condition without WHERE
            lower(a) = 'x'         # 6  # a filter has no functions
            urgent                 # 7  # expected a comparison, IN, BETWEEN, LIKE or IS, but found the end
            a IS TRUE              # 6  # expected NULL, but found TRUE; compare other values with = or <>
            a = NULL               # 5  # nothing equals NULL; write IS NULL or IS NOT NULL
            a NOT = 1              # 7  # expected IN, BETWEEN or LIKE, but found =
            a IN ['x']             # 6  # expected (, but found [
            a IN ('x' 'y')         # 11 # expected a comma or ), but found 'y'
            (a = 1 b = 2)          # 8  # expected AND, OR or ), but found b
            day > 2027-01-04       # 7  # but found 2027-01-04; write a text in single quotes
            a = 1e10000            # 5  # 4 digits in its exponent, but found 1e10000; write a text in single quotes
            a = 'x                 # 5  # the quote is not closed; add a '
            a LIKE 'x!' ESCAPE '!' # 8  # the pattern ends with its escape character; write that twice
            a LIKE 'x' ESCAPE ''   # 19 # expected one character in single quotes, but found ''
            a = '😀' b             # 9  # but found b
            a\u00A0= 1             # 2  # but found U+00A0
            a\u200B = 1            # 2  # but found U+200B
            """)
    void namesThePositionAndTheRemedy(String filter, int position, String end) {
        assertThat(RecordFilter.validate(filter).orElseThrow())
                .startsWith("invalid filter at position " + position + ": ")
                .endsWith(end);
    }

    @Test
    void acceptsAnyLayout() {
        assertThat(RecordFilter.validate("\n\t(a>=-1e+3)or\"b\"in('x',.5)AND\r\nNOT $value . c_1!=+2 "))
                .isEmpty();
    }

    @Test
    void grammarOfFeatureLevel17HasNoKeyFields() {
        assertThat(RecordFilter.validate("$key.id = 1", false)).get().asString().contains("only $value has fields");
        assertThat(RecordFilter.validate("$key = 1 AND $value.id = 1", false)).isEmpty();
    }

    @Test
    void limitsTheLengthInBytes() {
        String longest = "a = '" + "é".repeat(509) + "'";
        assertThat(RecordFilter.parse(longest)).hasToString(longest);
        assertThat(RecordFilter.validate(longest + " "))
                .contains("the filter has 1025 bytes, and the limit is 1024; shorten it");
    }

    @Test
    void limitsNestingSoThatASmallStackSuffices() throws Exception {
        String error = "invalid filter at position 65: parentheses are nested more than 64 deep; remove some";
        assertThat(onSmallStack(() -> RecordFilter.validate("(".repeat(1_024)))).contains(error);
        assertThat(onSmallStack(() -> RecordFilter.validate(nested(500)))).contains(error);
        assertThat(onSmallStack(() -> RecordFilter.validate(nested(64) + " OR " + nested(64))))
                .isEmpty();
        assertThat(onSmallStack(
                        () -> RecordFilter.parse("NOT ".repeat(254) + "a = 1").test(TestRecord.withHeaders("a", "1"))))
                .isEqualTo(Verdict.SELECTED);
    }

    private static String nested(int depth) {
        return "(".repeat(depth) + "a = 1" + ")".repeat(depth);
    }
}
