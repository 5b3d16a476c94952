package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.invariant.NoAckedLost;
import io.flotilla.sim.net.Links;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A live leader is cut off from the other nodes, but not from its producers, for less than a session. */
@Tag("system")
class SuspectedLeaderTest {
    private final QuietCluster quiet = new QuietCluster(5200);
    private final Cluster cluster = quiet.cluster;
    private final PartitionId partition =
            new PartitionId(cluster.image().topics().named("t").orElseThrow().id(), 0);

    @Test
    void falseSuspicionLosesNoAcknowledgedRecord() {
        var noAckedLost = new NoAckedLost(cluster);
        var counts = new Counts(cluster.budget());
        List.of(noAckedLost, counts, cluster.histories()).forEach(cluster.observers()::add);
        List<SimulatedProducer> producers = IntStream.range(100, 112)
                .mapToObj(host -> new SimulatedProducer(quiet.clients(cluster.observers()), host))
                .toList();
        run(4);
        int leader = state().leader();
        Links links = cluster.env().network().links();

        for (int other : state().replicaIds()) {
            links.cut(leader, other);
            links.cut(other, leader);
        }
        run(2);
        links.heal();
        run(4);
        producers.forEach(SimulatedProducer::stop);
        run(4);

        assertThat(cluster.env().metadata().history().probeTimeouts()).isOne();
        assertThat(counts.of("truncations"))
                .as("the suspect had appended records of its own")
                .isPositive();
        assertThat(counts.of(Outcome.GUARANTEED)).isPositive();
        assertThat(state().isr()).hasSize(3);
        assertThat(producers).allMatch(producer -> producer.failed() == 0 && producer.inFlight() == 0);
        assertThatNoException().isThrownBy(() -> noAckedLost.healed(cluster));
    }

    private PartitionState state() {
        return cluster.image().topics().partition(partition).orElseThrow();
    }

    private void run(int seconds) {
        assertThatNoException().isThrownBy(() -> quiet.run(seconds, cluster.violations()::throwFirst));
    }
}
