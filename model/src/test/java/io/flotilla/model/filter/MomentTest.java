package io.flotilla.model.filter;

import static io.flotilla.model.filter.TestRecord.withHeaders;
import static io.flotilla.model.filter.TestRecord.withValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.filter.Condition.Truth;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2027-01-01T00:00:00.250Z                 | > | 2027-01-01T00:00:00Z
            2027-01-01T00:00:00.000000000001Z        | > | 2027-01-01T00:00:00Z
            2027-01-01T00:00:00.25Z                  | < | 2027-01-01T00:00:00,3Z
            2027-01-01T00:00:00.500000Z              | = | 2027-01-01t00:00:00.5z
            2027-01-01T00:00:00.000Z                 | = | 2027-01-01
            2027-01-01T01:00:00+01:00[Europe/Berlin] | = | 2027-01-01T00:00Z
            2027-01-01T00:30:00+0100                 | < | 2027-01-01T00:00:00Z
            2026-12-31 19:00:00-05                   | = | 2027-01-01 00:00:00 UTC
            2026-12-31T23:45:00-00:30                | > | 2027-01-01T00:00:00
            2027-01-01 01:00:00 +0100 CET            | = | 2027-01-01T00:00:00Z
            +10000-01-01T00:00:00Z                   | > | 9999-12-31
            -0001-12-31                              | < | 0000-01-01
            2027-01-01T00:00:01Z                     | > | 2027-01-01T00:00:00Z
            1969-12-31T23:59:59.9Z                   | < | 1970-01-01
            """)
    void instantsCompareByTimeInHeadersAndJson(String stored, String order, String literal) {
        for (String comparison : new String[] {"<", "=", ">"}) {
            String condition = " " + comparison + " '" + literal + "'";
            Truth expected = Truth.of(comparison.equals(order));
            assertThat(withHeaders("at", stored).test("at" + condition)).isEqualTo(expected);
            assertThat(withValue("{\"at\":\"" + stored + "\"}").test("$value.at" + condition))
                    .isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "2027", "2027-01", "2027-02-30", "2027-01-01T", "2027-01-01T25:00", "2027-01-01x", "1:00"})
    void otherTextIsNoMoment(String text) {
        assertThat(Moment.parse(Operands.utf8(text))).isNull();
    }
}
