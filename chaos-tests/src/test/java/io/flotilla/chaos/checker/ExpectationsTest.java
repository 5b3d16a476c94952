package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static io.flotilla.chaos.history.OpType.INFO;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.Workload;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each expectation of a scenario, met and missed. */
class ExpectationsTest {
    private static HistoryBuilder expecting(Mop.Rule... rules) {
        return new HistoryBuilder().add(-1, INFO, Act.EXPECT, new Mop.Expectation(3, 0, 0, 0, 1, 1, 0, Set.of(rules)));
    }

    private static HistoryBuilder fails(HistoryBuilder run, Workload workload) {
        return run.runs(1, workload).add(1, INFO, Act.ERROR, new Mop.Failure("timed out"));
    }

    private static HistoryBuilder losesValue0(HistoryBuilder run) {
        return run.sent(1, 0, 0).sent(1, 1, 0).polls(2, at(0, 1)).finishes(2, 1).equalDigests(0, 1);
    }

    private static String findings(HistoryBuilder run) {
        return run.verdict().examples().toString();
    }

    @Test
    void tooManyLeaderChangesAreFlapping() {
        assertThat(expecting().leads("t-0", 1).leads("t-0", 2).anomalies()).isEmpty();
        assertThat(expecting().leads("t-0", 1).leads("t-0", 2).leads("t-0", 1).anomalies())
                .containsOnly(AnomalyKind.FLAPPING);
        assertThat(expecting().leads("controller", 1).leads("controller", 2).anomalies())
                .containsOnly(AnomalyKind.FLAPPING);
    }

    @Test
    void anyElectionFailsARunWithoutFaults() {
        assertThat(expecting(Mop.Rule.NO_ELECTIONS).leads("t-0", 1).anomalies()).isEmpty();
        assertThat(expecting(Mop.Rule.NO_ELECTIONS)
                        .leads("t-0", 1)
                        .leads("t-0", 2)
                        .anomalies())
                .containsOnly(AnomalyKind.FLAPPING);
    }

    @Test
    void clientErrorsFailOnlyScenariosThatForbidThem() {
        assertThat(fails(expecting(Mop.Rule.NO_CLIENT_ERRORS), Workload.GROUP).anomalies())
                .containsOnly(AnomalyKind.CLIENT_ERROR);
        assertThat(fails(expecting(Mop.Rule.NO_CLIENT_ERRORS), Workload.HASTY).anomalies())
                .isEmpty();
        assertThat(fails(expecting(), Workload.GROUP).anomalies()).isEmpty();
    }

    @Test
    void tooFewFaultsAreReported() {
        assertThat(findings(expecting())).contains("faults were injected: 0");
        assertThat(findings(expecting().kills(1))).doesNotContain("faults were injected");
    }

    @Test
    void unknownOutcomesAreRequiredUnlessDeclaredOptional() {
        assertThat(findings(expecting())).contains("unknown outcome");
        assertThat(findings(expecting(Mop.Rule.UNKNOWN_OUTCOMES_OPTIONAL))).doesNotContain("unknown outcome");
    }

    @Test
    void scenarioThatExpectsALossPassesOnlyIfARecordIsLost() {
        assertThat(losesValue0(expecting()).anomalies()).contains(AnomalyKind.UNSEEN);
        HistoryBuilder lossy = losesValue0(expecting(Mop.Rule.LOSS_EXPECTED));
        assertThat(HistoryChecker.check(lossy.ops(), Set.of(AnomalyKind.VACUOUS))
                        .summary())
                .isEqualTo(
                        "HOLDS only because these are allowed: {vacuous=3}: 1 records lost, as the scenario expects");
        assertThat(findings(lossy)).doesNotContain("no record was lost");
        assertThat(findings(expecting(Mop.Rule.LOSS_EXPECTED))).contains("no record was lost");
    }

    @Test
    void anExpectedLossDoesNotExcuseADuplicateInTheFinalLog() {
        assertThat(expecting(Mop.Rule.LOSS_EXPECTED)
                        .sent(1, 0, 0)
                        .polls(2, at(0, 0), at(1, 0))
                        .finishes(2, 2)
                        .anomalies())
                .containsOnly(AnomalyKind.DUPLICATE);
        assertThat(expecting(Mop.Rule.LOSS_EXPECTED)
                        .sends(1, 0)
                        .polls(3, at(1, 0))
                        .acked(1, 0, 0)
                        .polls(2, at(0, 0))
                        .finishes(2, 1)
                        .anomalies())
                .isEmpty();
    }
}
