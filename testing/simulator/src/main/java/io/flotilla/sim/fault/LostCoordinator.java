package io.flotilla.sim.fault;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.group.Groups;
import io.flotilla.sim.kv.SimulatedKv;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.schema.SimulatedSchemas;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Forces a coordinator failover in one of two ways. Either the coordinator is cut off from the other nodes and the
 * members, but keeps serving other clients. Or its replication is delayed and it then loses power, so that the
 * followers hold acknowledged commits without knowing that they are committed.
 */
record LostCoordinator(String kind, String topic) implements Fault {
    static final Fault OF_GROUPS = new LostCoordinator("coordinator-lost", InternalTopics.CONSUMER_OFFSETS);
    static final Fault OF_TRANSACTIONS =
            new LostCoordinator("transaction-coordinator-lost", InternalTopics.TRANSACTION_STATE);

    static final Fault OF_KV = new LostCoordinator("kv-leader-lost", InternalTopics.KV);
    static final Fault OF_SCHEMAS = new LostCoordinator("schema-coordinator-lost", InternalTopics.SCHEMAS);
    static final Fault OF_MANIFESTS = new LostCoordinator("manifest-coordinator-lost", InternalTopics.REMOTE);

    @Override
    public boolean inject(FaultContext context) {
        List<PartitionState> places = context.image()
                .topics()
                .named(topic)
                .map(found -> List.copyOf(found.partitions()))
                .orElse(List.of());
        if (places.isEmpty()) {
            return false;
        }
        int leader = places.get(context.random().nextInt(places.size())).leader();
        for (Node node : context.nodes()) {
            if (node.id() == leader && node.running()) {
                List<Node> others =
                        context.nodes().stream().filter(other -> other != node).toList();
                if (context.random().nextBoolean()) {
                    cutOff(context, node, others);
                } else {
                    loseBehindSlowLinks(context, node, others);
                }
                return true;
            }
        }
        return false;
    }

    private static void cutOff(FaultContext context, Node node, List<Node> others) {
        long nanos = context.between(9_000, 13_000);
        IntStream members = Arrays.stream(context.clients())
                .filter(host -> Groups.isMember(host) || SimulatedKv.isWriter(host) || SimulatedSchemas.isWriter(host));
        IntStream.concat(others.stream().mapToInt(Node::id), members).forEach(host -> {
            LinkCut.cut(context, node.id(), host, nanos);
            LinkCut.cut(context, host, node.id(), nanos);
        });
    }

    private static void loseBehindSlowLinks(FaultContext context, Node node, List<Node> others) {
        Links links = context.env().network().links();
        long lateNanos = context.between(200, 1_000);
        others.forEach(other -> links.delay(node.id(), other.id(), lateNanos));
        context.healAfter(2 * lateNanos + context.between(0, 1_000), () -> {
            others.forEach(other -> links.delay(node.id(), other.id(), 0));
            if (!context.isHealed() && node.running()) {
                node.powerOff();
                context.healAfter(context.between(500, 5_000), () -> {
                    node.powerOn();
                    node.start();
                });
            }
        });
    }
}
