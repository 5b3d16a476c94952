package io.flotilla.sim.mirror;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The committed state of the copy of the source's topic. */
final class MirroredTopic {
    static final List<Integer> PARTITIONS = List.of(0, 1);

    private final ClusterView cluster;
    private final Set<Integer> lossy = new TreeSet<>();

    MirroredTopic(ClusterView cluster) {
        this.cluster = cluster;
    }

    static PartitionId id(int partition) {
        return new PartitionId(MirrorOperator.TOPIC_ID, partition);
    }

    Optional<TopicImage> image() {
        return cluster.controller().image().topics().withId(MirrorOperator.TOPIC_ID);
    }

    boolean isPromoted() {
        return image().filter(topic -> !topic.isMirrored()).isPresent();
    }

    PartitionHistory history(int partition) {
        return cluster.histories().of(id(partition));
    }

    /** Call after each event, since a partition's guarantees return once its replicas have caught up. */
    void recordLosses() {
        if (image().isPresent()) {
            PARTITIONS.stream()
                    .filter(number -> !cluster.losses().mustKeep(id(number)))
                    .forEach(lossy::add);
        }
    }

    /** Whether the history has all that was committed, and no fault was allowed to lose any of it. */
    boolean isKnown(int partition) {
        return !lossy.contains(partition) && !history(partition).isBehind();
    }

    /** The committed batches that came from the source. */
    Stream<StoredBatch> batches(int partition) {
        return history(partition).committed().values().stream().filter(batch -> batch.producerId() < 0);
    }

    /** The copied values by offset, including deleted ones. */
    NavigableMap<Long, Long> values(int partition) {
        NavigableMap<Long, Long> values = new TreeMap<>();
        batches(partition)
                .flatMap(batch -> batch.records().stream())
                .forEach(record -> values.put(record.offset(), record.value()));
        return values;
    }

    /** The offset after the last copied batch. */
    long end(int partition) {
        return batches(partition).mapToLong(StoredBatch::nextOffset).max().orElse(0);
    }

    /** Empty without a leader. */
    Optional<Long> start(int partition) {
        return cluster.replicas(id(partition)).stream()
                .filter(ReplicaView::leadsByController)
                .flatMap(leader -> leader.status().stream())
                .map(status -> status.logStart())
                .findFirst();
    }
}
