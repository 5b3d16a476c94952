package io.flotilla.server.health;

import static io.flotilla.server.metrics.OrdersImage.led;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.server.metrics.OrdersImage;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Topic orders has three replicas and min.insync.replicas=2; broker 3 is fenced. */
class StopRisksTest {
    @Test
    void lastTwoInSyncReplicasMustNotStop() {
        MetadataImage image = OrdersImage.with(led(1, 0, 1, 2), led(2, 0, 2), led(2, 0, 1, 2));

        assertThat(StopRisks.ofPartitions(2, image))
                .containsExactly(
                        "1 partitions would lose their leader",
                        "2 partitions would fall below min.insync.replicas",
                        "wait for the replicas on brokers [1, 3], which are out of sync or shutting down");
    }

    @Test
    void fencedMemberOfTheIsrDoesNotCount() {
        MetadataImage image = OrdersImage.with(led(1, 0, 1, 2, 3));

        assertThat(StopRisks.ofPartitions(1, image)).contains("1 partitions would fall below min.insync.replicas");
        assertThat(StopRisks.ofPartitions(3, image)).isEmpty();
    }

    @Test
    void replicaOutsideTheIsrMayStop() {
        assertThat(StopRisks.ofPartitions(1, OrdersImage.with(led(2, 0, 2)))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0, 1000, true",
        "1, 0, 1001, false",
        "1, 0, -1, false",
        "1, 101, 0, false",
        "1, -1, 0, false",
        "3, 0, 5000, true",
        "4, 0, 5000, true"
    })
    void voterMayStopOnlyIfTheOthersAreAMajority(int stopping, long lagOf3, long silenceOf3Ms, boolean safe) {
        List<QuorumNode> voters = List.of(
                QuorumNode.newBuilder().setNodeId(1).build(),
                QuorumNode.newBuilder().setNodeId(2).build(),
                QuorumNode.newBuilder()
                        .setNodeId(3)
                        .setLag(lagOf3)
                        .setLastContactMs(silenceOf3Ms)
                        .build());

        assertThat(StopRisks.ofQuorum(stopping, voters, 1_000).isEmpty()).isEqualTo(safe);
    }
}
