package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.KEY;
import static io.flotilla.chaos.history.Mop.AckType.ACCEPT;
import static io.flotilla.chaos.history.Mop.AckType.REJECT;
import static io.flotilla.chaos.history.Mop.AckType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Plants each anomaly of a work queue. A job's value is its offset, so jobs 0 and 1 share a key, and job 2 has another.
 */
class QueueAnomaliesTest {
    private static final int PRODUCER = 0;
    private static final int WORKER = 1;
    private static final int OTHER = 2;

    private final HistoryBuilder history = new HistoryBuilder();

    @Test
    void jobsThatAreAcceptedOrDeadLetteredHaveNoAnomaly() {
        start(Workload.ORDERED_QUEUE, 3);
        receive(WORKER, 1, 0, 2);
        acknowledge(WORKER, ACCEPT, 2);
        acknowledge(WORKER, RELEASE, 0);
        receive(OTHER, 1, 0);
        acknowledge(OTHER, REJECT, 0);
        receive(WORKER, 1, 1);
        acknowledge(WORKER, ACCEPT, 1);
        drain(0);
        assertThat(history.anomalies()).isEmpty();
    }

    @Test
    void jobThatWasNeverDeliveredIsLost() {
        start(Workload.QUEUE, 1);
        drain();
        assertThat(history.anomalies()).containsExactly(AnomalyKind.LOST_JOB);
    }

    @Test
    void rejectedJobWithoutADeadLetterIsLost() {
        start(Workload.QUEUE, 1);
        receive(WORKER, 1, 0);
        acknowledge(WORKER, REJECT, 0);
        drain();
        assertThat(history.anomalies()).containsExactly(AnomalyKind.LOST_JOB);
    }

    @Test
    void jobWhoseAcceptanceWasRefusedIsLostUnlessItComesAgain() {
        start(Workload.QUEUE, 1);
        receive(WORKER, 1, 0);
        history.add(WORKER, OpType.INVOKE, Act.ACKNOWLEDGE, ack(ACCEPT, 0)).add(WORKER, OpType.OK, Act.ACKNOWLEDGE);
        drain();
        assertThat(history.anomalies()).containsExactly(AnomalyKind.LOST_JOB);
    }

    @Test
    void newLeaderMustNotDeliverAnAcceptedJob() {
        start(Workload.QUEUE, 1);
        receive(WORKER, 1, 0);
        acknowledge(WORKER, ACCEPT, 0);
        receive(OTHER, 2, 0);
        assertThat(history.anomalies()).containsExactly(AnomalyKind.ACCEPTED_REDELIVERY);
    }

    @Test
    void requestThatBeganBeforeTheConfirmationMayGetTheJob() {
        start(Workload.QUEUE, 1);
        history.add(OTHER, OpType.INVOKE, Act.RECEIVE);
        receive(WORKER, 1, 0);
        acknowledge(WORKER, ACCEPT, 0);
        history.add(OTHER, OpType.OK, Act.RECEIVE, new Mop.Read(KEY, 0, 0), new Mop.StateEpoch(KEY, 1));
        assertThat(history.anomalies()).isEmpty();
    }

    @Test
    void queueConsumerMayHavePrefetchedAnAcceptedJobUnlessItStartedLater() {
        start(Workload.QUEUE_CONSUMER, 1);
        receive(WORKER, 1, 0);
        acknowledge(WORKER, ACCEPT, 0);
        receive(OTHER, 1, 0);
        assertThat(history.anomalies()).isEmpty();

        history.runs(OTHER + 1, Workload.QUEUE_CONSUMER);
        receive(OTHER + 1, 1, 0);
        assertThat(history.anomalies()).containsExactly(AnomalyKind.ACCEPTED_REDELIVERY);
    }

    @ParameterizedTest
    @CsvSource({"QUEUE, 5, true", "QUEUE, 6, false", "ORDERED_QUEUE, 0, false"})
    void deposedLeaderMayRepeatAnUnorderedJobForSixSeconds(Workload workload, int seconds, boolean legal) {
        start(workload, 1);
        receive(WORKER, 2, 0);
        acknowledge(WORKER, ACCEPT, 0);
        history.waits(seconds);
        receive(OTHER, 1, 0);
        assertThat(history.anomalies()).isEqualTo(legal ? Set.of() : Set.of(AnomalyKind.ACCEPTED_REDELIVERY));
    }

    @ParameterizedTest
    @CsvSource({"QUEUE, true", "ORDERED_QUEUE, false"})
    void twoJobsOfAKeyMayBeLockedAtOnceOnlyWithoutOrder(Workload workload, boolean legal) {
        start(workload, 2);
        receive(WORKER, 1, 0, 1);
        acknowledge(WORKER, ACCEPT, 0);
        acknowledge(WORKER, ACCEPT, 1);
        drain();
        assertThat(history.anomalies()).isEqualTo(legal ? Set.of() : Set.of(AnomalyKind.KEY_ORDER));
    }

