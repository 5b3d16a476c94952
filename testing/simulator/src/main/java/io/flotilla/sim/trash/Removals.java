package io.flotilla.sim.trash;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.node.ClockHistory;
import io.flotilla.sim.node.Drive;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.world.World;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Follows the operator's topics through the committed metadata, and notes what frees the trash from keeping their
 * records: purges, expiry, moved replicas, and disks that were short of space or faulty.
 */
final class Removals {
    static final long NEVER = Long.MAX_VALUE;

    /** A topic, from its creation to the end of the run. */
    static final class Topic {
        final TopicId id;
        final String name;
        final long createdNanos;
        final long trashRetentionMs;
        final List<PartitionId> partitions = new ArrayList<>();
        final Map<PartitionId, Set<Integer>> replicas = new TreeMap<>();

        /** By broker, the committed batches that were durable in each of its logs when the topic was deleted. */
        final Map<Integer, Map<PartitionId, List<StoredBatch>>> held = new TreeMap<>();

        boolean moved;
        long tightenedNanos = NEVER;
        long deletedNanos = NEVER;

        /** Whether a replica could not know the earlier retention after a crash, since it had not stored it yet. */
        boolean tightenedEarly;

        private Topic(TopicImage image, long createdNanos, long trashRetentionMs) {
            this.id = image.id();
            this.name = image.name();
            this.createdNanos = createdNanos;
            this.trashRetentionMs = trashRetentionMs;
            for (int number = 0; number < image.partitions().size(); number++) {
                partitions.add(new PartitionId(id, number));
            }
        }

        boolean isDeleted() {
            return deletedNanos != NEVER;
        }
    }

    private final ClusterView cluster;
    private final List<Node> nodes;
    private final ClockHistory clocks;
    private final long defaultRetentionMs;
    private final Map<TopicId, Topic> topics = new TreeMap<>();

    /** The names for which a purge was requested, which may take effect at any later time. Empty for all topics. */
    private final Set<String> purged = new TreeSet<>();

    private final Map<PartitionId, Long> deletedOnRequest = new TreeMap<>();
    private final Map<Integer, Long> diskFaults = new TreeMap<>();

    /** By broker, the last time at which one of its disks may have been faulty or short of space. */
    private final Map<Integer, Long> impairedNanos = new TreeMap<>();

    Removals(ClusterView cluster, List<Node> nodes, ClockHistory clocks, long defaultRetentionMs) {
        this.cluster = cluster;
        this.nodes = nodes;
        this.clocks = clocks;
        this.defaultRetentionMs = defaultRetentionMs;
    }

    Collection<Topic> topics() {
        return topics.values();
    }

    Optional<Topic> topic(TopicId id) {
        return Optional.ofNullable(topics.get(id));
    }

    /** Call whenever the committed metadata has changed. */
    void onMetadata() {
        MetadataImage image = cluster.controller().image();
        image.topics().byName().values().stream()
                .filter(topic -> TrashOperator.owns(topic.name()))
                .forEach(this::update);
        for (Topic topic : topics.values()) {
            if (!topic.isDeleted() && image.topics().withId(topic.id).isEmpty()) {
                onDeleted(topic);
            }
        }
    }

    private void update(TopicImage image) {
        String own = image.configs().get(TrashOperator.TRASH_RETENTION);
        Topic topic = topics.computeIfAbsent(
                image.id(),
                id -> new Topic(image, cluster.nowNanos(), own == null ? defaultRetentionMs : Long.parseLong(own)));
        for (PartitionId partition : topic.partitions) {
            PartitionState state = image.partitions().get(partition.partition());
            Set<Integer> assigned = new TreeSet<>(state.replicaIds());
            topic.moved |= !topic.replicas
                    .computeIfAbsent(partition, first -> assigned)
                    .equals(assigned);
        }
        if (topic.tightenedNanos == NEVER && TrashOperator.isTightened(image)) {
            topic.tightenedNanos = cluster.nowNanos();
            topic.tightenedEarly = nodes.stream()
                    .filter(node -> topic.replicas.values().stream().anyMatch(ids -> ids.contains(node.id())))
                    .anyMatch(node -> !hasStoredSettings(node, topic));
            // For the other invariants, any log start offset is now legal.
            topic.partitions.forEach(partition -> cluster.histories().deleting(partition, Integer.MAX_VALUE));
        }
    }

    private static boolean hasStoredSettings(Node node, Topic topic) {
        String id = new String(topic.id.bytes(), StandardCharsets.ISO_8859_1);
        return node.drives().stream()
                .map(drive -> drive.durable().content(NodeFiles.TRASH_TOPICS, 0))
                .allMatch(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(id));
    }

    private void onDeleted(Topic topic) {
        topic.deletedNanos = cluster.nowNanos();
        for (PartitionId partition : topic.partitions) {
            var history = cluster.histories().of(partition);
            for (var replica : cluster.replicas(partition)) {
                List<StoredBatch> committed = replica.surviving().batches().stream()
                        .filter(batch -> history.committedAt(batch.baseOffset())
                                .filter(was -> was.hash() == batch.hash())
                                .isPresent())
                        .toList();
                topic.held
                        .computeIfAbsent(replica.node().id(), broker -> new TreeMap<>())
                        .put(partition, committed);
            }
        }
    }

    /** For each partition, the offset below which the node's log has no segment now. */
    Map<PartitionId, Long> logStarts(Node node) {
        Map<PartitionId, Long> starts = new TreeMap<>();
        for (Topic topic : topics.values()) {
            for (PartitionId partition : topic.partitions) {
                starts.put(
                        partition,
                        node.replica(partition)
                                .map(replica -> replica.stored().logStart())
                                .orElse(topic.isDeleted() ? Listing.ALL_GONE : 0));
            }
        }
        return starts;
    }

    void onDeleteRecords(PartitionId partition, long below) {
        deletedOnRequest.merge(partition, below, Math::max);
    }

    /** The highest offset that a DeleteRecords request has named. */
    long deletedOnRequest(PartitionId partition) {
        return deletedOnRequest.getOrDefault(partition, 0L);
    }

    void onPurgeRequested(String name) {
        purged.add(name);
    }

    /** Call often: a fault counts as lasting until the first call after its repair. */
    void pollDisks() {
        for (Node node : nodes) {
            long faults = node.drives().stream().mapToLong(Drive::faultChanges).sum();
            Long before = diskFaults.put(node.id(), faults);
            if (faults != (before == null ? 0 : before)
                    || node.drives().stream().anyMatch(Drive::isBroken)) {
                impairedNanos.put(node.id(), cluster.nowNanos());
            }
        }
    }

    /** Whether the broker must still have what it removed from the topic's logs at or after that time. */
    boolean mustKeep(Topic topic, int broker, long removedNanos) {
        pollDisks();
        long ageMs = (cluster.nowNanos() - removedNanos) / World.MS + 1;
        return ageMs + clocks.errorMsSince(Long.MAX_VALUE) < topic.trashRetentionMs
                && !purged.contains("")
                && !purged.contains(topic.name)
                && !topic.moved
                && impairedNanos.getOrDefault(broker, -1L) < topic.createdNanos
                && topic.partitions.stream().allMatch(cluster.losses()::mustKeep);
    }
}
