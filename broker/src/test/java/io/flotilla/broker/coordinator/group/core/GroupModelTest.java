package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeded random joins, leaves, topic changes and failovers, and checks {@link ModelChecks} after each. */
@Tag("system")
class GroupModelTest {
    private static final int SEEDS = Integer.getInteger("group.model.seeds", 40);
    private static final int STEPS = 1_000;
    /** Long enough for every session and every rebalance to time out. */
    private static final int CONVERGENCE_ROUNDS_MAX = 120;

    @Test
    void invariantsHoldAndGroupsConvergeUnderRandomFaults() {
        int accepted = 0;
        int rejected = 0;
        int settled = 0;
        for (long seed = Integer.getInteger("group.model.from", 1); seed <= SEEDS; seed++) {
            ModelCluster cluster = new ModelCluster(seed);
            try {
                for (int step = 0; step < STEPS; step++) {
                    cluster.randomStep();
                }
                int rounds = cluster.runWithoutFaults(CONVERGENCE_ROUNDS_MAX);
                assertThat(rounds).as("rounds until the groups converge").isLessThan(CONVERGENCE_ROUNDS_MAX);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            accepted += cluster.checks.commitsAccepted;
            rejected += cluster.checks.commitsRejected;
            settled += cluster.checks.settledGroups;
        }
        assertThat(accepted).as("commits accepted").isGreaterThan(SEEDS * 10);
        assertThat(rejected).as("commits rejected").isGreaterThan(SEEDS * 5);
        assertThat(settled).as("checks that saw a stable group").isGreaterThan(SEEDS * 20);
    }
}
