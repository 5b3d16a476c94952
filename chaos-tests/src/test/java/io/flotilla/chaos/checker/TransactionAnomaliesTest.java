package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.AnomalyKind.ABORTED_READ;
import static io.flotilla.chaos.checker.AnomalyKind.DIRTY_READ;
import static io.flotilla.chaos.checker.AnomalyKind.DUPLICATE;
import static io.flotilla.chaos.checker.AnomalyKind.HANGING_TRANSACTION;
import static io.flotilla.chaos.checker.AnomalyKind.LOST_WRITE;
import static io.flotilla.chaos.checker.AnomalyKind.POLL_SKIP;
import static io.flotilla.chaos.checker.AnomalyKind.TORN_TRANSACTION;
import static io.flotilla.chaos.checker.AnomalyKind.TRANSFORM_DUPLICATE;
import static io.flotilla.chaos.checker.AnomalyKind.TRANSFORM_SKIP;
import static io.flotilla.chaos.checker.AnomalyKind.UNBALANCED;
import static io.flotilla.chaos.checker.AnomalyKind.ZOMBIE_COMMIT;
import static io.flotilla.chaos.history.OpType.FAIL;
import static io.flotilla.chaos.history.OpType.INFO;
import static io.flotilla.chaos.history.OpType.INVOKE;
import static io.flotilla.chaos.history.OpType.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Money;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Mop.Read;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each test plants one anomaly in a history of transfers between the accounts t-0 and t-1. */
class TransactionAnomaliesTest {
    private static final int LIVE_READER = 0;
    private static final int FINAL_READER = 1;
    private static final int OBSERVER = 2;

    private final HistoryBuilder history = new HistoryBuilder();
    private int nextProcess = 3;

    /** The offset of the next records in both partitions. */
    private long end;

    /** The records that the final read returns. */
    private final List<Read> log = new ArrayList<>();

    @Test
    void runWithEveryOutcomePasses() {
        history.expects(1, 0, 0).kills(1);
        log.addAll(transfer(INFO, Act.COMMIT_TRANSACTION));
        transfer(INFO, Act.COMMIT_TRANSACTION);
        transfer(FAIL, Act.ABORT_TRANSACTION);
        transfer(FAIL, Act.FENCE, Act.COMMIT_TRANSACTION);
        IntStream.range(0, 100).forEach(i -> commitTransfer());
        history.add(-1, OK, Act.START, new Mop.Node(1)).heals(1);
        commitTransfer();
        finish(end);
        for (int node = 1; node <= 3; node++) {
            history.add(
                    -1,
                    OK,
                    Act.DIGEST,
                    Mop.Digest.of("t-0", node, 0, end, "aa"),
                    Mop.Digest.of("t-1", node, 0, end, "aa"));
        }

        Verdict verdict = history.verdict();
        assertThat(verdict.examples()).isEmpty();
        assertThat(verdict.transactions())
                .contains("101 committed; 2 aborted (1 on purpose, 1 by a successor); 2 unknown (1 in the final read)");
    }

    @Test
    void abortedTransferInTheFinalReadIsAnAbortedRead() {
        log.addAll(transfer(FAIL, Act.ABORT_TRANSACTION));
        assertThat(anomalies()).containsExactly(ABORTED_READ);
    }

    @Test
    void fencedTransferThatOnlyALiveReaderSawIsAnAbortedRead() {
        polls(LIVE_READER, transfer(FAIL, Act.FENCE));
        assertThat(anomalies()).contains(ABORTED_READ);
    }

    @Test
    void readOfAnOpenTransactionIsDirtyEvenIfItCommitsLater() {
        List<Read> records = debitAndCredit();
        int process = begin(newProcess(Workload.TRANSFER), records);
        polls(LIVE_READER, records);
        log.addAll(complete(process, records, OK, Act.COMMIT_TRANSACTION));
        assertThat(anomalies()).containsExactly(DIRTY_READ);
    }

