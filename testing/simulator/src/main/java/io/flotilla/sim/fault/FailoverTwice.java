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

    private static final long POLL_NANOS = 2 * World.MS;
    private static final long TIMEOUT_NANOS = 5 * World.SECOND;

    /**
     * @param behind the follower that is made to lag
     * @param ahead the follower that keeps up
     */
    record Roles(PartitionId partition, Node leader, Node behind, Node ahead) {
        /** Adds this delay to the link from the leader to the lagging follower; 0 removes it. */
        void lag(FaultContext context, long nanos) {
            context.env().network().links().delay(leader.id(), behind.id(), nanos);
        }
    }

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        Roles roles = anyRoles(context).orElse(null);
        if (roles == null) {
            return false;
        }
        roles.lag(context, context.between(300, 1_200));
        boolean slow = context.random().nextBoolean();
        if (slow) {
            roles.ahead().slowBy(10 + context.random().nextInt(90));
        }
        LinkCut[] cuts = new LinkCut[2];
        context.healAfter(context.between(200, 1_000), () -> {
            roles.lag(context, 0);
            if (!context.isHealed() && roles.leader().running()) {
                if (!slow) {
                    cuts[0] = LinkCut.cut(
                            context, roles.behind().id(), roles.ahead().id(), TIMEOUT_NANOS);
                    cuts[1] = LinkCut.cut(
                            context, roles.ahead().id(), roles.behind().id(), TIMEOUT_NANOS);
                }
                roles.leader().kill();
                context.healAfter(context.between(50, 1_000), roles.leader()::start);
                awaitSuccessor(context, roles, cuts, context.env().world().nowNanos() + TIMEOUT_NANOS);
            }
        });
        if (slow) {
            context.healAfter(context.between(1_000, 4_000), () -> roles.ahead().slowBy(1));
        }
        return false; // counted when the second leader is killed
    }

    /** Picks a leader and two of its in-sync followers at random. */
    static Optional<Roles> anyRoles(FaultContext context) {
        return context.anyOf(candidates(context));
    }

    private static List<Roles> candidates(FaultContext context) {
        List<Roles> candidates = new ArrayList<>();
        for (PartitionId partition : context.partitions()) {
            PartitionState state = context.image().topics().partition(partition).orElseThrow();
            List<Node> members = context.nodes().stream()
                    .filter(node -> node.running() && state.isr().contains(node.id()))
                    .toList();
            for (Node leader : members) {
                for (Node behind : members) {
                    for (Node ahead : members) {
                        if (leader.id() == state.leader() && behind != leader && ahead != leader && ahead != behind) {
                            candidates.add(new Roles(partition, leader, behind, ahead));
                        }
                    }
                }
            }
        }
        return candidates;
    }

    private static void awaitSuccessor(FaultContext context, Roles roles, LinkCut[] cuts, long untilNanos) {
        World world = context.env().world();
        boolean over = context.isHealed()
                || world.nowNanos() > untilNanos
                || !roles.behind().running();
        boolean aheadLeads = leads(roles.ahead(), roles.partition());
        if (over || aheadLeads) {
            join(cuts);
        } else if (leads(roles.behind(), roles.partition()) && hasAppended(roles)) {
            roles.behind().kill();
            context.countInjected(KIND);
            join(cuts);
            crashSometimes(context, roles.ahead());
            context.healAfter(context.between(300, 3_000), () -> {
                roles.behind().start();
                crashSometimes(context, roles.behind());
            });
        } else {
            world.at(POLL_NANOS, () -> awaitSuccessor(context, roles, cuts, untilNanos));
        }
    }

    /** In half of the cases, crashes the node at about the time that it truncates to the new leader's log. */
    private static void crashSometimes(FaultContext context, Node node) {
        if (!context.isHealed() && context.random().nextBoolean()) {
            context.healAfter(context.between(200, 2_500), () -> {
                if (!context.isHealed()) {
                    node.crash();
                }
                node.start();
            });
        }
    }

    private static void join(LinkCut[] cuts) {
        for (LinkCut cut : cuts) {
            if (cut != null) {
                cut.heal();
            }
        }
    }

    private static boolean leads(Node node, PartitionId partition) {
        return node.replica(partition).filter(ReplicaView::leadsByController).isPresent();
    }

    private static boolean hasAppended(Roles roles) {
        return roles.behind()
                .replica(roles.partition())
                .flatMap(ReplicaView::leadership)
                .filter(leader -> leader.logEnd() > leader.epochStart())
                .isPresent();
    }
}
