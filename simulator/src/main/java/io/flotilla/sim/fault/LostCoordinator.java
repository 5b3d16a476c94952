package io.flotilla.sim.fault;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.group.Groups;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Forces a coordinator failover in one of two ways. Either the coordinator is cut off from the other nodes and the
 * members, but keeps serving other clients. Or its replication is delayed and it then loses power, so that the
 * followers hold acknowledged commits without knowing that they are committed.
 */
final class LostCoordinator implements Fault {
    @Override
    public String kind() {
        return "coordinator-lost";
    }

    @Override
    public boolean strike(Site site) {
        List<PartitionState> places = site.image()
                .topics()
                .named(InternalTopics.CONSUMER_OFFSETS)
                .map(topic -> List.copyOf(topic.partitions()))
                .orElse(List.of());
        if (places.isEmpty()) {
            return false;
        }
        int leader = places.get(site.random().nextInt(places.size())).leader();
        for (Node node : site.nodes()) {
            if (node.id() == leader && node.running()) {
                List<Node> others =
                        site.nodes().stream().filter(other -> other != node).toList();
                if (site.random().nextBoolean()) {
                    cutOff(site, node, others);
                } else {
                    loseBehindSlowLinks(site, node, others);
                }
                return true;
            }
        }
        return false;
    }

    private static void cutOff(Site site, Node node, List<Node> others) {
        long nanos = site.between(9_000, 13_000);
        IntStream members = Arrays.stream(site.clients()).filter(Groups::isMember);
        IntStream.concat(others.stream().mapToInt(Node::id), members).forEach(host -> {
            CutWay.cut(site, node.id(), host, nanos);
            CutWay.cut(site, host, node.id(), nanos);
        });
    }

    private static void loseBehindSlowLinks(Site site, Node node, List<Node> others) {
        Links links = site.around().network().links();
        long lateNanos = site.between(200, 1_000);
        others.forEach(other -> links.clog(node.id(), other.id(), lateNanos));
        site.healAfter(2 * lateNanos + site.between(0, 1_000), () -> {
            others.forEach(other -> links.clog(node.id(), other.id(), 0));
            if (!site.isHealed() && node.running()) {
                node.powerOff();
                site.healAfter(site.between(500, 5_000), () -> {
                    node.powerOn();
                    node.start();
                });
            }
        });
    }
}
