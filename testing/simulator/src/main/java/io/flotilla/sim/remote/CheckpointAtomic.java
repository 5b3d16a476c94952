package io.flotilla.sim.remote;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.PendingOffsetKey;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.LogTransactions;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.invariant.Predicate;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A checkpoint with a decision to commit has all records and offsets of that transaction, and also its markers unless
 * the coordinator will resend them. One without the decision has no marker. Checked at the end, when the markers are
 * known.
 */
final class CheckpointAtomic implements Predicate {
    private record Position(PartitionId partition, long offset) {
        boolean isIn(Map<PartitionId, Long> ends) {
            return offset < ends.getOrDefault(partition, 0L);
        }
    }

    /** A committed transaction's part in one log. In a group's log, the applied offset stands for the marker. */
    private record Part(TransactionRef transaction, Position lastWrite, Position marker) {}

    private final RemoteChecker checker;
    private final Map<CheckpointKey, Map<PartitionId, Long>> checkpoints = new LinkedHashMap<>();
    private final Set<Map.Entry<CheckpointKey, PartitionId>> staleLogs = new HashSet<>();
    private final Map<TransactionRef, Position> decisions = new TreeMap<>();
    private final Map<TransactionRef, Position> completions = new TreeMap<>();
    /** By the value of the offset, which is unique to an application's transaction. */
    private final Map<Long, Map.Entry<TransactionRef, Position>> pendingOffsets = new TreeMap<>();

    private final Set<TransactionRef> appliedOffsets = new TreeSet<>();
    private final List<Part> parts = new ArrayList<>();

    CheckpointAtomic(RemoteChecker checker) {
        this.checker = checker;
    }

    void add(SavedCheckpoint checkpoint) {
        Map<PartitionId, Long> ends = new TreeMap<>();
        checkpoint.logs().forEach((partition, log) -> {
            ends.put(partition, log.saved().getEndOffset());
            if (log.saved().hasStaleSinceMs()) {
                staleLogs.add(Map.entry(checkpoint.key(), partition));
            }
        });
        checkpoints.put(checkpoint.key(), ends);
    }

    @Override
    public void healed(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            PartitionHistory history = cluster.histories().of(partition);
            if (checker.isLossless(partition) && history.isComplete()) {
                read(partition, history);
            }
        }
        checkpoints.forEach((key, ends) -> parts.forEach(part -> verify(key, ends, part)));
    }

    private void verify(CheckpointKey key, Map<PartitionId, Long> ends, Part part) {
        Position decision = decisions.get(part.transaction());
        Position completion = completions.get(part.transaction());
        if (decision == null) {
            return;
        }
        boolean written = part.lastWrite().isIn(ends);
        boolean marked = part.marker().isIn(ends);
        check(!marked || decision.isIn(ends), "%s has the marker, but not the decision of %s", key, part);
        if (staleLogs.contains(Map.entry(key, part.marker().partition()))) {
            return; // it may be behind the coordinator, but never ahead
        }
        check(written || !decision.isIn(ends), "%s has the decision, but not the records of %s", key, part);
        check(
                marked || completion == null || !completion.isIn(ends),
                "%s would not resend the marker of %s",
                key,
                part);
        if (written && !marked) {
            checker.bucket.count("transactions open at a checkpoint");
        }
    }

    private void read(PartitionId partition, PartitionHistory history) {
        String topic = checker.topicOf(partition);
        var transactions = new LogTransactions();
        for (StoredBatch batch : history.committed().values()) {
            var position = new Position(partition, batch.baseOffset());
            List<StoredBatch> ended = transactions.add(batch);
            if (!ended.isEmpty() && batch.marker().commit()) {
                TransactionMarker marker = batch.marker();
                parts.add(new Part(
                        new TransactionRef(marker.producerId(), marker.transactionEpoch(), marker.number()),
                        new Position(partition, ended.get(ended.size() - 1).baseOffset()),
                        position));
            }
            for (RecordReader records = RecordReader.of(batch.view()); records.next(); ) {
                byte[] key = records.keyBytes();
                byte[] value = records.valueBytes();
                if (key == null || value == null) {
                    continue;
                }
                if (topic.equals(InternalTopics.TRANSACTION_STATE)) {
                    onStateRecord(key, value, position);
                } else if (topic.equals(InternalTopics.CONSUMER_OFFSETS)) {
                    onGroupRecord(key, value, position);
                }
            }
        }
    }

    private void onStateRecord(byte[] key, byte[] value, Position position) {
        EndedTransaction ended = TransactionSerde.decode(new String(key, StandardCharsets.UTF_8), value)
                .ended();
        if (ended != null && ended.committed()) {
            var producer = ended.transaction().producer();
            var transaction = new TransactionRef(
                    producer.id(), producer.epoch(), ended.transaction().number());
            decisions.putIfAbsent(transaction, position);
            if (!ended.needsMarkers()) {
                completions.putIfAbsent(transaction, position);
            }
        }
    }

    private void onGroupRecord(byte[] keyBytes, byte[] valueBytes, Position position) {
        try {
            GroupRecordKey key = GroupRecordKey.parseFrom(keyBytes);
            GroupRecordValue value = GroupRecordValue.parseFrom(valueBytes);
            if (key.hasPending()) {
                PendingOffsetKey pending = key.getPending();
                var transaction = new TransactionRef(
                        pending.getProducerId(), pending.getProducerEpoch(), pending.getTransactionNumber());
                pendingOffsets.merge(
                        value.getPending().getOffset().getOffset(),
                        Map.entry(transaction, position),
                        (first, retry) -> first.getKey().equals(transaction) ? first : retry);
            } else if (key.hasOffset()) {
                var write = pendingOffsets.get(value.getOffset().getOffset());
                if (write != null && appliedOffsets.add(write.getKey())) {
                    parts.add(new Part(write.getKey(), write.getValue(), position));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("invalid group record at " + position, e);
        }
    }
}
