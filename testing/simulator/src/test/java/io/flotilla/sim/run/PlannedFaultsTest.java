package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mutant chooses its seeds by their faults, without running them. */
@Tag("slow")
class PlannedFaultsTest {
    @Test
    void plainSeedsInjectOnlyTheirPlannedFaultsAndHaveDifferentTraces() {
        List<Outcome> outcomes = LongStream.of(1, 2, 3)
                .mapToObj(seed -> Simulation.outcome(seed, null))
                .toList();

        for (Outcome outcome : outcomes) {
            assertThat(outcome.faults().keySet()).isNotEmpty().isSubsetOf(PlannedFaults.of(outcome.seed()));
        }
        assertThat(outcomes).extracting(outcome -> outcome.extent().traceHash()).doesNotHaveDuplicates();
    }
}
