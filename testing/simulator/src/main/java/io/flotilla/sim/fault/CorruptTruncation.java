package io.flotilla.sim.fault;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.fault.FailoverTwice.Roles;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;

/**
 * Makes a follower truncate to its new leader's log, after a bit flip has made an earlier batch appear to extend past
 * the truncation point (R19). If the follower wrongly truncates that batch too, the new leader is killed before the
 * follower can fetch the lost records again.
 */
final class CorruptTruncation implements Fault {
    static final String KIND = "cut-spoiled";

    private static final long POLL_NANOS = 2 * World.MS;
    private static final long TIMEOUT_NANOS = 5 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        Roles roles = FailoverTwice.anyRoles(context).orElse(null);
        if (roles == null) {
            return false;
        }
        roles.lag(context, context.between(300, 1_200));
        context.healAfter(context.between(200, 1_000), () -> {
            roles.lag(context, 0);
            if (!context.isHealed() && roles.leader().running() && corrupt(context, roles)) {
                roles.leader().kill();
                context.healAfter(context.between(1_000, 4_000), roles.leader()::start);
                delayResponses(context, roles);
                long untilNanos = context.env().world().nowNanos() + TIMEOUT_NANOS;
                awaitLoss(context, roles, committed(roles.ahead(), roles.partition()), untilNanos);
            }
        });
        return false; // counted when the bit is flipped
    }

    private static boolean corrupt(FaultContext context, Roles roles) {
        int victim = roles.ahead().id();
        boolean corrupted = context.losses().mayDestroy(victim, roles.partition())
                && roles.ahead().drives().stream()
                        .anyMatch(drive -> drive.stretchBatch(roles.partition(), context.random()));
        if (corrupted) {
            context.losses().corrupt(victim, roles.partition());
            context.countInjected(KIND);
        }
        return corrupted;
    }

    /** Delays the new leader's responses, so that a follower that truncated too much cannot refetch at once. */
    private static void delayResponses(FaultContext context, Roles roles) {
        Links links = context.env().network().links();
        links.delay(roles.behind().id(), roles.ahead().id(), 20 * World.MS);
        context.healAfter(
                TIMEOUT_NANOS,
                () -> links.delay(roles.behind().id(), roles.ahead().id(), 0));
    }

    private static void awaitLoss(FaultContext context, Roles roles, long committed, long untilNanos) {
        World world = context.env().world();
        if (context.isHealed()
                || world.nowNanos() > untilNanos
                || !roles.ahead().running()) {
            return;
        }
        if (end(roles.ahead(), roles.partition()) < committed) {
            roles.behind().kill();
            context.healAfter(context.between(500, 3_000), roles.behind()::start);
        } else {
            world.at(POLL_NANOS, () -> awaitLoss(context, roles, committed, untilNanos));
        }
    }

    private static long committed(Node node, PartitionId partition) {
        return node.replica(partition)
                .flatMap(ReplicaView::status)
                .map(PartitionStatus::highWatermark)
                .orElse(0L);
    }

    private static long end(Node node, PartitionId partition) {
        return node.replica(partition)
                .flatMap(ReplicaView::status)
                .map(PartitionStatus::logEnd)
                .orElse(Long.MAX_VALUE);
    }
}
