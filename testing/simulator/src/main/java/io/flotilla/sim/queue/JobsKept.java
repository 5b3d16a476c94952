package io.flotilla.sim.queue;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.StoredRecord;
import io.flotilla.sim.client.TopicPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * An acknowledged job of the queue stays on every replica until it is accepted, purged, or copied to the dead letters.
 * A dead letter stays until it is purged, or published to the queue again. The stored counters say which of these it
 * was. A redrive of a bound queue publishes to no other queue, nor to the source. {@link NoneDropped} follows its jobs.
 */
final class JobsKept implements QueuePredicate {
    private final QueueLogs logs;
    private final Consumer<String> count;

    /** How often each job is committed, less the redrives that this has explained. */
    private final Map<Job, Integer> copies = new HashMap<>();

    private final Map<Letter, Job> letters = new HashMap<>();

    /** By the value of a job, the queues that have a dead letter of it. */
    private final Map<Long, Set<String>> failedIn = new HashMap<>();

    /** The values that are committed in the source of the bound queues. */
    private final Set<Long> orders = new HashSet<>();

    private final Set<String> purgedGroups = new TreeSet<>();
    private final Set<PartitionId> everWritten = new TreeSet<>();

    /** @param topic the queue's; for a bound queue, whose jobs are in two topics, that of its dead letters */
    private record Job(TopicId topic, long value) {}

    private record Letter(String topic, long offset) {}

    JobsKept(QueueLogs logs, Consumer<String> count) {
        this.logs = logs;
        this.count = count;
    }

    void onPurging(String group) {
        purgedGroups.add(group);
    }

    /** Returns the check of the response. The request's records have one partition. */
    Consumer<PublishResponse> onPublishing(PublishRequest request) {
        // Until the new topic has records, a broker may still write to a deleted one.
        List<PartitionId> target = logs.partitions(TopicPlan.QUEUE).stream()
                .filter(id -> id.partition() == request.getRecords(0).getPartition() && everWritten.contains(id))
                .toList();
        return response -> target.forEach(id -> logs.defer(target, () -> checkCommitted(id, request, response)));
    }

    private void checkCommitted(PartitionId partition, PublishRequest request, PublishResponse response) {
        for (int i = 0; i < response.getResultsCount(); i++) {
            if (response.getResults(i).hasOffset()) {
                long offset = response.getResults(i).getOffset();
                long value =
                        request.getRecords(i).getValue().asReadOnlyByteBuffer().getLong();
                check(
                        valueAt(partition, offset) == value,
                        "job %d was acknowledged at offset %d of %s, but is not committed there",
                        value,
                        offset,
                        partition);
                count.accept("jobs acknowledged");
            }
        }
    }

    private long valueAt(PartitionId partition, long offset) {
        return logs.committed
                .history(partition)
                .committedAt(offset)
                .map(batch -> batch.valueAt(offset))
                .orElse(StoredBatch.NO_VALUE);
    }

    void onCancelled(RecordHistory job) {
        if (logs.isIntact(job.queue)) {
            logs.whenCurrent(job.queue, () -> check(job.isFinished(), "%s was cancelled, but is not finished", job));
            count.accept("jobs cancelled");
        }
    }

    void onCommitted(PartitionId partition, StoredBatch batch) {
        everWritten.add(partition);
        batch.records().forEach(record -> copies.merge(new Job(partition.topic(), record.value()), 1, Integer::sum));
    }

    void onOrders(StoredBatch batch) {
        batch.records()
                .forEach(record -> check(
                        orders.add(record.value()) || !failedIn.containsKey(record.value()),
                        "a dead letter was published to the source, at offset %d",
                        record.offset()));
    }

    /** The batch is committed in the bound queue's own topic. */
    void onRedriven(GroupPlan queue, StoredBatch batch) {
        List<PartitionId> ofLetters = logs.partitions(queue.deadLetterTopic());
        for (StoredRecord record : batch.records()) {
            copies.merge(new Job(ofLetters.getFirst().topic(), record.value()), 1, Integer::sum);
            count.accept("jobs redriven to a bound queue");
            logs.defer(
                    ofLetters,
                    () -> check(
                            failedIn.getOrDefault(record.value(), Set.of()).contains(queue.name()),
                            "offset %d of topic %s is no copy of that queue's dead letters",
                            record.offset(),
                            queue.name()));
        }
    }

