package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import org.junit.jupiter.api.Test;

/** A run is vacuous without the expected faults, load during them, a final read and a replica comparison. */
class VacuityTest {
    private static final int ENOUGH = 100;

    /** A history that ends before the final read. It is valid so far if enough sends succeed during its fault. */
    private static HistoryBuilder run(int sendsDuringFault) {
        HistoryBuilder run = killsLeader(new HistoryBuilder().expects(1, 1, 0));
        return sends(run, sendsDuringFault)
                .sends(2, 1_000)
                .unknownOutcome(2, 1_000)
                .heals(1);
    }

    private static HistoryBuilder killsLeader(HistoryBuilder run) {
        return run.leads(HistoryBuilder.KEY, 1).kills(1).leads(HistoryBuilder.KEY, 2);
    }

    private static HistoryBuilder sends(HistoryBuilder run, int records) {
        for (int i = 0; i < records; i++) {
            run.sent(1, i, i);
        }
        return run;
    }

    private static HistoryBuilder readAll(HistoryBuilder run, int records) {
        return polls(run, 3, records).finishes(3, records);
    }

    private static HistoryBuilder polls(HistoryBuilder run, int process, int records) {
        long[][] all = new long[records][];
        for (int i = 0; i < records; i++) {
            all[i] = at(i, i);
        }
        return run.polls(process, all);
    }

    @Test
    void runThatMeetsAllRequirementsPasses() {
        Verdict verdict = readAll(run(ENOUGH), ENOUGH).equalDigests(0, ENOUGH).verdict();
        assertThat(verdict.examples()).isEmpty();
        assertThat(verdict.holds()).isTrue();
        assertThat(verdict.statistics().kills()).isEqualTo(1);
        assertThat(verdict.statistics().acked()).isEqualTo(ENOUGH);
    }

    @Test
    void tooFewSendsDuringFaultsAreVacuous() {
        assertVacuous(readAll(run(ENOUGH - 1), ENOUGH - 1).equalDigests(0, ENOUGH), "99 sends succeeded");
    }

    @Test
    void sendsAfterHealingDoNotCount() {
        HistoryBuilder run = run(ENOUGH - 1).sent(1, ENOUGH - 1, ENOUGH - 1);
        assertVacuous(readAll(run, ENOUGH).equalDigests(0, ENOUGH), "99 sends succeeded");
    }

    @Test
    void runWithoutAFinalReadIsVacuous() {
        assertVacuous(polls(run(ENOUGH), 3, ENOUGH).equalDigests(0, ENOUGH), "no final read");
    }

    @Test
    void finalReadThatBeganBeforeHealingIsVacuous() {
        HistoryBuilder run = sends(killsLeader(new HistoryBuilder().expects(1, 1, 0)), ENOUGH)
                .sends(2, 1_000)
                .unknownOutcome(2, 1_000);
        polls(run, 3, ENOUGH).heals(1).finishes(3, ENOUGH).equalDigests(0, ENOUGH);
        assertVacuous(run, "the final reader (process 3) began in op");
    }

    @Test
    void finalReadThatOmitsAPartitionIsVacuous() {
        HistoryBuilder run = polls(run(ENOUGH), 3, ENOUGH);
        run.add(3, OpType.OK, Act.FINAL, new Mop.Position("t-1", 0)).equalDigests(0, ENOUGH);
        assertVacuous(run, "the final reader did not report reading t-0");
    }

    @Test
    void runWithoutDigestsIsVacuous() {
        assertVacuous(readAll(run(ENOUGH), ENOUGH), "no replica comparison");
    }

    @Test
    void runWithoutExpectationsIsVacuous() {
        HistoryBuilder run =
                sends(killsLeader(new HistoryBuilder()), ENOUGH).sends(2, 1_000).unknownOutcome(2, 1_000);
        assertVacuous(readAll(run.heals(1), ENOUGH).equalDigests(0, ENOUGH), "the history declares no expectations");
    }

    @Test
    void controllerChangeDoesNotCountAsAPartitionLeaderChange() {
        HistoryBuilder run = new HistoryBuilder()
                .expects(1, 1, 0)
                .leads(HistoryBuilder.KEY, 1)
                .leads("controller", 1)
                .kills(1);
        sends(run, ENOUGH).sends(2, 1_000).unknownOutcome(2, 1_000);
        run.leads(HistoryBuilder.KEY, 1).leads("controller", 2).heals(1);
        assertVacuous(
                readAll(run, ENOUGH).equalDigests(0, ENOUGH),
                "changes of a partition's leader: 0; at least 1 required");
    }

    @Test
    void partitionLeaderChangeDoesNotCountAsAControllerChange() {
        HistoryBuilder run = new HistoryBuilder().expects(1, 0, 1).leads("controller", 3);
        sends(killsLeader(run), ENOUGH).sends(2, 1_000).unknownOutcome(2, 1_000).heals(1);
        assertVacuous(
                readAll(run, ENOUGH).equalDigests(0, ENOUGH),
                "changes of the active controller: 0; at least 1 required");
    }

    @Test
    void tooFewKillsAreVacuous() {
        HistoryBuilder run = sends(killsLeader(new HistoryBuilder().expects(2, 1, 0)), ENOUGH)
                .sends(2, 1_000)
                .unknownOutcome(2, 1_000)
                .heals(1);
        assertVacuous(readAll(run, ENOUGH).equalDigests(0, ENOUGH), "nodes were killed: 1; at least 2 required");
    }

    @Test
    void runWithoutUnknownOutcomesIsVacuous() {
        HistoryBuilder run = sends(killsLeader(new HistoryBuilder().expects(1, 1, 0)), ENOUGH)
                .heals(1);
        assertVacuous(readAll(run, ENOUGH).equalDigests(0, ENOUGH), "no record had an unknown outcome during a fault");
    }

    @Test
    void unknownOutcomesOutsideFaultsDoNotCount() {
        HistoryBuilder run =
                new HistoryBuilder().expects(1, 1, 0).sends(2, 1_000).unknownOutcome(2, 1_000);
        sends(killsLeader(run), ENOUGH).heals(1).sends(4, 1_001).unknownOutcome(4, 1_001);
        assertVacuous(readAll(run, ENOUGH).equalDigests(0, ENOUGH), "no record had an unknown outcome during a fault");
    }

    @Test
    void infoSendWhoseRecordsWereAllRejectedIsNotAnUnknownOutcome() {
        HistoryBuilder run = sends(killsLeader(new HistoryBuilder().expects(1, 1, 0)), ENOUGH)
                .sends(2, 1_000);
        run.add(2, OpType.INFO, Act.SEND, Mop.Send.notApplied(HistoryBuilder.KEY, 1_000))
                .heals(1);
        assertVacuous(readAll(run, ENOUGH).equalDigests(0, ENOUGH), "no record had an unknown outcome during a fault");
    }

    private static void assertVacuous(HistoryBuilder run, String why) {
        Verdict verdict = run.verdict();
        assertThat(verdict.counts()).containsOnlyKeys(AnomalyKind.VACUOUS);
        assertThat(verdict.examples())
                .singleElement()
                .extracting(Anomaly::text)
                .asString()
                .startsWith(why);
    }
}
