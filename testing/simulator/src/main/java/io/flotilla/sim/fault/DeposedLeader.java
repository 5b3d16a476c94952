package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * Isolates a leader with unreplicated appends, and reconnects it once its successor has committed other records at
 * those offsets. The old leader must acknowledge neither the appends (R14) nor their retries (R20).
 *
 * <p>A producer abandons its in-flight requests when it learns of a new leader, which would hide a wrong
 * acknowledgement. So one producer is kept from refreshing its metadata, but still receives the old leader's responses.
 */
final class DeposedLeader implements Fault {
    private static final String KIND = "leader-deposed";
    private static final long POLL_NANOS = 20 * World.MS;
    private static final long TIMEOUT_NANOS = 9 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        FailoverTwice.anyRoles(context)
                .ifPresent(roles -> new Scenario(context, roles.partition(), roles.leader()).start());
        return false; // counted when the old leader reconnects
    }

    private static final class Scenario {
        private final FaultContext context;
        private final World world;
        private final PartitionId partition;
        private final Node leader;
        private final List<Node> others;
        private final int producer;
        private final long deadlineNanos;
        private final List<LinkCut> leaderCuts = new ArrayList<>();
        private final List<LinkCut> producerCuts = new ArrayList<>();

        Scenario(FaultContext context, PartitionId partition, Node leader) {
            this.context = context;
            this.world = context.env().world();
            this.partition = partition;
            this.leader = leader;
            this.others =
                    context.nodes().stream().filter(node -> node != leader).toList();
            this.producer = context.clients()[0];
            this.deadlineNanos = world.nowNanos() + TIMEOUT_NANOS;
        }

        void start() {
            disconnectFromOthers(leader.id(), leaderCuts);
            if (context.random().nextBoolean()) { // the producer retries batches that are already in the log
                context.healAfter(
                        context.between(500, 1_000),
                        () -> context.env().network().wire().reset(producer, leader.id()));
            }
            context.healAfter(context.between(1_200, 1_800), this::isolateProducer);
        }

        private void isolateProducer() {
            if (context.isHealed()) {
                return;
            }
            disconnectFromOthers(producer, producerCuts);
            producerCuts.add(LinkCut.cut(context, producer, leader.id(), TIMEOUT_NANOS));
            reconnectAfterFailover();
        }

        private void disconnectFromOthers(int host, List<LinkCut> cuts) {
            for (Node other : others) {
                cuts.add(LinkCut.cut(context, host, other.id(), TIMEOUT_NANOS));
                cuts.add(LinkCut.cut(context, other.id(), host, TIMEOUT_NANOS));
            }
        }

        private void reconnectAfterFailover() {
            if (context.isHealed()) {
                return;
            }
            if (successorHasCommitted()) {
                context.countInjected(KIND);
            } else if (leader.running() && world.nowNanos() < deadlineNanos) {
                world.at(POLL_NANOS, this::reconnectAfterFailover);
                return;
            }
            leaderCuts.forEach(LinkCut::heal);
            context.healAfter(context.between(1_000, 3_000), () -> producerCuts.forEach(LinkCut::heal));
        }

        private boolean successorHasCommitted() {
            return others.stream()
                    .flatMap(node -> node.replica(partition).stream())
                    .filter(ReplicaView::leadsByController)
                    .flatMap(replica -> replica.leadership().stream())
                    .anyMatch(successor -> successor.highWatermark() > successor.epochStart());
        }
    }
}
