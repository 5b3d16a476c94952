package io.flotilla.sim.queue;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredRecord;
import io.flotilla.sim.client.TopicPlan;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The committed logs that concern share partitions. They are unknown for a while after a deposed leader has committed
 * batches, so a check that needs them may have to wait.
 */
final class QueueLogs {
    final CommittedLogs committed;

    private final Map<List<PartitionId>, List<Runnable>> deferred = new LinkedHashMap<>();

    QueueLogs(ClusterView cluster) {
        this.committed = new CommittedLogs(cluster);
    }

    /** Whether its offsets still hold the records that they were delivered with. */
    boolean isIntact(SharePartitionHistory queue) {
        return committed.isIntact(queue.partition);
    }

    boolean isStateCurrent(SharePartitionHistory queue) {
        return committed.isCurrent(InternalTopics.CONSUMER_OFFSETS, queue.group.name());
    }

    Optional<PartitionId> statePartition(GroupPlan group) {
        return committed.partitionOf(InternalTopics.CONSUMER_OFFSETS, group.name());
    }

    /** Empty while the topic does not exist. */
    List<PartitionId> partitions(String topic) {
        return committed.image().topics().named(topic).stream()
                .flatMap(found -> IntStream.range(0, found.partitions().size())
                        .mapToObj(number -> new PartitionId(found.id(), number)))
                .toList();
    }

    PartitionHistory history(SharePartitionHistory queue) {
        return committed.history(queue.partition);
    }

    /** Empty if it has no committed record, or that has no key. */
    Optional<Integer> key(RecordHistory record) {
        return history(record.queue)
                .committedAt(record.offset)
                .flatMap(batch -> batch.recordAt(record.offset))
                .map(StoredRecord::key)
                .filter(key -> key >= 0);
    }

    boolean isCompacted(SharePartitionHistory queue) {
        return committed
                .image()
                .topics()
                .withId(queue.partition.topic())
                .filter(topic -> TopicPlan.isCompacted(topic.name()))
                .isPresent();
    }

    /** Runs the check once the partition's records and the group's state are known; never if either is lost. */
    void whenCurrent(SharePartitionHistory queue, Runnable check) {
        defer(List.of(queue.partition, statePartition(queue.group).orElseThrow()), check);
    }

    /** As {@link #whenCurrent}, for the partition's records and the dead letters. */
    void whenDeadLettersCurrent(SharePartitionHistory queue, Runnable check) {
        defer(
                List.of(
                        queue.partition,
                        committed.partitionOf(queue.group.deadLetterTopic(), "").orElseThrow()),
                check);
    }

    /** Runs the check once the records of these partitions are known; never if one is lost or deleted. */
    void defer(List<PartitionId> partitions, Runnable check) {
        deferred.computeIfAbsent(partitions, absent -> new ArrayList<>()).add(check);
    }

    void runDeferred() {
        deferred.entrySet().removeIf(entry -> {
            if (entry.getKey().stream().allMatch(committed::isCurrent)) {
                entry.getValue().forEach(Runnable::run);
                return true;
            }
            return !entry.getKey().stream().allMatch(committed::isIntact);
        });
    }
}
