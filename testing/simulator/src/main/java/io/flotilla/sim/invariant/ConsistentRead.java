package io.flotilla.sim.invariant;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import java.util.Optional;

/**
 * Every read of an offset returns the same record, which is the committed one and lies below the serving broker's high
 * watermark. A consumer never gets OFFSET_OUT_OF_RANGE for the offset after its last record, unless that was deleted.
 */
public final class ConsistentRead implements Predicate, RunObserver {
    private final ClusterView cluster;

    public ConsistentRead(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        check(
                offset < highWatermark,
                "broker %d serves offset %d of %s at a high watermark of %d",
                server,
                offset,
                partition,
                highWatermark);
        if (!cluster.losses().mustKeep(partition)) {
            return;
        }
        PartitionHistory history = cluster.histories().of(partition);
        Long before = history.served().get(offset);
        if (before != null) {
            check(
                    before == value,
                    "broker %d serves value %d at offset %d of %s, and %d was served before",
                    server,
                    value,
                    offset,
                    partition,
                    before);
        }
        history.committedAt(offset)
                .filter(batch -> batch.recordAt(offset).isPresent())
                .ifPresent(batch -> check(
                        batch.valueAt(offset) == value,
                        "broker %d serves value %d at offset %d of %s, and %d is committed there",
                        server,
                        value,
                        offset,
                        partition,
                        batch.valueAt(offset)));
    }

    /** Served records are committed, so the log must reach at least to the consumer's position (R15). */
    @Override
    public void outOfRange(PartitionId partition, int server, long position) {
        check(
                position < cluster.histories().of(partition).logStart()
                        || !cluster.losses().mustKeep(partition),
                "broker %d reports offset %d of %s as out of range, but served all earlier offsets",
                server,
                position,
                partition);
    }

    @Override
    public void healed(ClusterView view) {
        for (PartitionId partition : view.partitions()) {
            if (view.losses().mustKeep(partition)) {
                view.replicas(partition).stream()
                        .filter(ReplicaView::leadsByController)
                        .filter(leader ->
                                !view.losses().isDestroyed(leader.node().id(), partition))
                        .forEach(leader -> verify(leader, view.histories().of(partition)));
            }
        }
    }

    private void verify(ReplicaView leader, PartitionHistory history) {
        StoredLog log = leader.stored();
        history.served().tailMap(history.localStart(), true).forEach((offset, value) -> {
            Optional<StoredBatch> batch = log.at(offset);
            check(
                    batch.filter(found -> found.recordAt(offset)
                                    .map(record -> record.value() == value)
                                    .orElseGet(() -> history.isSuperseded(offset)))
                            .isPresent(),
                    "value %d was served at offset %d of %s, where its leader, broker %d, has %s now",
                    value,
                    offset,
                    leader.partition(),
                    leader.node().id(),
                    batch);
        });
    }
}
