package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static io.flotilla.chaos.history.OpType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Each kind of unavailability, and a similar history that passes. */
class AvailabilityTest {
    private static final Mop.Fault PAUSE = new Mop.Fault("pause", List.of(1), "", true);
    private static final Mop.Fault POWER_LOSS = new Mop.Fault("power-loss", List.of(1, 2, 3), "", false);

    private static HistoryBuilder producing() {
        return new HistoryBuilder().runs(1, Workload.PRODUCER).sent(1, 0, 0);
    }

    private static HistoryBuilder paused() {
        return producing().injects(PAUSE);
    }

    /** Injects a pause, during which process 1 has a write acknowledged after 6 s and another after 12 s. */
    private static HistoryBuilder failedOver(HistoryBuilder run) {
        return run.injects(PAUSE).waits(6).sent(1, 1, 1).waits(6).sent(1, 2, 2);
    }

    private static String output(HistoryBuilder run) {
        StringWriter text = new StringWriter();
        run.verdict().print(new PrintWriter(text));
        return text.toString();
    }

    @Test
    void writesThatResumeOnlyAfterTheFaultAreAnOutage() {
        assertThat(paused().waits(15).removes(PAUSE).sent(1, 1, 1).anomalies()).containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(paused().waits(15).sent(1, 1, 1).removes(PAUSE).anomalies()).isEmpty();
    }

    @Test
    void outputReportsWhetherTheFailoverTargetWasMet() {
        assertThat(output(paused().waits(15).sent(1, 1, 1).removes(PAUSE)))
                .contains("producer 15.0 s", "MISSED: writes stalled for up to 15.0 s");
        assertThat(output(failedOver(producing()).removes(PAUSE))).contains("met: writes stalled for up to 6.0 s");
    }

    @Test
    void outputComparesPlainWritesWithTheSlowestTransactionalClientAcrossItsProcesses() {
        HistoryBuilder run = producing()
                .runs(2, Workload.TRANSFER)
                .runs(3, Workload.TRANSFER)
                .injects(PAUSE)
                .add(2, OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-0", 9))
                .waits(4)
                .sent(1, 1, 1)
                .sent(3, 2, 2)
                .add(2, OpType.INFO, Act.SEND, Mop.Send.unknown("t-0", 9))
                .runs(4, Workload.TRANSFER)
                .waits(3)
                .sent(4, 3, 3)
                .removes(PAUSE);

        assertThat(output(run)).containsPattern("resumed .*: producer 4.0 s, transfer 7.0 s");
    }

    @Test
    void aWriteJustAfterTheInjectionDoesNotHideALaterStall() {
        assertThat(paused().sent(1, 1, 1).waits(15).removes(PAUSE).anomalies()).containsOnly(AnomalyKind.UNAVAILABLE);
    }

    @Test
    void shortAndUnsurvivableFaultsAreNotChecked() {
        assertThat(paused().waits(9).removes(PAUSE).anomalies()).isEmpty();
        assertThat(producing().injects(POWER_LOSS).waits(15).removes(POWER_LOSS).anomalies())
                .isEmpty();
        assertThat(paused().injects(POWER_LOSS)
                        .waits(15)
                        .removes(POWER_LOSS)
                        .removes(PAUSE)
                        .anomalies())
                .isEmpty();
    }

    @Test
    void aWorkingPartitionDoesNotHideAStalledOne() {
        HistoryBuilder run =
                producing().runs(2, Workload.PRODUCER).add(2, OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-1", 0));
        assertThat(output(failedOver(run).removes(PAUSE)))
                .contains("unavailable: t-1 (producer)")
                .doesNotContain("unavailable: t-0");
    }

    @Test
    void aWorkingClientDoesNotHideAStuckOne() {
        Supplier<HistoryBuilder> run =
                () -> failedOver(producing().runs(2, Workload.PRODUCER).sends(2, 9));
        assertThat(run.get().removes(PAUSE).acked(2, 9, 3).anomalies()).containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(run.get().acked(2, 9, 3).removes(PAUSE).anomalies()).isEmpty();
    }

    @Test
    void anEmptyPollIsNoProgress() {
        Supplier<HistoryBuilder> run =
                () -> failedOver(producing().runs(2, Workload.CONSUMER).assigns(2, 0));
        assertThat(run.get().polls(2).removes(PAUSE).anomalies()).containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(run.get().polls(2, at(0, 0)).removes(PAUSE).anomalies()).isEmpty();
    }

    @Test
    void groupGetsAnExtraSessionTimeoutToCommitANewOffset() {
        Supplier<HistoryBuilder> run = () -> failedOver(producing()
                        .runs(2, Workload.GROUP)
                        .isAssigned(2)
                        .polls(2, at(0, 0))
                        .commits(2, 1, OK))
                .polls(2, at(1, 1));
        assertThat(run.get().removes(PAUSE).anomalies()).isEmpty();
        assertThat(run.get().waits(9).commits(2, 1, OK).removes(PAUSE).anomalies())
                .containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(run.get().waits(9).commits(2, 2, OK).removes(PAUSE).anomalies())
                .isEmpty();
    }

    @Test
    void everyWorkloadMustResumeAfterTheLastFault() {
        assertThat(paused().removes(PAUSE).polls(3, at(0, 0)).finishes(3, 1).anomalies())
                .containsOnly(AnomalyKind.UNAVAILABLE);
        assertThat(paused().removes(PAUSE)
                        .sent(1, 1, 1)
                        .polls(3, at(0, 0), at(1, 1))
                        .finishes(3, 2)
                        .anomalies())
                .isEmpty();
    }

    @Test
    void killDuringAnotherFaultIsNotCountedSeparately() {
        assertThat(FaultWindow.of(paused().kills(1).removes(PAUSE).kills(2).ops()))
                .extracting(FaultWindow::label)
                .containsExactly("pause of node 1", "kill of node 2");
    }
}
