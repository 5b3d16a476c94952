package io.flotilla.sim.remote;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.node.NodeSettings;
import io.flotilla.sim.world.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Damages some objects as they are committed, and checks that no replica deletes their records before they are written
 * again. An object loses only its last byte, so that the other invariants can still read its batches.
 */
final class LostObjectsStayLocal implements Predicate {
    private static final int DAMAGED_ONE_IN = 8;

    private record Lost(PartitionId partition, long baseOffset, String key, byte[] intact) {}

    private final RemoteChecker checker;
    private final World world;
    private final Random random;
    private final Map<PartitionId, Long> uploadedEnds = new TreeMap<>();
    private final List<Lost> lost = new ArrayList<>();

    LostObjectsStayLocal(RemoteChecker checker, World world) {
        this.checker = checker;
        this.world = world;
        this.random = world.random("lost objects");
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        if (changed.replicas().isEmpty() && !changed.controller()) {
            return;
        }
        lost.removeIf(this::isOver);
        for (Lost object : lost) {
            for (ReplicaView replica : cluster.replicas(object.partition())) {
                long start = replica.status().map(status -> status.logStart()).orElse(0L);
                check(start <= object.baseOffset(), "%s starts at %d, but %s is damaged", replica, start, object.key());
            }
        }
        cluster.partitions().stream().filter(checker::isTiered).forEach(this::maybeDamage);
    }

    private boolean isOver(Lost object) {
        byte[] bytes = checker.bucket.objects().get(object.key());
        if (bytes == null) {
            return true;
        } else if (bytes.length == object.intact().length) {
            check(Arrays.equals(bytes, object.intact()), "%s was written again with other bytes", object.key());
            checker.bucket.count("objects replaced");
            return true;
        } else if (!isReplaceable(object)) { // an operator puts it back
            checker.bucket.put(object.key(), object.intact()).join();
            return true;
        }
        return false;
    }

    private boolean isReplaceable(Lost object) {
        return checker.isLossless(object.partition())
                && checker.cluster.histories().of(object.partition()).logStart() <= object.baseOffset()
                && object.key().startsWith(keys().logs());
    }

    private ObjectKeys keys() {
        return new ObjectKeys(
                NodeSettings.CLUSTER_ID,
                checker.cluster.controller().image().remote().current());
    }

    private void maybeDamage(PartitionId partition) {
        PartitionHistory history = checker.cluster.histories().of(partition);
        long base = uploadedEnds.getOrDefault(partition, 0L);
        uploadedEnds.put(partition, history.uploadedEnd());
        if (history.uploadedEnd() == base
                || history.logStart() > base
                || base == 0 // the first object starts with the log
                || !checker.isLossless(partition)
                || TieringPlan.of(world, checker.topicOf(partition)).toggles()
                || random.nextInt(DAMAGED_ONE_IN) > 0) {
            return;
        }
        ObjectKeys keys = keys();
        List<String> candidates = checker.bucket.objects().keySet().stream()
                .filter(key -> key.startsWith(keys.logs()))
                .flatMap(key -> keys.parse(key).stream())
                .filter(found ->
                        found.partition().equals(partition) && found.object().getBaseOffset() == base)
                .map(ObjectKeys.Tiered::key)
                .toList();
        if (candidates.size() == 1) { // otherwise an orphan could be mistaken for it
            String key = candidates.get(0);
            byte[] intact = checker.bucket.objects().getOrDefault(key, new byte[0]);
            checker.bucket.put(key, Arrays.copyOf(intact, intact.length - 1)).join();
            checker.bucket.count("objects damaged");
            lost.add(new Lost(partition, base, key, intact));
        }
    }
}
