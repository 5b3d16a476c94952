package io.flotilla.sim.fault;

import io.flotilla.broker.isr.LeaderState;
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

    private static final long LOOK_NANOS = 2 * World.MS;
    private static final long PATIENCE_NANOS = 10 * World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        int controller = site.around().metadata().log().leader();
        List<Node> joiners = site.nodes().stream()
                .filter(node -> node.running() && node.id() != controller)
                .toList();
        if (joiners.isEmpty()) {
            return false;
        }
        Node joiner = joiners.get(site.random().nextInt(joiners.size()));
        joiner.kill();
        site.healAfter(site.between(300, 2_500), () -> {
            joiner.start();
            if (!site.isHealed()) {
                slowDownProposals(site, joiner, controller);
                awaitProposal(site, joiner, controller, site.around().world().nowNanos() + PATIENCE_NANOS);
            }
        });
        return false; // counted when the broker restarts during a proposal
    }

    private static void slowDownProposals(Site site, Node joiner, int controller) {
        Links links = site.around().network().links();
        for (Node leader : site.nodes()) {
            if (leader != joiner && leader.id() != controller) {
                links.clog(leader.id(), controller, site.between(50, 300));
                site.healAfter(PATIENCE_NANOS, () -> links.clog(leader.id(), controller, 0));
            }
        }
    }

    private static void awaitProposal(Site site, Node joiner, int controller, long untilNanos) {
        World world = site.around().world();
        if (site.isHealed() || world.nowNanos() > untilNanos || !joiner.running()) {
            return;
        }
        List<Node> leaders = site.nodes().stream()
                .filter(node -> node.id() != controller && proposes(node, joiner.id()))
                .toList();
        if (leaders.isEmpty()) {
            world.at(LOOK_NANOS, () -> awaitProposal(site, joiner, controller, untilNanos));
        } else {
            restart(site, joiner, leaders, controller);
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

    private static void restart(Site site, Node joiner, List<Node> leaders, int controller) {
        long epoch = joiner.brokerEpoch();
        if (site.random().nextBoolean()) {
            joiner.kill();
        } else {
            joiner.crash();
        }
        site.struck(KIND);
        List<CutWay> proposals = new ArrayList<>();
        for (Node leader : leaders) {
            proposals.add(CutWay.cut(site, leader.id(), controller, site.between(2_000, 4_000)));
            CutWay.cut(site, joiner.id(), leader.id(), site.between(2_000, 5_000));
        }
        site.healAfter(site.between(1, 50), () -> {
            joiner.start();
            awaitService(site, joiner.id(), epoch, proposals);
        });
    }

    /** Releases the proposals once a later incarnation of the broker is unfenced. */
    private static void awaitService(Site site, int broker, long epoch, List<CutWay> proposals) {
        boolean serves = site.image()
                .brokers()
                .broker(broker)
                .filter(BrokerRegistration::eligible)
                .filter(later -> later.epoch() > epoch)
                .isPresent();
        if (serves) {
            proposals.forEach(CutWay::heal);
        } else if (proposals.stream().anyMatch(CutWay::isCut)) {
            site.around().world().at(LOOK_NANOS, () -> awaitService(site, broker, epoch, proposals));
        }
    }
}
