package io.flotilla.sim.fault;

import io.flotilla.broker.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.fault.FailoverTwice.Cast;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;

/**
 * Makes a follower truncate to its new leader's log, after a bit flip has made an earlier batch appear to extend past
 * the truncation point (R19). If the follower truncates at that batch, the new leader is killed before the follower can
 * fetch the lost records again.
 */
final class SpoiledCut implements Fault {
    static final String KIND = "cut-spoiled";

    private static final long LOOK_NANOS = 2 * World.MS;
    private static final long PATIENCE_NANOS = 5 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        Cast cast = FailoverTwice.anyCast(site).orElse(null);
        if (cast == null) {
            return false;
        }
        cast.lag(site, site.between(300, 1_200));
        site.healAfter(site.between(200, 1_000), () -> {
            cast.lag(site, 0);
            if (!site.isHealed() && cast.leader().running() && spoil(site, cast)) {
                cast.leader().kill();
                site.healAfter(site.between(1_000, 4_000), cast.leader()::start);
                clogAnswers(site, cast);
                long untilNanos = site.around().world().nowNanos() + PATIENCE_NANOS;
                awaitLoss(site, cast, committed(cast.ahead(), cast.partition()), untilNanos);
            }
        });
        return false; // counted when the bit is flipped
    }

    private static boolean spoil(Site site, Cast cast) {
        int victim = cast.ahead().id();
        boolean spoiled = site.losses().mayDestroy(victim, cast.partition())
                && cast.ahead().drives().stream()
                        .anyMatch(drive -> drive.stretchBatch(cast.partition(), site.random()));
        if (spoiled) {
            site.losses().spoil(victim, cast.partition());
            site.struck(KIND);
        }
        return spoiled;
    }

    /** Delays the new leader's responses, so that a follower that truncated too much cannot refetch at once. */
    private static void clogAnswers(Site site, Cast cast) {
        Links links = site.around().network().links();
        links.clog(cast.behind().id(), cast.ahead().id(), 20 * World.MS);
        site.healAfter(
                PATIENCE_NANOS,
                () -> links.clog(cast.behind().id(), cast.ahead().id(), 0));
    }

    private static void awaitLoss(Site site, Cast cast, long committed, long untilNanos) {
        World world = site.around().world();
        if (site.isHealed() || world.nowNanos() > untilNanos || !cast.ahead().running()) {
            return;
        }
        if (end(cast.ahead(), cast.partition()) < committed) {
            cast.behind().kill();
            site.healAfter(site.between(500, 3_000), cast.behind()::start);
        } else {
            world.at(LOOK_NANOS, () -> awaitLoss(site, cast, committed, untilNanos));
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
