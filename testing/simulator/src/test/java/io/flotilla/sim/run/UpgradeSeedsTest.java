package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.upgrade.UpgradePlan;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The seeds that scripts/test.sh runs include upgrades. */
class UpgradeSeedsTest {
    @ParameterizedTest
    @ValueSource(longs = {0, 1_000_000, 2_000_000, 3_000_000, 5_000_000, 6_000_000})
    void everyShareHasAnUpgradeAndEveryReleasedLevelOccurs(long family) {
        Set<Integer> levels = new TreeSet<>();
        for (long first = family + 1; first <= family + 240; first += 20) {
            assertThat(LongStream.range(first, first + 5)).anyMatch(UpgradePlan::isUpgraded);
            LongStream.range(first, first + 5).forEach(seed -> levels.add(UpgradePlan.initialLevel(seed)));
        }
        assertThat(levels).containsAll(UpgradePlan.RELEASED_LEVELS).contains(FeatureRange.CURRENT.max());
    }

    @Test
    @Tag("system")
    void anUpgradeEnablesTheKeyValueStore() {
        Outcome outcome = Simulation.outcome(Family.KV.seed(22), null);

        assertThat(outcome.failure()).isEmpty();
        assertThat(outcome.counts()).containsKeys("upgrade: from level 7", "upgrade: calls refused below level 12");
        assertThat(outcome.counts().get(SimulatedKv.TRANSACTIONS)).isPositive();
    }

    @Test
    void transactionsStartAtEveryReleasedLevel() {
        assertThat(LongStream.rangeClosed(1, 240)
                        .filter(seed -> Workload.of(seed).transactional())
                        .mapToObj(UpgradePlan::initialLevel))
                .containsAll(UpgradePlan.RELEASED_LEVELS);
    }
}