    @Test
    void poisonJobMustNotComeAgainAfterTheNextJobOfItsKey() {
        start(Workload.ORDERED_QUEUE, 2);
        receive(WORKER, 1, 0);
        acknowledge(WORKER, RELEASE, 0);
        receive(WORKER, 1, 1);
        acknowledge(WORKER, ACCEPT, 1);
        receive(WORKER, 1, 0);
        drain(0);
        assertThat(history.anomalies()).containsExactly(AnomalyKind.KEY_ORDER);
    }

    @Test
    void deliveryOfAJobThatWasNeverWrittenIsAPhantom() {
        start(Workload.QUEUE, 1);
        receive(WORKER, 1, 0, 7);
        assertThat(history.anomalies()).containsExactly(AnomalyKind.PHANTOM);
    }

    @Test
    void deadLetterWithAnotherJobsValueIsInconsistent() {
        start(Workload.QUEUE, 2);
        history.add(WORKER, OpType.OK, Act.DEAD_LETTERS, new Mop.Read(KEY, 0, 1));
        assertThat(history.anomalies()).contains(AnomalyKind.INCONSISTENT_OFFSETS);
    }

    @Test
    void queueThatStaysBusyIsUndrained() {
        start(Workload.QUEUE, 1);
        history.add(WORKER, OpType.FAIL, Act.DRAIN);
        assertThat(history.anomalies()).containsExactly(AnomalyKind.UNDRAINED_QUEUE);
    }

    @Test
    void runIsVacuousUntilEachOutcomeHasOccurred() {
        start(Workload.QUEUE, 4);
        drain();
        String tooFew = "4 jobs were written; at least 100000 required";
        assertThat(vacuity())
                .containsExactly(
                        tooFew,
                        "no job of the queue workload was accepted after a release",
                        "no job of the queue workload was accepted after its worker died",
                        "no job of the queue workload was rejected and dead-lettered",
                        "no job of the queue workload was released until it was dead-lettered");

        receive(OTHER, 1, 1);
        history.add(OTHER, OpType.INFO, Act.ABANDON);
        acknowledge(WORKER, RELEASE, 0);
        acknowledge(WORKER, ACCEPT, 0);
        acknowledge(WORKER, ACCEPT, 1);
        acknowledge(WORKER, REJECT, 2);
        acknowledge(WORKER, RELEASE, 3);
        drain(2, 3);
        assertThat(vacuity()).containsExactly(tooFew);
    }

    @Test
    void runIsVacuousIfAFaultInterruptsNoRequestOrTheQueueIsNotDrained() {
        var hit = new Mop.Fault("kill", List.of(1), "", true);
        var missed = new Mop.Fault("kill", List.of(2), "", true);
        start(Workload.QUEUE, 1);
        history.add(OTHER, OpType.INVOKE, Act.RECEIVE)
                .injects(hit)
                .add(OTHER, OpType.INFO, Act.RECEIVE)
                .removes(hit);
        history.injects(missed).removes(missed);
        assertThat(vacuity())
                .contains(
                        "the queue workload did not wait for its queue to drain",
                        "the kill of node 2 interrupted no request of the queue workload")
                .noneMatch(text -> text.contains("node 1"));
    }

    private void start(Workload workload, int jobs) {
        history.runs(WORKER, workload).runs(OTHER, workload);
        LongStream.range(0, jobs).forEach(job -> history.sent(PRODUCER, job, job));
    }

    private void receive(int worker, long stateEpoch, long... jobs) {
        history.add(worker, OpType.INVOKE, Act.RECEIVE);
        history.add(
                worker,
                OpType.OK,
                Act.RECEIVE,
                Stream.concat(reads(jobs), Stream.of(new Mop.StateEpoch(KEY, stateEpoch)))
                        .toArray(Mop[]::new));
    }

    private void acknowledge(int worker, Mop.AckType type, long job) {
        history.add(worker, OpType.INVOKE, Act.ACKNOWLEDGE, ack(type, job));
        history.add(worker, OpType.OK, Act.ACKNOWLEDGE, ack(type, job));
    }

    private void drain(long... deadLetters) {
        history.add(WORKER, OpType.OK, Act.DEAD_LETTERS, reads(deadLetters).toArray(Mop[]::new));
        history.add(WORKER, OpType.OK, Act.DRAIN);
    }

    private static Mop ack(Mop.AckType type, long job) {
        return new Mop.Ack(KEY, type, List.of(job));
    }

    private static Stream<Mop> reads(long... jobs) {
        return LongStream.of(jobs).mapToObj(job -> new Mop.Read(KEY, job, job));
    }

    private List<String> vacuity() {
        Findings findings = new Findings();
        QueueRules.check(new IndexedHistory(history.ops()), findings);
        return findings.examples().stream()
                .filter(anomaly -> anomaly.kind() == AnomalyKind.VACUOUS)
                .map(Anomaly::text)
                .toList();
    }
}
