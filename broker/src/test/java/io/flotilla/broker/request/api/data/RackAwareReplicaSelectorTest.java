package io.flotilla.broker.request.api.data;

import static io.flotilla.broker.replication.partition.request.FetchParams.LEADER;
import static io.flotilla.broker.replication.partition.request.FetchParams.LOCAL_REPLICA;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.isr.LastContactTimes;
import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Broker 1 leads, and each broker N is in rack-N. */
class RackAwareReplicaSelectorTest implements LastContactTimes {
    private static final long SESSION_NANOS = 3_000_000_000L;

    private final ManualClock clock = new ManualClock();
    private long controllerHeardAtNanos = clock.nanos();
    private int level = FeatureRange.BROKER_REMOVAL;
    private PartitionState partition = Cluster.led(1, 0, 0);
    private boolean redirects = true;
    private boolean streamsOpen = true;
    private ClientListener listener = ClientListener.DEFAULT;

    @Test
    void leaderRedirectsOnlyToTheConsumersRack() {
        assertThat(select(1, "rack-3")).isEqualTo(3);
        assertThat(select(1, "rack-1")).isEqualTo(LEADER);
        assertThat(select(1, "elsewhere")).isEqualTo(LEADER);
    }

    @Test
    void leaderDoesNotRedirectToAFollowerThatLacksTheConsumersListener() {
        listener = new ClientListener("OUTSIDE", false, false);
        assertThat(select(1, "rack-3")).isEqualTo(LEADER);
    }

    @Test
    void followerServesOnlyItsOwnRack() {
        assertThat(select(3, "rack-3")).isEqualTo(LOCAL_REPLICA);
        assertThat(select(3, "rack-2")).isEqualTo(LEADER);
    }

    @Test
    void followerOutsideTheIsrIsNotUsed() {
        partition = Cluster.withoutLogOf(3, 5, partition);
        assertThat(List.of(select(1, "rack-3"), select(3, "rack-3"))).containsOnly(LEADER);
    }

    @Test
    void brokerThatDoesNotHearTheControllerNeitherRedirectsNorServes() {
        controllerHeardAtNanos -= SESSION_NANOS;
        assertThat(List.of(select(1, "rack-3"), select(3, "rack-3"))).containsOnly(LEADER);
    }

    @Test
    void leaderDoesNotRedirectToAFollowerThatItDoesNotHear() {
        streamsOpen = false;
        assertThat(select(1, "rack-3")).isEqualTo(LEADER);
    }

    @Test
    void leaderDoesNotRedirectWhileFollowersMayRunAnOlderVersion() {
        level = FeatureRange.BROKER_REMOVAL - 1;
        assertThat(select(1, "rack-3")).isEqualTo(LEADER);
    }

    @Test
    void brokerWithoutASelectorDoesNotRedirectButStillServes() {
        redirects = false;
        assertThat(List.of(select(1, "rack-3"), select(3, "rack-3"))).containsExactly(LEADER, LOCAL_REPLICA);
    }

    @Test
    void gatewayReadsItsOwnFollowerOnlyWhileThatIsInSync() {
        assertThat(selector(3).ownFollower(image(), Cluster.ORDERS_0)).hasValue(3);
        assertThat(selector(1).ownFollower(image(), Cluster.ORDERS_0)).isEmpty();

        partition = Cluster.withoutLogOf(3, 5, partition);
        assertThat(selector(3).ownFollower(image(), Cluster.ORDERS_0)).isEmpty();

        controllerHeardAtNanos -= SESSION_NANOS;
        assertThat(selector(2).ownFollower(image(), Cluster.ORDERS_0)).isEmpty();
    }

    @Test
    void gatewayStaysWithTheLeaderOfACompactedTopicOrWithoutASelector() {
        var compact = new TopicConfigSet(Cluster.ORDERS, "cleanup.policy", Optional.of("compact,delete"));
        assertThat(selector(3).ownFollower(Cluster.change(image(), compact).after(), Cluster.ORDERS_0))
                .isEmpty();

        redirects = false;
        assertThat(selector(3).ownFollower(image(), Cluster.ORDERS_0)).isEmpty();
    }

    private int select(int broker, String clientRack) {
        return selector(broker).select(image(), Cluster.ORDERS_0, clientRack, listener);
    }

    private RackAwareReplicaSelector selector(int broker) {
        return new RackAwareReplicaSelector(redirects, new IsolationDetector(broker, SESSION_NANOS, this, clock));
    }

    private MetadataImage image() {
        MetadataImage brokers = Cluster.change(Cluster.threeBrokers(), inRack(1), inRack(2), inRack(3))
                .after();
        return Cluster.change(brokers, Cluster.orders(partition)).after().withFeatureLevel(level);
    }

    private static BrokerSet inRack(int id) {
        return new BrokerSet(new BrokerRegistration(
                id,
                Cluster.run(id),
                id,
                Optional.of("rack-" + id),
                Map.of(
                        BrokerRegistration.INTERNAL_LISTENER,
                        Cluster.node(id),
                        BrokerRegistration.CLIENT_LISTENER,
                        Cluster.node(id)),
                FeatureRange.CURRENT,
                List.of(),
                List.of(),
                false,
                false,
                false));
    }

    @Override
    public long controllerHeardAtNanos() {
        return controllerHeardAtNanos;
    }

    @Override
    public long replicaHeardAtNanos(int brokerId) {
        return streamsOpen ? clock.nanos() : Long.MIN_VALUE;
    }
}
