package io.flotilla.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.decision.Elections;
import io.flotilla.quorum.command.decision.RiskyElection;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionCountsTest {
    private boolean active = true;
    private final ElectionCounts counts = new ElectionCounts(() -> active);

    /** Applies one delta in which partition 0 passes through these states. */
    private void decided(List<RiskyElection> risky, PartitionState... steps) {
        MetadataImage after = OrdersImage.with(steps[steps.length - 1]);
        counts.applied(new AppliedDelta(
                new MetadataDelta(
                        after.revision() - 1,
                        after.revision(),
                        Arrays.stream(steps)
                                .<MetadataRecord>map(step -> new PartitionSet(OrdersImage.ORDERS, 0, step))
                                .toList()),
                after,
                0,
                "a test",
                risky));
    }

    private void decided(PartitionState... steps) {
        decided(List.of(), steps);
    }

    private void counted(int elections, int unclean) {
        assertThat(Pages.of(counts))
                .contains(
                        "\nflotilla_leader_elections_total " + elections + ".0\n",
                        "\nflotilla_unclean_leader_elections_total " + unclean + ".0\n");
    }

    @Test
    void theFirstLeaderOfANewPartitionDoesNotCountAsAnElection() {
        decided(OrdersImage.led(1, 0, 1, 2, 3));
        counted(0, 0);
    }

    @Test
    void onlyALeaderInANewEpochCountsAsAnElection() {
        decided(OrdersImage.led(1, 0, 1, 2, 3));
        decided(OrdersImage.led(1, 0, 1, 2));
        decided(OrdersImage.led(PartitionState.NO_LEADER, 1));
        counted(0, 0);
        decided(OrdersImage.led(2, 2, 2));
        counted(1, 0);
    }

    @Test
    void severalChangesInOneDeltaCountOnce() {
        decided(OrdersImage.led(1, 0, 1, 2, 3));
        decided(OrdersImage.led(2, 1, 2, 3), OrdersImage.led(3, 2, 3));
        counted(1, 0);
    }

    @Test
    void uncleanElectionIncrementsBothCounters() {
        decided(OrdersImage.led(1, 0, 1));
        decided(
                List.of(new RiskyElection(new PartitionId(OrdersImage.ORDERS, 0), "orders", 2, Elections.Kind.UNCLEAN)),
                OrdersImage.led(2, 1, 2));
        counted(1, 1);
    }

    @Test
    void standbyControllerCountsNoElections() {
        active = false;
        decided(OrdersImage.led(1, 0, 1, 2, 3));
        decided(OrdersImage.led(2, 1, 2, 3));
        active = true;
        counted(0, 0);
        decided(OrdersImage.led(2, 1, 2));
        counted(0, 0);
        decided(OrdersImage.led(3, 2, 3));
        counted(1, 0);
    }
}
