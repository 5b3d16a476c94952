package io.flotilla.sim.fault;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * Restarts a broker just after leaders have proposed adding it to the ISR. The proposals reach the controller only once
 * the new incarnation, which has fetched nothing, is unfenced, so they must be rejected (R5, KIP-903). The broker is
 * first killed once to remove it from the ISR.
 */
final class RestartedJoiner implements Fault {
    static final String KIND = "joiner-restarted";

    private static final long POLL_NANOS = 2 * World.MS;
    private static final long TIMEOUT_NANOS = 10 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        int controller = context.env().metadata().log().leader();
        List<Node> joiners = context.nodes().stream()
                .filter(node -> node.running() && node.id() != controller)
                .toList();
        if (joiners.isEmpty()) {
            return false;
        }
        Node joiner = joiners.get(context.random().nextInt(joiners.size()));
        joiner.kill();
        context.healAfter(context.between(300, 2_500), () -> {
            joiner.start();
            if (!context.isHealed()) {
                slowDownProposals(context, joiner, controller);
                awaitProposal(context, joiner, controller, context.env().world().nowNanos() + TIMEOUT_NANOS);
            }
        });
        return false; // counted when the broker restarts during a proposal
    }

    private static void slowDownProposals(FaultContext context, Node joiner, int controller) {
        Links links = context.env().network().links();
        for (Node leader : context.nodes()) {
            if (leader != joiner && leader.id() != controller) {
                links.delay(leader.id(), controller, context.between(50, 300));
                context.healAfter(TIMEOUT_NANOS, () -> links.delay(leader.id(), controller, 0));
            }
        }
    }

    private static void awaitProposal(FaultContext context, Node joiner, int controller, long untilNanos) {
        World world = context.env().world();
        if (context.isHealed() || world.nowNanos() > untilNanos || !joiner.running()) {
            return;
        }
        List<Node> leaders = context.nodes().stream()
                .filter(node -> node.id() != controller && proposes(node, joiner.id()))
                .toList();
        if (leaders.isEmpty()) {
            world.at(POLL_NANOS, () -> awaitProposal(context, joiner, controller, untilNanos));
        } else {
            restart(context, joiner, leaders, controller);
        }
    }

    private static boolean proposes(Node leader, int broker) {
        return leader.replicas().stream()
                .flatMap(replica -> replica.leadership().stream())
                .anyMatch(leadership -> joins(leadership, broker));
    }

    private static boolean joins(LeaderState leader, int broker) {
        return leader.maximalIsr().contains(broker) && !leader.committed().isr().contains(broker);
    }

    private static void restart(FaultContext context, Node joiner, List<Node> leaders, int controller) {
        long epoch = joiner.brokerEpoch();
        if (context.random().nextBoolean()) {
            joiner.kill();
        } else {
            joiner.crash();
        }
        context.countInjected(KIND);
        List<LinkCut> proposals = new ArrayList<>();
        for (Node leader : leaders) {
            proposals.add(LinkCut.cut(context, leader.id(), controller, context.between(2_000, 4_000)));
            LinkCut.cut(context, joiner.id(), leader.id(), context.between(2_000, 5_000));
        }
        context.healAfter(context.between(1, 50), () -> {
            joiner.start();
            awaitService(context, joiner.id(), epoch, proposals);
        });
    }

    /** Releases the proposals once a later incarnation of the broker is unfenced. */
    private static void awaitService(FaultContext context, int broker, long epoch, List<LinkCut> proposals) {
        boolean serves = context.image()
                .brokers()
                .broker(broker)
                .filter(BrokerRegistration::eligible)
                .filter(later -> later.epoch() > epoch)
                .isPresent();
        if (serves) {
            proposals.forEach(LinkCut::heal);
        } else if (proposals.stream().anyMatch(LinkCut::isCut)) {
            context.env().world().at(POLL_NANOS, () -> awaitService(context, broker, epoch, proposals));
        }
    }
}
