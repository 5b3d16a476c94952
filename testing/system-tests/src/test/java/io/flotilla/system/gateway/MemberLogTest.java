package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("unit")
class MemberLogTest {
    @Test
    void uncommittedRecordsMayBeRedelivered() {
        var log = new MemberLog(List.of("a received 1 k=1", "a acked 1", "a received 2 k=2", "b received 1 k=1 k=2"));
        assertThat(log.violations()).isEmpty();
        assertThat(log.values()).containsOnly(1, 2);
        assertThat(log.repeats()).isEqualTo(Map.of("a", 2));
        assertThat(log.repeatsAfterAck()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "a received 1 k=1;a committed 1;b received 1 k=1, confirmed and repeated",
        "a received 1 k=1;b received 1 k=1;a committed 1, confirmed and repeated",
        "a received 1 k=2;b received 1 k=1, key k is out of order",
        "a received 1 k=1 k=2;b received 1 k=2 k=1, key k on b is out of order"
    })
    void violationsAreReported(String events, String violation) {
        assertThat(new MemberLog(List.of(events.split(";", -1))).violations())
                .singleElement()
                .asString()
                .contains(violation);
    }
}
