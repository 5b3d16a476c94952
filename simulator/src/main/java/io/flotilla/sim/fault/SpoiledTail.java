package io.flotilla.sim.fault;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Kills all nodes and flips a bit in one replica's last batch. That node restarts first, so that it may be elected. The
 * corruption looks like a torn write, but a batch that was synced and reported must not be treated as one (R19).
 *
 * <p>In a variant the disk is slow, and then full when it syncs the batch, so that it cannot record the synced offset
 * and must not report it (docs/design/storage-format.md). Another replica then restarts first, and thereby leaves the
 * ISR, and the third restarts last. The corrupt replica restarts between them, and is the one to be elected.
 */
final class SpoiledTail implements Fault {
    static final String KIND = "tail-spoiled";

    private static final long LOOK_NANOS = 2 * World.MS;
    private static final long PATIENCE_NANOS = World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean strike(Site site) {
        Node node = site.anyNode();
        if (!node.running()) {
            return false;
        }
        if (site.random().nextBoolean()) {
            return endAll(site, node);
        }
        node.slowBy(10 + site.random().nextInt(50));
        site.healAfter(site.between(200, 900), () -> {
            if (site.isHealed()) {
                node.slowBy(1);
                return;
            }
            node.drives().forEach(drive -> drive.fill(0));
            site.healAfter(PATIENCE_NANOS, () -> {
                node.slowBy(1);
                node.drives().forEach(Drive::repair);
            });
            awaitSync(site, node, ends(site, node), site.around().world().nowNanos() + PATIENCE_NANOS);
        });
        return false; // counted when the bit is flipped
    }

    private static List<PartitionId> held(Site site, Node node) {
        return site.losses().assigned(node.id()).stream()
                .filter(partition -> site.losses().mayDestroy(node.id(), partition))
                .toList();
    }

    private static boolean endAll(Site site, Node node) {
        List<PartitionId> held = held(site, node);
        if (held.isEmpty()) {
            return false;
        }
        PartitionId partition = held.get(site.random().nextInt(held.size()));
        site.nodes().forEach(Node::kill);
        boolean flipped = flip(site, node, partition);
        for (Node each : site.nodes()) {
            site.healAfter(each == node ? site.between(10, 50) : site.between(100, 6_000), each::start);
        }
        return flipped;
    }

    private static boolean flip(Site site, Node node, PartitionId partition) {
        long last = node.replica(partition)
                .map(ReplicaView::surviving)
                .filter(log -> log.size() > 0)
                .map(log -> log.get(log.size() - 1).baseOffset())
                .orElse(0L);
        boolean flipped = node.drives().stream().anyMatch(drive -> drive.flipBitBehind(partition, last, site.random()));
        if (flipped) {
            site.losses().spoil(node.id(), partition);
            site.around().world().trace().say("fault", "flips a bit of the end of %s on %s", partition, node);
        }
        return flipped;
    }

    // ---- the variant with a full disk -------------------------------------------------------------------------------

    /** The durable end of each of the node's logs. */
    private static Map<PartitionId, Long> ends(Site site, Node node) {
        Map<PartitionId, Long> ends = new TreeMap<>();
        held(site, node).forEach(partition -> ends.put(partition, end(node, partition)));
        return ends;
    }

    private static long end(Node node, PartitionId partition) {
        return node.replica(partition).map(replica -> replica.surviving().end()).orElse(0L);
    }

    private static void awaitSync(Site site, Node node, Map<PartitionId, Long> before, long untilNanos) {
        World world = site.around().world();
        if (site.isHealed() || !node.running() || world.nowNanos() > untilNanos) {
            return;
        }
        Optional<PartitionId> synced = before.entrySet().stream()
                .filter(entry -> end(node, entry.getKey()) > entry.getValue())
                .map(Map.Entry::getKey)
                .findFirst();
        if (synced.isEmpty()) {
            world.at(LOOK_NANOS, () -> awaitSync(site, node, before, untilNanos));
            return;
        }
        node.slowBy(1); // lets any report arrive before the nodes are killed
        site.healAfter(site.between(30, 150), () -> {
            if (!site.isHealed() && site.losses().mayDestroy(node.id(), synced.get())) {
                endAllButLeaveItToLead(site, node, synced.get());
            }
        });
    }

    private static void endAllButLeaveItToLead(Site site, Node node, PartitionId partition) {
        List<Integer> others = site.image().topics().partition(partition).map(PartitionState::replicaIds).stream()
                .flatMap(List::stream)
                .filter(id -> id != node.id())
                .toList();
        int last = others.isEmpty() ? -1 : others.get(site.random().nextInt(others.size()));
        site.nodes().forEach(Node::kill);
        if (flip(site, node, partition)) {
            site.struck(KIND);
        }
        node.drives().forEach(Drive::repair);
        for (Node each : site.nodes()) {
            long nanos = each == node
                    ? site.between(500, 1_500)
                    : each.id() == last ? site.between(5_000, 8_000) : site.between(10, 50);
            site.healAfter(nanos, each::start);
        }
    }
}
