package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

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

    private static void append(PartitionFixture to) {
        to.submit(Acks.ALL, TestBatches.of(7), 1_000);
    }

    private static long logEnd(PartitionFixture of) {
        return of.partition.log().logEnd();
    }
}
