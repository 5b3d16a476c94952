package io.flotilla.sim.invariant;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.Election;
import io.flotilla.sim.check.LeaderAck;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A leader that was replaced while it was paused loses no record that was sent during or after the pause, and that it
 * acknowledged with acks=1 (R22). This holds for a session timeout, after which it may have given up on the controller.
 */
public final class NoStaleAck implements Predicate, RunObserver {
    /** Half of the probe timeout. A shorter pause causes no election, but may coincide with one. */
    private static final long PAUSE_NANOS_MIN = 400 * World.MS;

    private static final long SESSION_NANOS = 3 * World.SECOND;

    private record Pause(long fromNanos, long untilNanos) {}

    /** @param history replaced after a permitted loss */
    private record Promise(PartitionId partition, PartitionHistory history, int leader, LeaderAck ack) {}

    private record Leadership(int leader, long sinceNanos) {}

    private final ClusterView cluster;
    private final Map<Integer, Pause> lastPauses = new TreeMap<>();

    /** By leader epoch. */
    private final Map<PartitionId, TreeMap<Integer, Leadership>> leaderships = new TreeMap<>();

    private final List<Promise> promises = new ArrayList<>();

    public NoStaleAck(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void paused(int node, long untilNanos) {
        Pause last = lastPauses.get(node);
        long now = cluster.nowNanos();
        lastPauses.put(node, new Pause(last != null && now < last.untilNanos() ? last.fromNanos() : now, untilNanos));
    }

    @Override
    public void ending(NodeView node) {
        lastPauses.remove(node.id());
    }

    @Override
    public void elected(PartitionId partition, Election election) {
        leaderships(partition).put(election.leaderEpoch(), new Leadership(election.leader(), cluster.nowNanos()));
    }

    private TreeMap<Integer, Leadership> leaderships(PartitionId partition) {
        return leaderships.computeIfAbsent(partition, id -> new TreeMap<>());
    }

    @Override
    public void ackedByLeader(PartitionId partition, LeaderAck ack) {
        Leadership own = leaderships(partition).get(ack.leaderEpoch());
        var next = leaderships(partition).higherEntry(ack.leaderEpoch());
        if (own == null || next == null || !cluster.losses().mustKeep(partition)) {
            return;
        }
        Pause pause = lastPauses.get(own.leader());
        if (pause != null
                && pause.untilNanos() - pause.fromNanos() >= PAUSE_NANOS_MIN
                && next.getValue().sinceNanos() <= pause.untilNanos()
                && ack.sentAtNanos() >= pause.fromNanos()
                && cluster.nowNanos() < pause.untilNanos() + SESSION_NANOS) {
            promises.add(new Promise(partition, cluster.histories().of(partition), own.leader(), ack));
        }
    }

    @Override
    public void wholeLogs(ClusterView view) {
        promises.removeIf(promise -> !view.losses().mustKeep(promise.partition())
                || view.histories().of(promise.partition()) != promise.history());
        for (Promise promise : promises) {
            LeaderAck ack = promise.ack();
            promise.history()
                    .committedAt(ack.offset())
                    .flatMap(batch -> batch.recordAt(ack.offset()))
                    .ifPresent(committed -> check(
                            committed.value() == ack.value(),
                            "broker %d was replaced during a pause, yet returned %s for %s, where %d is committed",
                            promise.leader(),
                            ack,
                            promise.partition(),
                            committed.value()));
        }
    }
}
