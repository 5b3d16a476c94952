package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.Firewall;
import io.flotilla.chaos.fault.Target.Victim;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Silently drops some of a node's packets, so that connections hang instead of closing. */
public record NetworkPartition(Target target, Shape shape) implements Fault {
    /** The internal and Raft listeners. */
    private static final String CLUSTER_PORTS = "-p tcp --dport 9093:9094";

    /** Which traffic is dropped. */
    public enum Shape {
        /** All traffic, including client traffic. */
        FULL,
        /** Everything to and from the other nodes. Clients still reach the node. */
        PEERS,
        /** Everything to and from one other node. The third node reaches both. */
        PARTIAL,
        /** Connections from other nodes. The node's own connections, and so its heartbeats, still work. */
        INBOUND,
        /** Connections to other nodes. */
        OUTBOUND
    }

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        ContainerNode node = nemesis.cluster().node(victim.node());
        List<ContainerNode> peers = new ArrayList<>(nemesis.cluster().nodes());
        peers.remove(node);
        if (shape == Shape.PARTIAL) {
            peers = List.of(peers.get(nemesis.random().nextInt(peers.size())));
            victim = new Victim(
                    node.id(),
                    victim.role() + ", cut off from node " + peers.get(0).id());
        }
        List<String> rules = rules(peers.stream().map(ContainerNode::address).collect(Collectors.joining(",")));
        Firewall firewall = node.firewall();
        nemesis.inject(
                victim.fault("partition (" + shape.name().toLowerCase(Locale.ROOT) + ")"),
                () -> {
                    for (String rule : rules) {
                        firewall.drop(rule);
                    }
                },
                () -> {
                    nemesis.awaitFailover();
                    nemesis.await(() -> firewall.droppedPackets() > 0 ? "" : "no packet has matched " + rules);
                },
                firewall::clear);
    }

    private List<String> rules(String peers) {
        return switch (shape) {
            case FULL -> List.of("INPUT ! -i lo", "OUTPUT ! -o lo");
            case PEERS, PARTIAL -> List.of("INPUT -s " + peers, "OUTPUT -d " + peers);
            case INBOUND -> List.of("INPUT -s " + peers + " " + CLUSTER_PORTS);
            case OUTBOUND -> List.of("OUTPUT -d " + peers + " " + CLUSTER_PORTS);
        };
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.FIREWALL);
    }
}
