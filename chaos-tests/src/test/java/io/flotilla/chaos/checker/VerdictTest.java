package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static io.flotilla.chaos.history.OpType.INFO;
import static io.flotilla.chaos.history.OpType.INVOKE;
import static io.flotilla.chaos.history.OpType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.Workload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The printed verdict never looks better than its history. */
class VerdictTest {
    private static final Mop.Fault PAUSE = new Mop.Fault("pause", List.of(1), "", true);
    private static final Mop.Fault POWER_LOSS = new Mop.Fault("power-loss", List.of(1, 2, 3), "", false);
    private static final int WRITER = 1;
    private static final int READER = 2;

    private final HistoryBuilder run = new HistoryBuilder().runs(WRITER, Workload.PRODUCER);
    private int written;

    /** Writes a record at the start of each second. */
    private HistoryBuilder writesFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            run.sent(WRITER, written, written).waits(1);
            written++;
        }
        return run;
    }

    private HistoryBuilder readsFrom(int process, int offset) {
        return run.polls(
                process,
                IntStream.range(offset, written)
                        .mapToObj(next -> at(next, next))
                        .toArray(long[][]::new));
    }

    private HistoryBuilder fails(int process, Act act, String message) {
        return run.add(process, INFO, act, new Mop.Failure(message));
    }

    private String output(AnomalyKind... legal) {
        StringWriter text = new StringWriter();
        HistoryChecker.check(run.ops(), Set.of(legal)).print(new PrintWriter(text));
        return text.toString();
    }

    @Test
    void errorsOfHastyProducersAreCounted() {
        run.runs(3, Workload.HASTY);
        fails(3, Act.ERROR, "t-0 timed out after 400 ms");
        fails(3, Act.ERROR, "t-1 timed out after 412 ms");
        fails(WRITER, Act.ERROR, "fenced");

        assertThat(output())
                .contains(
                        "errors      3: 2 of hasty, 1 of producer", "2 of hasty: t-0 timed out", "of producer: fenced")
                .containsPattern("verdict .*; 3 client errors");
    }

    @Test
    void errorsThatDifferOnlyInAnIdAreOneKind() {
        fails(WRITER, Act.ERROR, "no member 990fae9e-eed1-4d17-a022-ee74fcf55de2");
        fails(WRITER, Act.ERROR, "no member fa1b7c20-03aa-4b6e-91cd-0d2f6a5b8e11");

        assertThat(output()).contains("2 of producer: no member");
    }

    @Test
    void aGroupThatStallsMissesTheTargetWithoutFailingTheRun() {
        run.runs(READER, Workload.GROUP).isAssigned(READER).injects(PAUSE);
        writesFor(15);
        readsFrom(READER, 0).commits(READER, written, OK).removes(PAUSE);

        assertThat(output(AnomalyKind.VACUOUS))
                .contains("MISSED: writes stalled for up to 1.0 s, records waited up to 15.0 s for a reader")
                .containsPattern("group wait +15.0\\s")
                .containsPattern("verdict +HOLDS.*failover target MISSED");
    }

    @Test
    void aGroupThatReadsButCannotCommitMissesTheTarget() {
        run.runs(READER, Workload.GROUP).isAssigned(READER).injects(PAUSE);
        for (int i = 0; i < 15; i++) {
            writesFor(1);
            readsFrom(READER, i);
        }
        run.commits(READER, written, OK).removes(PAUSE);

        assertThat(output()).contains("MISSED", "waited up to 1.0 s", "no progress for up to 15.1 s");
    }

    @Test
    void aReaderThatFallsBehindMissesTheTargetThoughItMakesProgress() {
        run.runs(READER, Workload.CONSUMER).assigns(READER, 0).injects(PAUSE);
        for (int i = 0; i < 4; i++) {
            writesFor(4).polls(READER, at(i, i));
        }
        run.removes(PAUSE);

        assertThat(output()).contains("MISSED", "waited up to 13.0 s");
    }

    @Test
    void aReaderDoesNotWaitWhileNothingIsWritten() {
        run.runs(READER, Workload.CONSUMER).assigns(READER, 0).injects(PAUSE);
        run.sends(WRITER, 0).polls(READER, at(0, 0)).acked(WRITER, 0, 0).waits(8);
        run.sent(WRITER, 1, 1).polls(READER, at(1, 1)).removes(PAUSE);

        assertThat(output()).contains("met: writes stalled for up to 8.0 s, records waited up to 0.0 s");
    }

    @Test
    void aWorkingConsumerDoesNotHideTheWaitForAnother() {
        run.runs(READER, Workload.CONSUMER).assigns(READER, 0);
        run.runs(3, Workload.CONSUMER).assigns(3, 0).injects(PAUSE).add(3, INVOKE, Act.POLL);
        for (int i = 0; i < 6; i++) {
            writesFor(1);
            readsFrom(READER, i);
        }

        assertThat(output()).contains("waited up to 6.0 s");
    }

    @Test
    void aNewConsumerWaitsOnlyFromItsAssignment() {
        run.runs(READER, Workload.CONSUMER).assigns(READER, 0).injects(PAUSE);
        for (int i = 0; i < 6; i++) {
            writesFor(1);
            readsFrom(READER, i);
        }
        run.runs(3, Workload.CONSUMER).assigns(3, 1).waits(2);
        readsFrom(3, 1);

        assertThat(output()).contains("waited up to 2.0 s");
    }

    @Test
    void aRecordThatItsGroupNeverReadsWaitsUntilTheLoadEnds() {
        run.runs(READER, Workload.CONSUME).injects(PAUSE);
        writesFor(13).removes(PAUSE).waits(30);
        readsFrom(9, 0).finishes(9, written);

        assertThat(output()).contains("MISSED", "waited up to 13.0 s");
    }

    @Test
    void laterJobsDoNotHideTheWaitOfAnEarlierOne() {
        run.runs(READER, Workload.QUEUE).injects(PAUSE);
        writesFor(2).add(READER, OK, Act.RECEIVE, new Mop.Read(HistoryBuilder.KEY, 1, 1));
        run.waits(5).add(READER, OK, Act.RECEIVE, new Mop.Read(HistoryBuilder.KEY, 0, 0));

        assertThat(output()).contains("waited up to 7.0 s");
    }

    @Test
    void aStallBetweenFaultsMissesTheTarget() {
        run.injects(PAUSE);
        writesFor(1).removes(PAUSE);
        writesFor(1).waits(14);
        writesFor(1);

        assertThat(output()).contains("MISSED: writes stalled for up to 15.0 s");
    }

    @Test
    void stallsThatTheTargetDoesNotCoverAreStillShown() {
        run.waits(12);
        writesFor(1).injects(PAUSE);
        writesFor(2).removes(PAUSE).injects(POWER_LOSS).waits(20).removes(POWER_LOSS);
        writesFor(1);

        assertThat(output())
                .contains("met: writes stalled for up to 1.0 s", "a fault that allows an outage caused one of 21.0 s")
                .containsPattern("producer +21.0 +12.0\\s");
    }

    @Test
    void anAllowedLossIsNotReportedAsNothingLost() {
        run.sent(WRITER, 0, 0).sent(WRITER, 1, 1).polls(9, at(1, 1)).finishes(9, 2);

        assertThat(output(AnomalyKind.LOST_WRITE, AnomalyKind.VACUOUS))
                .containsPattern("verdict +HOLDS.*lost-write=1")
                .doesNotContain("nothing lost", "not vacuous");
    }

    @Test
    void onlyAnomaliesThatTheHistoryCanShowCountAsSearched() {
        run.runs(READER, Workload.GROUP);
        writesFor(1);

        assertThat(output())
                .containsPattern("searched .*duplicate.*group-ownership")
                .containsPattern("unsearched .*unseen.*replica-digest.*dirty-read.*lost-job.*client-error");
    }

    @Test
    void handledErrorsAreCountedButNeverForbidden() {
        run.add(-1, INFO, Act.EXPECT, new Mop.Expectation(3, 0, 0, 0).with(Mop.Rule.NO_CLIENT_ERRORS));
        fails(WRITER, Act.HANDLED_ERROR, "UNAVAILABLE");

        assertThat(output()).contains("errors      1: 1 of producer; 1 were handled");
        assertThat(run.anomalies()).isEmpty();
    }

    @Test
    void anOutageThatEndedTheFaultsFailsTheHistory() {
        fails(-1, Act.OUTAGE, "after 60 s, node 1 still leads");

        assertThat(run.anomalies()).containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(output()).contains("node 1 still leads", "errors      0");
    }

    @Test
    void buildsSettingsAndLoadComeFromTheHistory() {
        run.expects(0, 0, 0)
                .add(-3, INFO, Act.HOST_LOAD, new Mop.HostLoad(2, 50))
                .add(-1, INFO, Act.SETUP, new Mop.Setting("acks", "all"), new Mop.Setting("min.insync.replicas", "2"))
                .add(-3, INFO, Act.HOST_LOAD, new Mop.HostLoad(2, 950))
                .add(-1, INFO, Act.SETUP, new Mop.Setting("build", "1 (commit a)"), new Mop.Setting("build", "2"));

        assertThat(output())
                .contains("1 (commit a), then 2", "acks all, replication factor 3, min.insync.replicas 2")
                .contains("2 cores; load average 0.5 before the run, 5.0 on average and 9.5 at most")
                .doesNotContain("handled errors are unknown");
    }

    @Test
    void whatAnOldHistoryLacksIsUnknown() {
        writesFor(1).expects(0, 0, 0);

        assertThat(output())
                .contains("build       unknown", "acks unknown, replication factor 3", "host        unknown")
                .contains("handled errors are unknown");
    }
}
