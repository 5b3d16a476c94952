package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds with remote storage; {@code scripts/dev/simulate.sh --remote} runs many. */
@Tag("system")
class RemoteSeedsTest {
    @Test
    void tieringAndCheckpointsKeepTheirInvariants() {
        List<Outcome> outcomes = LongStream.of(5, 27)
                .map(Family.REMOTE::seed)
                .mapToObj(seed -> Simulation.outcome(seed, null))
                .toList();

        assertThat(outcomes)
                .allSatisfy(outcome -> assertThat(outcome.failure())
                        .as("seed %d", outcome.seed())
                        .isEmpty());
        assertThat(outcomes).anyMatch(Outcome::isNonVacuous);
        assertThat(outcomes.stream().flatMap(outcome -> outcome.counts().keySet().stream()))
                .contains(
                        "remote: trims by retention",
                        "remote: objects deleted",
                        "remote: time lookups checked",
                        "remote: transactions open at a checkpoint");
    }
}
