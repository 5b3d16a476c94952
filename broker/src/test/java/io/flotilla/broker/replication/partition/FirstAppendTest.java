package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.TaskWindow;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.request.Acks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An append that creates a log's files yields to the loop's other partitions. */
class FirstAppendTest {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);

    @Test
    void appendToAnExistingLogOvertakesFirstAppends() {
        leader.produce(Acks.ALL, 1);
        List<PartitionFixture> empty =
                Stream.generate(() -> leader.neighbour().leads(1, 2)).limit(10).toList();
        empty.forEach(FirstAppendTest::append);
        append(leader);

        leader.loop.runOne();

        assertThat(logEnd(leader)).isEqualTo(2);
        assertThat(empty).map(FirstAppendTest::logEnd).containsOnlyOnce(1L);
        leader.settle();
        assertThat(empty).map(FirstAppendTest::logEnd).containsOnly(1L);
    }

    @Test
    void laterEventsOfTheSamePartitionKeepTheirOrder() {
        append(leader);

        leader.follows(2, PartitionFixture.EPOCH + 1);

        assertThat(logEnd(leader)).isOne();
    }

    @Test
    void firstAppendsBeyondTheWindowWaitForACommitOrARoleChange() {
        List<PartitionFixture> all = appendToNewLogs(TaskWindow.SIZE + 5);
        assertThat(appended(all)).isEqualTo(TaskWindow.SIZE);

        all.get(0).fetchedBy(2, 1, PartitionFixture.EPOCH);
        assertThat(appended(all)).isEqualTo(TaskWindow.SIZE + 1);

        all.get(1).follows(2, PartitionFixture.EPOCH + 1);
        assertThat(appended(all)).isEqualTo(TaskWindow.SIZE + 2);

        PartitionFixture waiting = all.get(all.size() - 1).follows(2, PartitionFixture.EPOCH + 1);
        assertThat(waiting.status().role()).isEqualTo(PartitionStatus.Role.FOLLOWER);
    }

    @Test
    void stalledFollowerWidensTheWindow() {
        List<PartitionFixture> all = appendToNewLogs(3 * TaskWindow.SIZE);
        long stallMs = TaskWindow.STALL_NANOS / PartitionFixture.MS;

        leader.after(stallMs + 100);
        assertThat(appended(all)).isEqualTo(2 * TaskWindow.SIZE);

        leader.after(stallMs);
        assertThat(appended(all)).isEqualTo(all.size());
    }

    @Test
    void rejectedAppendsLeaveTheWindow() {
        for (int i = 0; i < TaskWindow.SIZE; i++) {
            append(leader.neighbour().leads(1)); // below min ISR
        }

        assertThat(appended(appendToNewLogs(1))).isOne();
    }

    private List<PartitionFixture> appendToNewLogs(int count) {
        List<PartitionFixture> all = Stream.generate(() -> leader.neighbour().leads(1, 2))
                .limit(count)
                .toList();
        all.forEach(each -> each.produce(Acks.ALL, TestBatches.of(7), 30_000));
        return all;
    }

    private static long appended(List<PartitionFixture> all) {
        return all.stream().mapToLong(FirstAppendTest::logEnd).sum();
    }

    private static void append(PartitionFixture to) {
        to.submit(Acks.ALL, TestBatches.of(7), 1_000);
    }

    private static long logEnd(PartitionFixture of) {
        return of.partition.log().logEnd();
    }
}