    void onDeadLetter(PartitionId target, long offset, long value, RecordHistory source) {
        GroupPlan group = source.queue.group;
        if (group.isOfQueue()) {
            PartitionId partition = source.queue.partition;
            letters.put(
                    new Letter(group.deadLetterTopic(), offset),
                    new Job((group.isBound() ? target : partition).topic(), value));
            failedIn.computeIfAbsent(value, absent -> new TreeSet<>()).add(group.name());
            logs.defer(
                    List.of(partition),
                    () -> check(
                            valueAt(partition, source.offset) == value,
                            "dead letter %d is no copy of %s",
                            offset,
                            source));
        }
    }

    @Override
    public void stored(SharePartitionHistory queue, SharePartitionHistory.Change change) {
        if (!queue.group.isOfQueue() || queue.group.isBound()) {
            return;
        }
        check(
                change.dropped() == 0 && queue.progress().getLost() == 0,
                "%s has dropped or lost records: %s",
                queue,
                queue.progress());
        check(
                change.purged() == 0
                        || purgedGroups.contains(queue.group.name())
                        || change.purged()
                                <= change.finished().stream()
                                        .filter(job -> job.cancelled)
                                        .count(),
                "%s was purged without a request",
                queue);
        check(
                change.purged() >= 0
                        && change.deadLettered() >= 0
                        && change.purged() + change.deadLettered()
                                <= change.finished().size(),
                "the counters of %s do not match its finished records: %s",
                queue,
                change);
        if (change.purged() > 0) {
            count.accept("purges of " + queue.group.name());
        }
        if (queue.group.isOfLetters()) {
            List<PartitionId> jobs = logs.partitions(queue.group.queue());
            if (!jobs.isEmpty()) {
                logs.defer(
                        Stream.concat(jobs.stream(), Stream.of(queue.partition)).toList(),
                        () -> checkLetters(queue, change, jobs.get(0).topic()));
            }
        } else {
            logs.whenDeadLettersCurrent(queue, () -> checkJobs(change));
        }
    }

    /** A job can have several possible ends, as when its ACCEPT was sent during a purge. */
    private void checkJobs(SharePartitionHistory.Change change) {
        List<RecordHistory> unaccepted =
                change.finished().stream().filter(job -> !job.accepted).toList();
        List<RecordHistory> gone =
                unaccepted.stream().filter(job -> !job.deadLettered).toList();
        check(
                gone.size() <= change.purged(),
                "finished without an ACCEPT or a dead letter: %s; %d are counted as purged",
                gone,
                change.purged());
        long copied = change.finished().stream().filter(job -> job.deadLettered).count();
        check(
                change.deadLettered() <= copied && unaccepted.size() <= change.deadLettered() + change.purged(),
                "%d jobs were not accepted and %d have dead letters, but the change is %s",
                unaccepted.size(),
                copied,
                change);
    }

    /** Skips the letters of an earlier topic, since their new copies may have been deleted with it. */
    private void checkLetters(SharePartitionHistory queue, SharePartitionHistory.Change change, TopicId ofJobs) {
        boolean bound = !queue.group.queue().equals(TopicPlan.QUEUE);
        TopicId topic = bound ? queue.partition.topic() : ofJobs;
        int originals = bound ? 0 : 1;
        List<RecordHistory> gone = new ArrayList<>();
        for (RecordHistory letter : change.finished()) {
            Job job = letters.get(new Letter(queue.group.name(), letter.offset));
            if (job == null || !job.topic().equals(topic)) {
                continue;
            }
            if (copies.getOrDefault(job, 0) <= originals) {
                gone.add(letter);
            } else if (change.purged() == 0) {
                copies.merge(job, -1, Integer::sum);
                count.accept("jobs redriven");
            }
        }
        check(
                gone.size() <= change.purged(),
                "finished without being published again: %s; %d are counted as purged",
                gone,
                change.purged());
    }

    void checkReplicas(SharePartitionHistory queue, List<ReplicaView> replicas) {
        if (!logs.isIntact(queue) || !logs.isStateCurrent(queue)) {
            return;
        }
        for (ReplicaView replica : replicas) {
            StoredLog log = replica.stored();
            queue.pending(Math.min(log.end(), logs.history(queue).trueHighWatermark()))
                    .filter(offset -> offset >= queue.keptFrom)
                    .forEach(offset -> check(
                            log.at(offset)
                                    .flatMap(batch -> batch.recordAt(offset))
                                    .isPresent(),
                            "%s has removed the unfinished offset %d",
                            replica,
                            offset));
            if (log.logStart() > 0) {
                count.accept("logs checked after retention");
            }
            if (!log.batches().stream().allMatch(StoredBatch::isWhole)) {
                count.accept("logs checked after cleaning");
            }
        }
    }
}
