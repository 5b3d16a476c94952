package io.flotilla.sim.queue;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.run.QuietCluster;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OneLiveLockTest {
    private static final long YEAR_MS = 365 * 86_400_000L;
    private static final int LOCK_MS = 60_000;

    private final QuietCluster quiet = new QuietCluster();
    private final Node node = quiet.nodes().get(0);
    private final ClockHistory clocks = new ClockHistory(quiet.world, quiet.nodes());
    private final OneLiveLock predicate = new OneLiveLock(clocks);
    private final SharePartitionHistory queue = new SharePartitionHistory(
            GroupPlan.drawn("workers", new Random(1)), quiet.view.partitions().get(0));

    @Test
    void aWrongClockMayEndOnlyTheLocksThatWereHeldMeanwhile() {
        deliver(0, 1);
        node.jumpClock(YEAR_MS);
        quiet.run(3, () -> {});
        node.jumpClock(-YEAR_MS);
        assertThatCode(() -> deliver(0, 2)).doesNotThrowAnyException();

        quiet.run(11, () -> {});
        deliver(1, 3);

        assertThatThrownBy(() -> deliver(1, 4))
                .isInstanceOf(Violation.class)
                .hasMessageContaining(LOCK_MS + " ms before the end");
    }

    private void deliver(long offset, long lockId) {
        var request = new Delivery.Request(clocks.nowMs(), LOCK_MS, false);
        var delivery = new Delivery(queue.record(offset), lockId, 1, request, clocks.nowMs());
        predicate.delivered(delivery);
        delivery.record.deliveries.add(delivery);
    }
}
