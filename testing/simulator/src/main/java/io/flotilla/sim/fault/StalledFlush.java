package io.flotilla.sim.fault;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * Isolates a leader and stalls the flush of its unreplicated appends until it has truncated them as a follower. When
 * that flush completes, it must not mark the records that replace them as durable (R11).
 */
final class StalledFlush implements Fault {
    private static final String KIND = "flush-stalled";
    private static final long POLL_NANOS = 10 * World.MS;
    private static final long TIMEOUT_NANOS = 9 * World.SECOND;
    /** Added network latency, so that the flush completes between the truncation and the next append. */
    private static final long LATENCY_NANOS = 100 * World.MS;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        if (context.nodes().stream().flatMap(node -> node.drives().stream()).anyMatch(Drive::isStalled)) {
            return false;
        }
        FailoverTwice.anyRoles(context)
                .ifPresent(roles -> new Scenario(context, roles.partition(), roles.leader()).start());
        return false; // counted when the log is truncated
    }

    private static final class Scenario {
        private final FaultContext context;
        private final PartitionId partition;
        private final Node leader;
        private final List<Node> others;
        private final List<LinkCut> cuts = new ArrayList<>();
        private long lastLogEnd;
        private boolean finished;

        Scenario(FaultContext context, PartitionId partition, Node leader) {
            this.context = context;
            this.partition = partition;
            this.leader = leader;
            this.others =
                    context.nodes().stream().filter(node -> node != leader).toList();
        }

        void start() {
            context.env().world().trace().say("fault", "stalls the flushes of %s, leader of %s", leader, partition);
            for (Node other : others) {
                cuts.add(LinkCut.cut(context, leader.id(), other.id(), TIMEOUT_NANOS));
                cuts.add(LinkCut.cut(context, other.id(), leader.id(), TIMEOUT_NANOS));
            }
            setInboundLatency(LATENCY_NANOS);
            leader.drives().forEach(drive -> drive.stallFlushes(true));
            context.healAfter(TIMEOUT_NANOS, this::finish);
            awaitTruncation();
        }

        private void awaitTruncation() {
            PartitionLog log =
                    leader.replica(partition).flatMap(ReplicaView::log).orElse(null);
            if (finished || log == null) {
                finish();
            } else if (log.logEnd() < lastLogEnd) {
                context.countInjected(KIND);
                finish();
            } else {
                lastLogEnd = log.logEnd();
                if (hasSuccessor()) {
                    cuts.forEach(LinkCut::heal);
                }
                context.env().world().at(POLL_NANOS, this::awaitTruncation);
            }
        }

        private boolean hasSuccessor() {
            return others.stream()
                    .flatMap(node -> node.replica(partition).stream())
                    .anyMatch(ReplicaView::leadsByController);
        }

        private void finish() {
            if (!finished) {
                finished = true;
                cuts.forEach(LinkCut::heal);
                setInboundLatency(0);
                leader.drives().forEach(drive -> drive.stallFlushes(false));
            }
        }

        private void setInboundLatency(long nanos) {
            others.forEach(other -> context.env().network().links().delay(other.id(), leader.id(), nanos));
        }
    }
}