    @Test
    void readBetweenTheCommitRequestAndItsResponseIsNotDirty() {
        List<Read> records = debitAndCredit();
        int process = begin(newProcess(Workload.TRANSFER), records);
        history.add(process, INFO, Act.COMMIT_TRANSACTION);
        polls(LIVE_READER, records);
        log.addAll(complete(process, records, OK));
        assertThat(anomalies()).isEmpty();
    }

    @Test
    void debitWithoutItsCreditIsTornEvenIfTheOutcomeIsUnknown() {
        log.add(transfer(INFO, Act.COMMIT_TRANSACTION).get(0));
        assertThat(anomalies()).containsExactlyInAnyOrder(TORN_TRANSACTION, UNBALANCED);
    }

    @Test
    void tornTransfersAreFoundEvenIfTheirAmountsCancelOut() {
        log.add(transfer(INFO, Act.COMMIT_TRANSACTION).get(0));
        log.add(transfer(INFO, Act.COMMIT_TRANSACTION).get(1));
        assertThat(anomalies()).containsExactly(TORN_TRANSACTION);
    }

    @Test
    void committedTransferThatIsMissingIsALostWrite() {
        transfer(OK, Act.COMMIT_TRANSACTION);
        assertThat(anomalies()).contains(LOST_WRITE);
    }

    @Test
    void transferWithUnknownOutcomeMustStayOnceItWasRead() {
        polls(LIVE_READER, transfer(INFO, Act.COMMIT_TRANSACTION));
        assertThat(anomalies()).contains(LOST_WRITE);
    }

    @Test
    void liveReaderThatMissesACommittedCreditSkipsIt() {
        commitTransfer();
        commitTransfer();
        history.add(LIVE_READER, OK, Act.ASSIGN, positions(0));
        polls(LIVE_READER, List.of(log.get(0), log.get(2), log.get(3)));
        assertThat(anomalies()).containsExactly(POLL_SKIP);
    }

    @Test
    void creditThatIsStoredTwiceCreatesMoney() {
        Read credit = commitTransfer().get(1);
        log.add(new Read(credit.key(), end++, credit.value()));
        assertThat(anomalies()).containsExactlyInAnyOrder(DUPLICATE, UNBALANCED);
    }

    @Test
    void commitOfAFencedProducerIsAnAnomaly() {
        log.addAll(transfer(OK, Act.FENCE, Act.COMMIT_TRANSACTION));
        assertThat(anomalies()).containsExactly(ZOMBIE_COMMIT);
    }

    @Test
    void lastStableOffsetBelowTheHighWatermarkIsAHangingTransaction() {
        commitTransfer();
        transfer(FAIL);
        finish(1);
        assertThat(history.anomalies()).containsExactly(HANGING_TRANSACTION);
    }

    @Test
    void transformMayRepeatInputWhoseReceiptsDidNotCommit() {
        List<Read> inputs = commitTransfer();
        transform(inputs, FAIL);
        transform(inputs, INFO);
        log.addAll(transform(inputs, OK));
        groupHasCommitted(1);
        assertThat(anomalies()).isEmpty();
    }

    @Test
    void secondReceiptForTheSameInputIsADuplicate() {
        List<Read> inputs = commitTransfer();
        log.addAll(transform(inputs, INFO));
        log.addAll(transform(inputs, OK));
        groupHasCommitted(1);
        assertThat(anomalies()).containsExactly(TRANSFORM_DUPLICATE);
    }

    @Test
    void offsetsOfAnAbortedTransactionSkipInput() {
        log.addAll(transform(commitTransfer(), OK));
        transform(commitTransfer(), FAIL);
        groupHasCommitted(3);
        assertThat(anomalies()).containsExactly(TRANSFORM_SKIP);
    }

    @Test
    void receiptsWithoutTheirOffsetsAreATornTransaction() {
        log.addAll(transform(commitTransfer(), OK));
        groupHasCommitted(0);
        assertThat(anomalies()).containsExactly(TORN_TRANSACTION);
    }

    @Test
    void offsetsThatStayPendingAreAHangingTransaction() {
        log.addAll(transform(commitTransfer(), OK));
        history.add(newProcess(Workload.TRANSFORM), FAIL, Act.COMMITTED_OFFSETS);
        assertThat(anomalies()).containsExactly(HANGING_TRANSACTION);
    }

