package io.flotilla.sim.fault;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.Wire;
import io.flotilla.sim.world.World;

/**
 * Withholds a leader's replication and kills it after its next append, which its successor therefore lacks. Its other
 * calls continue until then, so a transaction coordinator can permit writes on the strength of a record that it loses.
 */
enum LostTail implements Fault {
    COORDINATOR_RECORD("transaction-record-lost", 300),
    /** Kills at once, so that the restarted replica truncates only the marker. */
    MARKER("marker-lost", 0);

    private static final long POLL_NANOS = 5 * World.MS;
    private static final long TIMEOUT_NANOS = 1_500 * World.MS;

    private final String kind;
    private final int lingerMsMax;

    LostTail(String kind, int lingerMsMax) {
        this.kind = kind;
        this.lingerMsMax = lingerMsMax;
    }

    @Override
    public String kind() {
        return kind;
    }

    @Override
    public boolean inject(FaultContext context) {
        context.anyOf(context.partitions().stream()
                        .filter(partition -> isTarget(context, partition))
                        .toList())
                .ifPresent(partition -> context.nodes().stream()
                        .filter(node -> node.replica(partition)
                                .filter(ReplicaView::leadsByController)
                                .isPresent())
                        .forEach(leader -> new Scenario(context, partition, leader).hold()));
        return false; // counted when the leader is killed
    }

    private boolean isTarget(FaultContext context, PartitionId partition) {
        String topic =
                context.image().topics().withId(partition.topic()).orElseThrow().name();
        return topic.equals(InternalTopics.TRANSACTION_STATE)
                ? this == COORDINATOR_RECORD
                : this == MARKER && !topic.equals(InternalTopics.CONSUMER_OFFSETS);
    }

    private final class Scenario {
        private final FaultContext context;
        private final World world;
        private final Wire wire;
        private final PartitionId partition;
        private final Node leader;
        private final long deadlineNanos;

        Scenario(FaultContext context, PartitionId partition, Node leader) {
            this.context = context;
            this.world = context.env().world();
            this.wire = context.env().network().wire();
            this.partition = partition;
            this.leader = leader;
            this.deadlineNanos = world.nowNanos() + TIMEOUT_NANOS;
        }

        private StoredLog log() {
            return leader.replica(partition).map(ReplicaView::stored).orElse(StoredLog.EMPTY);
        }

        void hold() {
            awaitAppend(log().end(), wire.holdReplication(leader.id()));
        }

        private void awaitAppend(long offset, Runnable release) {
            StoredBatch appended = log().at(offset).orElse(null);
            if (context.isHealed() || !leader.running() || world.nowNanos() > deadlineNanos) {
                release.run();
            } else if (appended == null) {
                world.at(POLL_NANOS, () -> awaitAppend(offset, release));
            } else if (LostTail.this == MARKER && !appended.isMarker()) {
                release.run();
                world.at(POLL_NANOS, this::holdOnceReplicated);
            } else {
                context.healAfter(context.between(0, lingerMsMax), () -> kill(release));
            }
        }

        /** A transaction's marker can follow its batches only once they are committed. */
        private void holdOnceReplicated() {
            boolean waits = leader.replica(partition)
                    .flatMap(ReplicaView::status)
                    .filter(status -> status.highWatermark() < status.logEnd())
                    .isPresent();
            if (waits && world.nowNanos() < deadlineNanos) {
                world.at(POLL_NANOS / 5, this::holdOnceReplicated);
            } else {
                hold();
            }
        }

        private void kill(Runnable release) {
            if (!context.isHealed()) {
                leader.kill();
                context.nodes().forEach(node -> wire.reset(node.id(), leader.id())); // drops the withheld responses
                context.countInjected(kind);
                context.healAfter(context.between(500, 3_000), leader::start);
            }
            release.run();
        }
    }
}
