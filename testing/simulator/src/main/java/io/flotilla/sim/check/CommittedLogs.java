package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Follows the committed history of each partition, for as long as no permitted loss has voided it. */
public final class CommittedLogs {
    private final ClusterView cluster;
    private final Map<PartitionId, Long> nextOffsets = new TreeMap<>();
    private final Set<PartitionId> lossy = new TreeSet<>();

    public CommittedLogs(ClusterView cluster) {
        this.cluster = cluster;
    }

    public MetadataImage image() {
        return cluster.controller().image();
    }

    public PartitionHistory history(PartitionId partition) {
        return cluster.histories().of(partition);
    }

    /** The batches that were committed since the last call. */
    public Collection<StoredBatch> poll(PartitionId partition) {
        if (!isIntact(partition)) {
            return List.of();
        }
        PartitionHistory history = history(partition);
        long from = nextOffsets.getOrDefault(partition, 0L);
        nextOffsets.put(partition, history.trueHighWatermark());
        return history.committed().tailMap(from).values();
    }

    /** Whether the partition exists, and has never been allowed to lose records. */
    public boolean isIntact(PartitionId partition) {
        if (!cluster.losses().mustKeep(partition) || !history(partition).isComplete()) {
            lossy.add(partition);
        }
        return !lossy.contains(partition)
                && cluster.controller().partition(partition).isPresent();
    }

    /** Whether the partition is intact, and {@link #poll} has returned all that any of its leaders has committed. */
    public boolean isCurrent(PartitionId partition) {
        long polled = nextOffsets.getOrDefault(partition, 0L);
        return isIntact(partition)
                && !history(partition).isBehind()
                && leader(partition)
                        .flatMap(ReplicaView::leadership)
                        .filter(leader ->
                                leader.highWatermark() >= leader.epochStart() && leader.highWatermark() <= polled)
                        .isPresent();
    }

    public Optional<ReplicaView> leader(PartitionId partition) {
        return cluster.replicas(partition).stream()
                .filter(ReplicaView::leadsByController)
                .findFirst();
    }

    /** The partition of an internal topic that stores the key; empty until the topic exists. */
    public Optional<PartitionId> partitionOf(String topic, String key) {
        return image().topics()
                .named(topic)
                .map(found -> new PartitionId(
                        found.id(),
                        InternalTopic.partitionOf(key, found.partitions().size())));
    }

    public boolean isCurrent(String topic, String key) {
        return partitionOf(topic, key).filter(this::isCurrent).isPresent();
    }
}