    @Test
    void workloadThatDoesNotCommitAbortAndGetFencedIsVacuous() {
        history.expects(0, 0, 0);
        transfer(FAIL);
        assertThat(vacuities())
                .contains(
                        "no transaction of the transfer workload was committed",
                        "no transaction of the transfer workload was aborted on purpose",
                        "no transaction of the transfer workload was fenced",
                        "no last stable offsets were recorded after the load");
    }

    @Test
    void transformWithoutFinalOffsetsIsVacuous() {
        log.addAll(transform(commitTransfer(), OK));
        finish(end);
        assertThat(vacuities()).contains("the committed offsets of the transform workload were not recorded");
    }

    private List<String> vacuities() {
        return history.verdict().examples().stream()
                .filter(anomaly -> anomaly.kind() == AnomalyKind.VACUOUS)
                .map(Anomaly::text)
                .toList();
    }

    /** Ends the run with a correct transfer and the final read. */
    private Set<AnomalyKind> anomalies() {
        commitTransfer();
        finish(end);
        return history.anomalies();
    }

    private void finish(long lastStableOffset) {
        history.add(OBSERVER, OK, Act.END_OFFSETS, positions(end));
        history.add(OBSERVER, OK, Act.STABLE_OFFSETS, positions(lastStableOffset));
        polls(FINAL_READER, log);
        history.add(FINAL_READER, OK, Act.FINAL, positions(end));
    }

    private void groupHasCommitted(long offset) {
        history.add(newProcess(Workload.TRANSFORM), OK, Act.COMMITTED_OFFSETS, positions(offset));
    }

    private static Mop[] positions(long offset) {
        return new Mop[] {new Mop.Position("t-0", offset), new Mop.Position("t-1", offset)};
    }

    private List<Read> commitTransfer() {
        List<Read> records = transfer(OK, Act.COMMIT_TRANSACTION);
        log.addAll(records);
        return records;
    }

    private List<Read> transfer(OpType outcome, Act... events) {
        List<Read> records = debitAndCredit();
        return complete(begin(newProcess(Workload.TRANSFER), records), records, outcome, events);
    }

    /** Returns the receipts. */
    private List<Read> transform(List<Read> inputs, OpType outcome) {
        int process = newProcess(Workload.TRANSFORM);
        polls(process, inputs);
        List<Read> receipts = nextRecords(0);
        return complete(
                begin(process, receipts),
                receipts,
                outcome,
                outcome == FAIL ? Act.ABORT_TRANSACTION : Act.COMMIT_TRANSACTION);
    }

    private List<Read> debitAndCredit() {
        return nextRecords(Money.AMOUNT_MAX);
    }

    private List<Read> nextRecords(int amount) {
        long offset = end++;
        return List.of(
                new Read("t-0", offset, Money.value(end, -amount)), new Read("t-1", offset, Money.value(end, amount)));
    }

    private int newProcess(Workload workload) {
        history.runs(nextProcess, workload);
        return nextProcess++;
    }

    private int begin(int process, List<Read> records) {
        history.add(process, INVOKE, Act.SEND, sends(records, INVOKE));
        return process;
    }

    private List<Read> complete(int process, List<Read> records, OpType outcome, Act... events) {
        Stream.of(events).forEach(event -> history.add(process, INFO, event));
        history.add(process, outcome, Act.SEND, sends(records, outcome));
        return records;
    }

    private static Mop[] sends(List<Read> records, OpType type) {
        return records.stream()
                .map(record -> switch (type) {
                    case OK -> Mop.Send.acked(record.key(), record.value(), record.offset());
                    case FAIL -> Mop.Send.notApplied(record.key(), record.value());
                    default -> Mop.Send.unknown(record.key(), record.value());
                })
                .toArray(Mop[]::new);
    }

    private void polls(int process, List<Read> records) {
        history.add(process, INVOKE, Act.POLL).add(process, OK, Act.POLL, records.toArray(Mop[]::new));
    }
}
