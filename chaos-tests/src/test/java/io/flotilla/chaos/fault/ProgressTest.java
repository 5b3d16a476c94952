package io.flotilla.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProgressTest {
    private static final int PRODUCER = 1;
    private static final int MEMBER = 2;

    private final Progress progress = new Progress(List.of("t-0", "t-1"));

    @BeforeEach
    void faultBeginsAt100() {
        accept(PRODUCER, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.PRODUCER), 0);
        progress.reset(100);
    }

    @Test
    void aWriteInvokedBeforeTheFaultIsNoProgress() {
        write("t-0", 7, 99, 110);
        write("t-1", 7, 111, 120);
        assertThat(progress.stalled()).isEqualTo("no write was acknowledged on [t-0]");

        write("t-0", 8, 121, 500);
        assertThat(progress.stalled()).isEmpty();
    }

    @Test
    void aGroupMustCommitARecordWrittenDuringTheFault() {
        accept(MEMBER, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.GROUP), 0);
        write("t-0", 7, 101, 110);
        write("t-1", 7, 111, 120);
        accept(MEMBER, OpType.OK, Act.COMMIT, new Mop.Position("t-0", 8), 130);
        accept(MEMBER, OpType.OK, Act.COMMIT, new Mop.Position("t-1", 7), 130);
        assertThat(progress.stalled()).isEqualTo("the group workload is stalled on [t-1]");

        accept(MEMBER, OpType.OK, Act.COMMIT, new Mop.Position("t-1", 8), 140);
        assertThat(progress.stalled()).isEmpty();
    }

    @Test
    void aQueueMustAcceptAJobWrittenDuringTheFault() {
        accept(MEMBER, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.QUEUE), 0);
        write("t-0", 7, 101, 110);
        write("t-1", 7, 111, 120);
        accept(MEMBER, OpType.OK, Act.ACKNOWLEDGE, new Mop.Ack("t-0", Mop.AckType.ACCEPT, List.of(7L)), 130);
        accept(MEMBER, OpType.OK, Act.RECEIVE, new Mop.Read("t-1", 7, 7), 130);
        accept(MEMBER, OpType.OK, Act.ACKNOWLEDGE, new Mop.Ack("t-1", Mop.AckType.RELEASE, List.of(7L)), 130);

        assertThat(progress.stalled()).isEqualTo("the queue workload is stalled on [t-1]");
        assertThat(progress.acked()).isEqualTo(2);
    }

    @Test
    void aNewMarkRequiresNewWrites() {
        write("t-0", 7, 101, 110);
        write("t-1", 7, 111, 120);

        progress.mark(200);

        assertThat(progress.stalled()).isEqualTo("no write was acknowledged on [t-0, t-1]");
    }

    @Test
    void aWorkingProducerDoesNotHideAStuckOne() {
        accept(3, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.PRODUCER), 0);
        accept(3, OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-0", 1), 90);
        write("t-0", 7, 101, 110);
        write("t-1", 7, 111, 120);

        assertThat(progress.stalled()).isEqualTo("process 3 (producer) is stalled");
    }

    @Test
    void aPublisherThatOnlyRetriesIsStuck() {
        accept(3, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.PRODUCER), 0);
        accept(3, OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-0", 1), 90);
        accept(3, OpType.INFO, Act.HANDLED_ERROR, new Mop.Failure("UNAVAILABLE"), 101);
        write("t-0", 7, 101, 110);
        write("t-1", 7, 111, 120);

        assertThat(progress.stalled()).isEqualTo("process 3 (producer) is stalled");
    }

    @Test
    void aWorkingTransferDoesNotHideOneThatWaitsBetweenTransactions() {
        accept(3, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.TRANSFER), 0);
        accept(4, OpType.INFO, Act.CLIENT, new Mop.Client(Workload.TRANSFER), 0);
        writeEverywhere(90, 4);
        writeEverywhere(110, PRODUCER, 3);
        assertThat(progress.stalled()).isEqualTo("process 4 (transfer) is stalled");

        writeEverywhere(120, 4);
        assertThat(progress.stalled()).isEmpty();

        writeEverywhere(9_000_000_000L, PRODUCER, 3);
        assertThat(progress.stalled()).isEqualTo("process 4 (transfer) is stalled");

        accept(4, OpType.INFO, Act.SEND, Mop.Send.unknown("t-0", 1), 9_000_000_001L);
        assertThat(progress.stalled()).as("an unknown outcome ends the process").isEmpty();
    }

    private void writeEverywhere(long nanos, int... processes) {
        for (int process : processes) {
            write(process, "t-0", nanos, nanos, nanos);
            write(process, "t-1", nanos, nanos, nanos);
        }
    }

    private void write(String partition, long offset, long invokedNanos, long ackedNanos) {
        write(PRODUCER, partition, offset, invokedNanos, ackedNanos);
    }

    private void write(int process, String partition, long offset, long invokedNanos, long ackedNanos) {
        accept(process, OpType.INVOKE, Act.SEND, Mop.Send.unknown(partition, offset), invokedNanos);
        accept(process, OpType.OK, Act.SEND, Mop.Send.acked(partition, offset, offset), ackedNanos);
    }

    private void accept(int process, OpType type, Act act, Mop mop, long nanos) {
        progress.accept(new Op(0, process, type, act, List.of(mop), nanos));
    }
}
