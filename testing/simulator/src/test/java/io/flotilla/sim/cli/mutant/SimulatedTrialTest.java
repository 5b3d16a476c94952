package io.flotilla.sim.cli.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.check.Violation;
import io.flotilla.sim.cli.mutant.MutantTrial.Verdict;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SimulatedTrialTest {
    private static final Mutant MUTANT =
            Mutant.parse("test", List.of("bug: b", "rule: r", "predicate: NoAckedLost", "@ a/B.java", "-one"));

    private final Violation loss = new Violation("NoAckedLost", "offset 7 is gone");

    @Test
    void exceptionsAndLoggedErrorsAreNoCatch() {
        var trial = trial(
                seed -> true,
                new NullPointerException(),
                new NoSuchMethodError(),
                new AssertionError(),
                new Violation("NoErrors", "Partition logged: failed"));

        trial.run(Long.MAX_VALUE, () -> true);

        assertThat(trial.result().verdict()).isEqualTo(Verdict.ESCAPED);
        assertThat(trial.result().detail()).contains("seed 3 failed, but not by an invariant", "Partition logged");
    }

    @Test
    void searchContinuesPastAnExceptionUntilAnInvariantIsViolated() {
        var trial = trial(seed -> true, new NullPointerException(), loss);

        trial.run(1, () -> true);
        assertThat(trial.result().verdict()).isEqualTo(Verdict.UNDECIDED);

        trial.run(1, () -> true);
        assertThat(trial.result().verdict()).isEqualTo(Verdict.CAUGHT);
        assertThat(trial.result().detail()).startsWith("NoAckedLost on seed 1");
    }

    @Test
    void seedThatAlsoFailsWithoutTheMutantIsNoCatch() {
        var trial = trial(seed -> false, loss);

        trial.run(Long.MAX_VALUE, () -> true);

        assertThat(trial.result().verdict()).isEqualTo(Verdict.ESCAPED);
    }

    private static SimulatedTrial trial(LongPredicate passesUnchanged, Throwable... failuresBySeed) {
        return new SimulatedTrial(
                MUTANT,
                LongStream.range(0, failuresBySeed.length).iterator(),
                seed -> MutatedSeed.describe(failuresBySeed[(int) seed]),
                passesUnchanged);
    }
}
