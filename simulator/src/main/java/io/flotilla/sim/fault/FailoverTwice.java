package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Kills a leader while one follower lags behind another, then kills the lagging follower once it leads and has appended
 * unreplicated records. The logs then diverge both within an epoch and after it (KIP-279), and the follower that is
 * ahead must truncate records that it may still be fsyncing.
 */
final class FailoverTwice implements Fault {
    static final String KIND = "failover-twice";

    private static final long LOOK_NANOS = 2 * World.MS;
    private static final long PATIENCE_NANOS = 5 * World.SECOND;

    /**
     * @param behind the follower that is made to lag
     * @param ahead the follower that keeps up
     */
    record Cast(PartitionId partition, Node leader, Node behind, Node ahead) {
        /** Adds this delay to the link from the leader to the lagging follower; 0 removes it. */
        void lag(Site site, long nanos) {
            site.around().network().links().clog(leader.id(), behind.id(), nanos);
        }
    }

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        Cast cast = anyCast(site).orElse(null);
        if (cast == null) {
            return false;
        }
        cast.lag(site, site.between(300, 1_200));
        boolean slow = site.random().nextBoolean();
        if (slow) {
            cast.ahead().slowBy(10 + site.random().nextInt(90));
        }
        CutWay[] apart = new CutWay[2];
        site.healAfter(site.between(200, 1_000), () -> {
            cast.lag(site, 0);
            if (!site.isHealed() && cast.leader().running()) {
                if (!slow) {
                    apart[0] = CutWay.cut(site, cast.behind().id(), cast.ahead().id(), PATIENCE_NANOS);
                    apart[1] = CutWay.cut(site, cast.ahead().id(), cast.behind().id(), PATIENCE_NANOS);
                }
                cast.leader().kill();
                site.healAfter(site.between(50, 1_000), cast.leader()::start);
                awaitSuccessor(site, cast, apart, site.around().world().nowNanos() + PATIENCE_NANOS);
            }
        });
        if (slow) {
            site.healAfter(site.between(1_000, 4_000), () -> cast.ahead().slowBy(1));
        }
        return false; // counted when the second leader is killed
    }

    /** Picks a leader and two of its in-sync followers at random. */
    static Optional<Cast> anyCast(Site site) {
        return site.anyOf(casts(site));
    }

    private static List<Cast> casts(Site site) {
        List<Cast> casts = new ArrayList<>();
        for (PartitionId partition : site.partitions()) {
            PartitionState state = site.image().topics().partition(partition).orElseThrow();
            List<Node> members = site.nodes().stream()
                    .filter(node -> node.running() && state.isr().contains(node.id()))
                    .toList();
            for (Node leader : members) {
                for (Node behind : members) {
                    for (Node ahead : members) {
                        if (leader.id() == state.leader() && behind != leader && ahead != leader && ahead != behind) {
                            casts.add(new Cast(partition, leader, behind, ahead));
                        }
                    }
                }
            }
        }
        return casts;
    }

    private static void awaitSuccessor(Site site, Cast cast, CutWay[] apart, long untilNanos) {
        World world = site.around().world();
        boolean over = site.isHealed()
                || world.nowNanos() > untilNanos
                || !cast.behind().running();
        boolean aheadLeads = leads(cast.ahead(), cast.partition());
        if (over || aheadLeads) {
            join(apart);
        } else if (leads(cast.behind(), cast.partition()) && hasAppended(cast)) {
            cast.behind().kill();
            site.struck(KIND);
            join(apart);
            crashSometimes(site, cast.ahead());
            site.healAfter(site.between(300, 3_000), () -> {
                cast.behind().start();
                crashSometimes(site, cast.behind());
            });
        } else {
            world.at(LOOK_NANOS, () -> awaitSuccessor(site, cast, apart, untilNanos));
        }
    }

    /** Times the crash to fall near the node's truncation to the new leader's log. */
    private static void crashSometimes(Site site, Node node) {
        if (!site.isHealed() && site.random().nextBoolean()) {
            site.healAfter(site.between(200, 2_500), () -> {
                if (!site.isHealed()) {
                    node.crash();
                }
                node.start();
            });
        }
    }

    private static void join(CutWay[] apart) {
        for (CutWay way : apart) {
            if (way != null) {
                way.heal();
            }
        }
    }

    private static boolean leads(Node node, PartitionId partition) {
        return node.replica(partition).filter(ReplicaView::leadsByController).isPresent();
    }

    private static boolean hasAppended(Cast cast) {
        return cast.behind()
                .replica(cast.partition())
                .flatMap(ReplicaView::leadership)
                .filter(leader -> leader.logEnd() > leader.epochStart())
                .isPresent();
    }
}
