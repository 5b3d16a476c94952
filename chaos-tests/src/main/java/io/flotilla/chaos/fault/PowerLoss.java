package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.history.Mop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** Stops all nodes at once and discards everything that they have not fsynced. */
public record PowerLoss() implements Fault {
    private static final String CANARY = "not fsynced";

    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        ContainerCluster cluster = nemesis.cluster();
        TrashedTopic trashed = TrashedTopic.create(nemesis);
        nemesis.inject(
                new Mop.Fault("power loss", cluster.nodeIds(), "page caches discarded", false),
                () -> {
                    // Pause first, so that no node can react to the failure of its disk or of another node.
                    cluster.onAllNodes(ContainerNode::pause);
                    cluster.onAllNodes(node -> {
                        Files.writeString(canary(node), CANARY);
                        node.disk().cutPower();
                    });
                    for (ContainerNode node : cluster.nodes()) {
                        nemesis.kill(node);
                    }
                },
                () -> remount(cluster),
                () -> {
                    for (ContainerNode node : cluster.nodes()) {
                        nemesis.start(node);
                    }
                });
        trashed.awaitKept(cluster.nodeIds());
    }

    private static void remount(ContainerCluster cluster) throws IOException {
        boolean discarded = false;
        for (ContainerNode node : cluster.nodes()) {
            node.disk().remount();
            discarded |= !Files.exists(canary(node))
                    || !Files.readString(canary(node)).equals(CANARY);
            Files.deleteIfExists(canary(node));
        }
        if (!discarded) {
            throw new IllegalStateException("the power loss had no effect: every disk kept a write without fsync");
        }
    }

    private static Path canary(ContainerNode node) throws IOException {
        return node.disk().path().resolve("canary");
    }

    @Override
    public Set<Capability> requires() {
        return Set.of(Capability.LOOP_DISKS);
    }
}
