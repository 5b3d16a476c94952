package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.producer.ProducerStateBudget;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredRecord;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.Operator;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.node.NodeWiring;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.Trace;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Short-lived producers of both protocols overflow a small producer state budget while nodes are killed. */
@Tag("slow")
class ProducerEvictionTest {
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final TopicPlan TOPIC = new TopicPlan("t", 4, 3, 2, Durability.SYNCED);
    private static final ProducerStateBudget.Settings BUDGET =
            new ProducerStateBudget.Settings(12 << 10, 20_000, 60_000);

    private final List<Long> acknowledged = new ArrayList<>();
    private World world;
    private Cluster cluster;
    private long evictions;

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void forgottenProducersKeepWorkingAndNoRecordIsStoredTwice(long seed) {
        ClientContext context = start(seed);
        Random faults = world.random("kills");
        List<SimulatedProducer> producers = new ArrayList<>();
        for (int host = 100; host < 136; host++) {
            var producer = new SimulatedProducer(context, host);
            producers.add(producer);
            Node victim = cluster.machines().get(faults.nextInt(NODES.size()));
            run(1);
            if (host % 4 == 0) { // it stores batches, but its responses are lost
                cluster.env().network().links().cut(victim.id(), host);
                run(1);
                victim.kill();
                cluster.env().network().links().heal();
                victim.start();
            }
            run(1);
            producer.stop();
        }
        assertThat(evictions).isPositive();
        run(150);
        assertThat(budgets()).hasSize(NODES.size()).allMatch(budget -> budget.usedBytes() == 0);

        List<SimulatedProducer> resumed = producers.subList(0, 12);
        resumed.forEach(producer -> producer.writeFinalRecords(TOPIC.names()));
        run(20);

        assertThat(resumed)
                .allSatisfy(producer -> assertThat(producer.unacknowledged()).isEmpty());
        for (Node node : cluster.machines()) {
            assertThat(node.replicas().stream()
                            .flatMap(replica -> replica.stored().batches().stream())
                            .flatMap(batch -> batch.records().stream())
                            .map(StoredRecord::value))
                    .doesNotHaveDuplicates()
                    .containsAll(acknowledged);
        }
    }

    private ClientContext start(long seed) {
        world = new World(seed, new Trace(null));
        cluster = new Cluster(world, new NodeSettings(NODES, NODES, 2, 2, 3_000, false, 0, 0, false, BUDGET));
        cluster.machines().forEach(Node::start);
        new Operator(world, cluster.machines(), cluster::image).want(TOPIC);
        run(6);
        var observer = new RunObserver() {
            @Override
            public void acked(PartitionId partition, AckedRecord record) {
                acknowledged.add(record.value());
            }
        };
        return new ClientContext(
                world,
                cluster.env().network().wire(),
                NODES.stream().map(Node::clientEndpoint).toList(),
                TOPIC.names(),
                new ClientContext.Checks(observer, cluster.histories()));
    }

    private void run(int seconds) {
        long endNanos = world.nowNanos() + seconds * World.SECOND;
        long usedMax = 0;
        while (world.step(endNanos)) {
            cluster.violations().throwFirst();
            for (ProducerStateBudget budget : budgets()) {
                usedMax = Math.max(usedMax, budget.usedBytes());
                evictions = Math.max(evictions, budget.evictions());
            }
        }
        assertThat(usedMax).isLessThanOrEqualTo(BUDGET.bytesMax());
        cluster.machines().forEach(node -> node.replicas().forEach(this::assertKnowsRecentProducers));
    }

    /** Less than the minimum idle time, for which replication and recovery need not wait. */
    private void assertKnowsRecentProducers(ReplicaView replica) {
        long sinceMs = OsProcess.WALL_MS + world.nowNanos() / World.MS - BUDGET.idleMinMs() / 4;
        replica.log()
                .ifPresent(log -> assertThat(replica.stored().batches())
                        .filteredOn(batch -> batch.view().appendTimeMs() > sinceMs)
                        .allMatch(batch -> log.producers().entry(batch.producerId()) != null, "has a known producer"));
    }

    private List<ProducerStateBudget> budgets() {
        return cluster.machines().stream()
                .map(Node::run)
                .filter(Objects::nonNull)
                .map(NodeWiring::producers)
                .toList();
    }
}
