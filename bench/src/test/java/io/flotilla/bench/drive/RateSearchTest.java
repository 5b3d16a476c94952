package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RateSearchTest {
    @ParameterizedTest
    @ValueSource(ints = {130, 999, 1_000, 1_999, 47_000})
    void findsTheCapacityFromAboveOrBelow(int capacity) throws Exception {
        assertThat(RateSearch.highest(1_000, rate -> rate <= capacity)).isBetween(capacity * 10 / 11, capacity);
    }

    @Test
    void aLimitThatIsNeverMetGivesZero() throws Exception {
        assertThat(RateSearch.highest(1_000, rate -> false)).isZero();
    }

    @Test
    void oneStallDoesNotCapTheResult() throws Exception {
        AtomicLong trials = new AtomicLong();

        assertThat(RateSearch.highest(1_000, rate -> trials.incrementAndGet() != 2 && rate <= 8_000))
                .isEqualTo(8_000);
    }
}
