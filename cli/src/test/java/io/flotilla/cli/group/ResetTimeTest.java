package io.flotilla.cli.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ResetTimeTest {
    @ParameterizedTest
    @CsvSource({
        "2026-11-30T12:00:00.001, 2026-11-30T12:00:00.001Z",
        "2026-11-30T12:00, 2026-11-30T12:00:00Z",
        "2026-11-30T12:00:00.000Z, 2026-11-30T12:00:00Z",
        "2026-11-30T12:00:00.000+05, 2026-11-30T07:00:00Z",
        "2026-11-30T12:00:00.000+05:30, 2026-11-30T06:30:00Z",
        "2026-11-30T12:00:00.000+0530, 2026-11-30T06:30:00Z",
        "2026-11-30T12:00:00.000-0800, 2026-11-30T20:00:00Z"
    })
    void zoneOffsetHasAnyFormThatKafkaAccepts(String text, Instant expected) throws Exception {
        assertThat(OffsetReset.instant(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-02-30T12:00:00.000", "2026-11-30", "2026-11-30T12:00+053", "2026-11-30T12:00+1900"})
    void invalidTimeIsRejected(String text) {
        assertThatThrownBy(() -> OffsetReset.instant(text)).hasMessageContaining("'" + text + "' is not a valid");
    }
}
