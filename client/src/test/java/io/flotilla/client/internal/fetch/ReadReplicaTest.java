package io.flotilla.client.internal.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.routing.BrokerNode;
import io.flotilla.client.internal.routing.ClusterView;
import io.flotilla.client.internal.routing.MetadataUpdate;
import io.flotilla.client.internal.routing.MetadataUpdate.Point;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.routing.PartitionView;
import io.flotilla.client.internal.routing.TopicView;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 leads, and has redirected the consumer to broker 2. */
class ReadReplicaTest {
    private static final TopicId ID = new TopicId(new UUID(0, 1));
    private static final long SECOND = 1_000_000_000L;

    private final ReadReplica replica = new ReadReplica();

    @BeforeEach
    void redirect() {
        replica.onRedirect(2, 0);
    }

    @Test
    void followerIsUsedUntilTheLeaderEpochChanges() {
        assertThat(select(0, List.of(1, 2))).isEqualTo(2);
        assertThat(select(1, List.of(1, 2))).isEqualTo(1);
        assertThat(replica.maySendRack(0)).isTrue();
    }

    @Test
    void afterTheFollowerLeavesTheIsrTheLeaderServesForASecond() {
        assertThat(select(0, List.of(1))).isEqualTo(1);
        assertThat(replica.maySendRack(0)).isFalse();
        assertThat(replica.maySendRack(SECOND)).isTrue();
    }

    @Test
    void afterAFailedConnectionTheLeaderServesFor30Seconds() {
        replica.onUnreachable();
        assertThat(select(0, List.of(1, 2))).isEqualTo(1);
        assertThat(replica.maySendRack(0)).isFalse();
        assertThat(replica.maySendRack(29 * SECOND)).isFalse();
        assertThat(replica.maySendRack(30 * SECOND)).isTrue();
    }

    private int select(int leaderEpoch, List<Integer> isr) {
        var partition = new PartitionView(1, leaderEpoch, 0, List.of(1, 2), isr, List.of());
        ClusterView view = ClusterView.EMPTY.after(List.of(new MetadataUpdate(
                new Point("history", 1),
                true,
                true,
                new MetadataUpdate.Brokers(List.of(broker(1), broker(2)), List.of()),
                new MetadataUpdate.Topics(
                        List.of(new TopicView("songs", ID, List.of(partition), Map.of())), List.of()))));
        return replica.select(view, view.locate(new PartitionName("songs", 0), 0))
                .id();
    }

    private static BrokerNode broker(int id) {
        return new BrokerNode(id, new Endpoint("broker", id), "rack-" + id, false);
    }
}
