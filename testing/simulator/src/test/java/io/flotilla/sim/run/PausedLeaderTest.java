package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.LeaderAck;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.LeaderAckProducer;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What producers with acks=1 get from a leader that may have been replaced (R22). All times are simulated. */
@Tag("system")
class PausedLeaderTest {
    private final QuietCluster quiet = new QuietCluster(5200);
    private final Cluster cluster = quiet.cluster;
    private final PartitionId partition =
            new PartitionId(cluster.image().topics().named("t").orElseThrow().id(), 0);
    private final Node leader = cluster.machines().get(state().leader() - 1);
    private final List<Node> followers =
            cluster.machines().stream().filter(node -> node != leader).toList();
    private final int epoch = state().leaderEpoch();
    private final List<LeaderAck> acks = new ArrayList<>();

    @BeforeEach
    void startProducers() {
        cluster.observers().add(cluster.histories());
        ClientContext context = quiet.clients(new RunObserver() {
            @Override
            public void ackedByLeader(PartitionId id, LeaderAck ack) {
                acks.add(ack);
            }
        });
        for (int host = 100; host < 104; host++) {
            new LeaderAckProducer(context, cluster, context.names().get(0), host);
        }
        run(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_500, 2_900})
    void pausedLeaderLosesNoAcknowledgedRecord(int pauseMs) {
        long pausedAtNanos = cluster.nowNanos();
        leader.freeze(pauseMs * World.MS);
        // It wakes to its producers' requests before it hears from another node.
        followers.forEach(
                node -> cluster.env().network().links().delay(node.id(), leader.id(), (pauseMs + 200) * World.MS));
        run(pauseMs / 1_000 + 1);
        cluster.env().network().links().heal();
        run(10);

        assertReplacedWithoutLossSince(pausedAtNanos);
    }

    @Test
    void cutOffLeaderStopsAcknowledgingSoonAfterItIsFenced() {
        long cutAtNanos = cluster.nowNanos();
        for (Node node : followers) {
            cluster.env().network().links().cut(leader.id(), node.id());
            cluster.env().network().links().cut(node.id(), leader.id());
        }
        run(8);

        assertReplacedWithoutLossSince(cutAtNanos + 1_300 * World.MS);
    }

    @Test
    void leaderThatKeptItsEpochAcknowledgesAloneAgain() {
        leader.freeze(500 * World.MS);
        run(2);
        followers.forEach(node -> node.blockPartitionLoops(true));
        long blockedAtNanos = cluster.nowNanos();
        run(1);

        assertThat(state().isr()).hasSize(3);
        assertThat(sentSince(blockedAtNanos)).isNotEmpty().allMatch(ack -> ack.leaderEpoch() == epoch);
    }

    @Test
    void lastRunningBrokerAcknowledgesAfterAPause() {
        quiet.operator.setMinIsr("t", 1);
        run(1);
        followers.forEach(Node::kill);
        run(20);
        long pausedAtNanos = cluster.nowNanos();
        leader.freeze(2 * World.SECOND);
        run(6);

        assertThat(sentSince(pausedAtNanos)).isNotEmpty();
    }

    private void assertReplacedWithoutLossSince(long nanos) {
        var log =
                cluster.node(state().leader()).replica(partition).orElseThrow().stored();
        assertThat(sentSince(nanos))
                .anyMatch(ack -> ack.leaderEpoch() > epoch)
                .allMatch(ack -> log.at(ack.offset())
                        .filter(batch -> batch.valueAt(ack.offset()) == ack.value())
                        .isPresent());
    }

    private List<LeaderAck> sentSince(long nanos) {
        return acks.stream().filter(ack -> ack.sentAtNanos() >= nanos).toList();
    }

    private PartitionState state() {
        return cluster.image().topics().partition(partition).orElseThrow();
    }

    private void run(int seconds) {
        assertThatNoException().isThrownBy(() -> quiet.run(seconds, cluster.violations()::throwFirst));
    }
}
