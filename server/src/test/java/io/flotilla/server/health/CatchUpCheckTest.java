package io.flotilla.server.health;

import static io.flotilla.server.metrics.OrdersImage.led;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.server.metrics.OrdersImage;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Topic orders has replicas on brokers 1 to 3, of which 3 is fenced. */
class CatchUpCheckTest {
    @Test
    void brokerWaitsOnlyForItsOwnReplicas() {
        MetadataImage image = OrdersImage.with(led(1, 0, 1), led(1, 0, 1, 2), led(1, 0, 1));

        assertThat(CatchUpCheck.ofBroker(1, image)).isEmpty();
        assertThat(CatchUpCheck.ofBroker(2, image)).containsExactly("2 replicas of this broker are not in sync yet");
    }

    @Test
    void fencedOrUnregisteredBrokerHasNotCaughtUp() {
        assertThat(CatchUpCheck.ofBroker(3, OrdersImage.with(led(1, 0, 1, 2, 3))))
                .isNotEmpty();
        assertThat(CatchUpCheck.ofBroker(1, MetadataImage.EMPTY)).isNotEmpty();
    }

    @Test
    void offlinePartitionsAndAddedReplicasAreSkipped() {
        var plan = new PartitionPlan(List.of(1, 2), List.of(2), PartitionState.NO_LEADER);
        var moving = new PartitionState(led(1, 0, 1).replicas(), List.of(1), List.of(), 1, 0, 0, 1, plan);

        assertThat(CatchUpCheck.ofBroker(2, OrdersImage.with(led(PartitionState.NO_LEADER, 0), moving)))
                .isEmpty();
    }
}
