package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HwMonotoneTest {
    private final FakeCluster cluster = new FakeCluster();
    private final HwMonotone predicate = new HwMonotone();

    private void verify() {
        predicate.afterEvent(cluster, cluster.replicasChanged(2));
    }

    @BeforeEach
    void fiveOffsetsAreCommitted() {
        cluster.replica(2).follows(1, 9, 5);
        verify();
    }

    @Test
    void increaseIsValid() {
        cluster.replica(2).follows(1, 9, 6);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void decreaseIsAViolation() {
        cluster.replica(2).follows(1, 9, 4);
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void highWatermarkMayBeLowerInANewLeaderEpoch() {
        cluster.replica(2).follows(2, 9, 4);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void highWatermarkMayBeLowerAfterARestart() {
        cluster.node(2).run = 2;
        cluster.replica(2).follows(1, 9, 4);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void decreaseIsAllowedOnAReplicaThatLostData() {
        cluster.destroyed = true;
        cluster.replica(2).follows(1, 9, 4);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
