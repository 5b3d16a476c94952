package io.flotilla.model.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaUsageTest {
    private final QuotaUsage<String> usage = QuotaUsage.singleThreaded(1_200);

    @Test
    void aSoleOwnerGetsExactlyTheLimit() {
        assertThat(fill("a")).isEqualTo(1_200);
    }

    @Test
    void eachFurtherOwnerLeavesAThirdOfTheReserve() {
        fill("a");

        assertThat(fill("b")).isEqualTo(200);
        assertThat(fill("c")).isEqualTo(66);
        IntStream.range(0, 100).forEach(owner -> fill("o" + owner));
        assertThat(usage.total()).isLessThanOrEqualTo(1_500);
    }

    @Test
    void anOwnerThatAFailoverPutsOverTheLimitLeavesTheReserve() {
        usage.add("a", 3_000);
        assertThat(fill("a")).isEqualTo(3_000);
        assertThat(fill("b")).isEqualTo(200);

        usage.add("a", -3_000);
        assertThat(fill("b")).isEqualTo(1_200);
    }

    private long fill(String owner) {
        while (usage.admits(owner, 1)) {
            usage.add(owner, 1);
        }
        return usage.of(owner);
    }
}
