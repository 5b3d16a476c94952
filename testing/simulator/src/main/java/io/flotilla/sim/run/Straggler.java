package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.rpc.LateCalls;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongConsumer;

/**
 * Isolates an in-sync follower from its leader in an otherwise healthy cluster. It must leave the ISR within about
 * {@code replica.lag.time.max.ms}, or acks=all would wait for it indefinitely (R17).
 */
final class Straggler {
    /** The lag limit of 3 s, plus time to detect the lag and commit the proposal on a briefly slow leader. */
    private static final long LEAVES_NANOS_MAX = 8 * World.SECOND;

    private static final long QUIET_NANOS_MAX = 20 * World.SECOND;

    /** Longer than a restart, and shorter than the timeout of an AlterPartition request. */
    private static final long PROPOSAL_DELAY_NANOS = 1_500 * World.MS;

    private final Cluster cluster;
    private final PartitionId partition;
    private final int leader;
    private final int follower;

    private Straggler(Cluster cluster, PartitionId partition, int leader, int follower) {
        this.cluster = cluster;
        this.partition = partition;
        this.leader = leader;
        this.follower = follower;
    }

    /** Picks a random follower. Neither it nor its leader is the active controller, which both must reach. */
    static Optional<Straggler> drawn(Cluster cluster, Random random) {
        int controller = cluster.leader().orElse(-1);
        List<Straggler> all = new ArrayList<>();
        for (PartitionId partition : cluster.partitions()) {
            PartitionState state = cluster.controller().partition(partition).orElseThrow();
            for (int follower : state.isr()) {
                if (follower != state.leader()
                        && follower != controller
                        && state.hasLeader()
                        && state.leader() != controller) {
                    all.add(new Straggler(cluster, partition, state.leader(), follower));
                }
            }
        }
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
    }

    /** Cuts the link until the follower has left the ISR, then restores it; throws on timeout. */
    void mustLeave(LongConsumer passUntil) {
        Links links = cluster.env().network().links();
        links.cut(leader, follower);
        links.cut(follower, leader);
        cluster.env().world().trace().say("run", "cuts follower %d of %s from %d", follower, partition, leader);
        long startNanos = cluster.nowNanos();
        long sinceNanos = startNanos;
        while (remains()) {
            if (!lags()) {
                sinceNanos = cluster.nowNanos(); // no record has been written yet
                if (sinceNanos - startNanos >= QUIET_NANOS_MAX) {
                    break; // the partition is idle, so the follower does not lag
                }
            }
            if (cluster.nowNanos() - sinceNanos >= LEAVES_NANOS_MAX) {
                throw new Violation(
                        "StragglerLeaves",
                        "broker %d has not reached the leader of %s, broker %d, for %d s, and is in sync: %s"
                                .formatted(
                                        follower,
                                        partition,
                                        leader,
                                        (cluster.nowNanos() - sinceNanos) / World.SECOND,
                                        cluster.controller().partition(partition)));
            }
            passUntil.accept(cluster.nowNanos() + World.SECOND / 4);
        }
        links.join(leader, follower);
        links.join(follower, leader);
    }

    /**
     * Restarts the follower while the proposal to add it to the ISR is in flight, so that the controller rejects it
     * (R5). No later fault changes the partition, so the follower rejoins only if the leader proposes again (R12).
     */
    void restartWhileRejoining(LongConsumer passUntil) {
        LateCalls calls = cluster.env().network().wire().lateCalls();
        calls.delay(LateCalls.Method.ALTER_PARTITION, () -> new LateCalls.Delay(PROPOSAL_DELAY_NANOS, 0, 0));
        long deadlineNanos = cluster.nowNanos() + QUIET_NANOS_MAX;
        while (!isInMaximalIsr() && cluster.nowNanos() < deadlineNanos) {
            passUntil.accept(cluster.nowNanos() + 20 * World.MS);
        }
        Node node = cluster.machines().stream()
                .filter(each -> each.id() == follower)
                .findFirst()
                .orElseThrow();
        node.kill();
        passUntil.accept(cluster.nowNanos() + 20 * World.MS);
        calls.delay(LateCalls.Method.ALTER_PARTITION, () -> LateCalls.Delay.NONE);
        node.start();
        passUntil.accept(cluster.nowNanos() + 2 * PROPOSAL_DELAY_NANOS);
    }

    private boolean isInMaximalIsr() {
        return cluster.node(leader)
                .replica(partition)
                .flatMap(ReplicaView::leadership)
                .filter(state -> state.maximalIsr().contains(follower))
                .isPresent();
    }

    private boolean remains() {
        return cluster.controller()
                .partition(partition)
                .filter(state -> state.leader() == leader && state.isr().contains(follower))
                .isPresent();
    }

    private boolean lags() {
        long held = cluster.node(follower)
                .replica(partition)
                .flatMap(ReplicaView::status)
                .map(status -> status.logEnd())
                .orElse(0L);
        return cluster.node(leader)
                .replica(partition)
                .flatMap(ReplicaView::status)
                .filter(status -> status.logEnd() > held)
                .isPresent();
    }
}
