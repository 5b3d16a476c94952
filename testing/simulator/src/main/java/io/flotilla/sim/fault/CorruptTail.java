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
 * <p>In a variant, the disk fills up while the batch is being fsynced, so the replica cannot persist its synced offset
 * and must not report that offset to the leader (docs/design/storage-format.md). A second replica then restarts first,
 * which removes it from the ISR. The corrupt replica restarts next, so that it is the candidate, and the third last.
 */
final class CorruptTail implements Fault {
    static final String KIND = "tail-spoiled";

    private static final long POLL_NANOS = 2 * World.MS;
    private static final long TIMEOUT_NANOS = World.SECOND;

    @Override
    public String kind() {
        return KIND;
    }

    @Override
    public boolean inject(FaultContext context) {
        Node node = context.anyNode();
        if (!node.running()) {
            return false;
        }
        if (context.random().nextBoolean()) {
            return killAll(context, node);
        }
        node.slowBy(10 + context.random().nextInt(50));
        context.healAfter(context.between(200, 900), () -> {
            if (context.isHealed()) {
                node.slowBy(1);
                return;
            }
            node.drives().forEach(drive -> drive.fill(0));
            context.healAfter(TIMEOUT_NANOS, () -> {
                node.slowBy(1);
                node.drives().forEach(Drive::repair);
            });
            awaitSync(context, node, ends(context, node), context.env().world().nowNanos() + TIMEOUT_NANOS);
        });
        return false; // counted when the bit is flipped
    }

    private static List<PartitionId> held(FaultContext context, Node node) {
        return context.losses().assigned(node.id()).stream()
                .filter(partition -> context.losses().mayDestroy(node.id(), partition))
                .toList();
    }

    private static boolean killAll(FaultContext context, Node node) {
        List<PartitionId> held = held(context, node);
        if (held.isEmpty()) {
            return false;
        }
        PartitionId partition = held.get(context.random().nextInt(held.size()));
        context.nodes().forEach(Node::kill);
        boolean flipped = flip(context, node, partition);
        for (Node each : context.nodes()) {
            context.healAfter(each == node ? context.between(10, 50) : context.between(100, 6_000), each::start);
        }
        return flipped;
    }

    private static boolean flip(FaultContext context, Node node, PartitionId partition) {
        long last = node.replica(partition)
                .map(ReplicaView::surviving)
                .filter(log -> log.size() > 0)
                .map(log -> log.get(log.size() - 1).baseOffset())
                .orElse(0L);
        boolean flipped =
                node.drives().stream().anyMatch(drive -> drive.flipBitFrom(partition, last, context.random()));
        if (flipped) {
            context.losses().corrupt(node.id(), partition);
            context.env().world().trace().say("fault", "flips a bit of the end of %s on %s", partition, node);
        }
        return flipped;
    }

    // ---- the variant with a full disk -------------------------------------------------------------------------------

    /** The durable end of each of the node's logs. */
    private static Map<PartitionId, Long> ends(FaultContext context, Node node) {
        Map<PartitionId, Long> ends = new TreeMap<>();
        held(context, node).forEach(partition -> ends.put(partition, end(node, partition)));
        return ends;
    }

    private static long end(Node node, PartitionId partition) {
        return node.replica(partition).map(replica -> replica.surviving().end()).orElse(0L);
    }

    private static void awaitSync(FaultContext context, Node node, Map<PartitionId, Long> before, long untilNanos) {
        World world = context.env().world();
        if (context.isHealed() || !node.running() || world.nowNanos() > untilNanos) {
            return;
        }
        Optional<PartitionId> synced = before.entrySet().stream()
                .filter(entry -> end(node, entry.getKey()) > entry.getValue())
                .map(Map.Entry::getKey)
                .findFirst();
        if (synced.isEmpty()) {
            world.at(POLL_NANOS, () -> awaitSync(context, node, before, untilNanos));
            return;
        }
        node.slowBy(1); // so that a wrongly reported offset reaches the leader before the nodes are killed
        context.healAfter(context.between(30, 150), () -> {
            if (!context.isHealed() && context.losses().mayDestroy(node.id(), synced.get())) {
                killAllAndLetItLead(context, node, synced.get());
            }
        });
    }

    private static void killAllAndLetItLead(FaultContext context, Node node, PartitionId partition) {
        List<Integer> others = context.image().topics().partition(partition).map(PartitionState::replicaIds).stream()
                .flatMap(List::stream)
                .filter(id -> id != node.id())
                .toList();
        int last = others.isEmpty() ? -1 : others.get(context.random().nextInt(others.size()));
        context.nodes().forEach(Node::kill);
        if (flip(context, node, partition)) {
            context.countInjected(KIND);
        }
        node.drives().forEach(Drive::repair);
        for (Node each : context.nodes()) {
            long nanos = each == node
                    ? context.between(500, 1_500)
                    : each.id() == last ? context.between(5_000, 8_000) : context.between(10, 50);
            context.healAfter(nanos, each::start);
        }
    }
}
