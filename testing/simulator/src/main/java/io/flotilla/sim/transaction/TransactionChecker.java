package io.flotilla.sim.transaction;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GroupOffsetValue;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import io.flotilla.proto.internal.v1.PendingOffsetKey;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.LogTransactions;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredRecord;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.invariant.ReplayEqualsLive;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Relates the committed records of partitions, groups and coordinators to the producers' transactions, and runs the
 * transaction invariants on both. Not thread-safe.
 */
public final class TransactionChecker implements Predicate {
    /** Above the values of the plain producers, and below those of the gateway's. */
    private static final long FIRST_VALUE = PublishedOnce.FIRST_VALUE / 2;

    final CommittedLogs logs;

    private final ClusterView cluster;
    private final CoordinatorHistory coordinator;
    private final List<TransactionPredicate> predicates;
    private final Map<String, Long> counts = new TreeMap<>();

    /** By serial. */
    private final List<Attempt> attempts = new ArrayList<>();
    /** The attempt that wrote each value, from {@link #FIRST_VALUE}. */
    private final List<Attempt> writers = new ArrayList<>();
    /** The number is 0 for an attempt that has its epoch to itself. */
    private final Map<TransactionRef, Attempt> byRef = new TreeMap<>();

    private final Map<String, Integer> latestEpochs = new TreeMap<>();
    private final Map<String, Long> acknowledgedOffsets = new TreeMap<>();
    private final Map<PartitionId, Markers> markers = new TreeMap<>();
    private final Map<String, Set<String>> members = new TreeMap<>();
    private final Map<PendingOffsetKey, Attempt> pendingOffsets = new LinkedHashMap<>();

    /** One partition's transactions, and each producer's last marker from a coordinator. */
    private record Markers(LogTransactions log, Map<Long, TransactionMarker> last) {}

    public TransactionChecker(ClusterView cluster) {
        this.cluster = cluster;
        this.logs = new CommittedLogs(cluster);
        this.coordinator = new CoordinatorHistory(logs);
        this.predicates = List.of(
                new OneOutcome(logs, coordinator),
                new ReadCommitted(logs),
                new FencedWriters(coordinator),
                new SequenceOnce(logs));
        counts.put(Transactions.COMMITTED, 0L);
    }

    /** This checker and its invariants, for the run to call. */
    public List<Predicate> predicates() {
        List<Predicate> all = new ArrayList<>(List.of(this, new ReplayEqualsLive(cluster)));
        all.addAll(predicates);
        return all;
    }

    void count(String what) {
        counts.merge("transactions: " + what, 1L, Long::sum);
    }

    Map<String, Long> counts() {
        return counts;
    }

    // ---- producers -----------------------------------------------------------------------------------------------

    void onEpoch(String id, ProducerIdAndEpoch producer) {
        latestEpochs.merge(id, rank(producer), Math::max);
    }

    /** Orders an id's epochs. They start again at 0 when an upgrade replaces its small producer id. */
    private static int rank(ProducerIdAndEpoch producer) {
        boolean small = IdRange.isShared(TransactionalProducerIds.allocatedId(producer.id()));
        return (small ? 0 : 1 << Short.SIZE) + producer.epoch();
    }

    /** @param ownEpoch false if the producer is unknown, or keeps its epoch as before KIP-890 */
    Attempt begin(String id, ProducerIdAndEpoch producer, long sequence, boolean ownEpoch) {
        var attempt = new Attempt(attempts.size(), id, producer, sequence);
        attempts.add(attempt);
        if (ownEpoch) {
            predicates.forEach(predicate -> predicate.began(attempt));
            onNumber(attempt, 0);
        }
        return attempt;
    }

    void onNumber(Attempt attempt, long number) {
        attempt.number = number;
        byRef.put(new TransactionRef(attempt.producer.id(), attempt.producer.epoch(), number), attempt);
    }

    long newValue(Attempt attempt, PartitionId partition) {
        long value = FIRST_VALUE + writers.size();
        writers.add(attempt);
        attempt.missing.put(value, partition);
        return value;
    }

    void onAcknowledged(Attempt attempt, Participants participant) {
        predicates.forEach(predicate -> predicate.acknowledged(attempt, participant));
    }

    void onRejected(Attempt attempt, FlotillaError error) {
        count("requests of fenced producers");
        predicates.forEach(predicate -> predicate.rejected(attempt, error));
    }

    void onStatus(Attempt attempt, Attempt.Status status) {
        attempt.status = status;
        if (status == Attempt.Status.COMMITTING) {
            attempt.fenced = attempt.hasProducer() && latestEpochs.getOrDefault(attempt.id, 0) > rank(attempt.producer);
        } else if (status == Attempt.Status.COMMITTED) {
            counts.merge(Transactions.COMMITTED, 1L, Long::sum);
            if (attempt.hasOffset) {
                acknowledgedOffsets.merge(attempt.id, attempt.serial, Math::max);
            }
        }
        predicates.forEach(predicate -> predicate.reported(attempt));
    }

    void onDuplicate(String id, long sequence) {
        count("duplicate Transact requests");
        predicates.forEach(predicate -> predicate.duplicate(id, sequence));
    }

    /** Call before sending FetchOffsets. The result checks the offset that it returns. */
    LongConsumer beforeOffsetFetch(String group) {
        long serialMin = acknowledgedOffsets.getOrDefault(group, 0L);
        return offset -> {
            count("offsets fetched");
            predicates.forEach(predicate -> predicate.offsetFetched(attempts.get((int) offset), serialMin));
        };
    }

    // ---- logs ----------------------------------------------------------------------------------------------------

    @Override
    public void afterEvent(ClusterView view, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            PartitionId partition = replica.partition();
            for (StoredBatch batch : logs.poll(partition)) {
                switch (logs.image()
                        .topics()
                        .withId(partition.topic())
                        .orElseThrow()
                        .name()) {
                    case InternalTopics.TRANSACTION_STATE -> forEachRecord(batch, this::onStateRecord);
                    case InternalTopics.CONSUMER_OFFSETS -> forEachRecord(batch, this::onGroupRecord);
                    default -> onBatch(partition, batch);
                }
            }
        }
    }

    private static void forEachRecord(StoredBatch batch, BiConsumer<byte[], byte @Nullable []> visitor) {
        RecordReader records = RecordReader.of(batch.view());
        while (records.next()) {
            visitor.accept(Objects.requireNonNull(records.keyBytes()), records.valueBytes());
        }
    }

    private void onStateRecord(byte[] key, byte @Nullable [] value) {
        String id = new String(key, StandardCharsets.UTF_8);
        TransactionalIdState state =
                TransactionSerde.decode(id, Objects.requireNonNull(value, () -> id + " expired within a run"));
        EndedTransaction ended = state.ended();
        if (ended != null) {
            TransactionRef ref = CoordinatorHistory.ref(ended.transaction());
            predicates.forEach(predicate -> predicate.decided(ref, ended.committed()));
            Attempt attempt =
                    byRef.getOrDefault(ref, byRef.get(new TransactionRef(ref.producerId(), ref.producerEpoch(), 0)));
            if (attempt != null) {
                onEnded(attempt, ended.committed(), InternalTopics.TRANSACTION_STATE);
            }
        }
        coordinator.apply(state);
    }

    private void onBatch(PartitionId partition, StoredBatch batch) {
        Markers known =
                markers.computeIfAbsent(partition, first -> new Markers(new LogTransactions(), new TreeMap<>()));
        TransactionMarker last = known.last().get(batch.producerId());
        List<StoredBatch> ended = known.log().add(batch);
        if (batch.isTransactional() && last != null && writerOf(batch).hasProducer()) {
            predicates.forEach(predicate -> predicate.appendedAfter(writerOf(batch), partition, last));
        } else if (batch.isMarker()) {
            TransactionMarker marker = batch.marker();
            if (marker.commit() || marker.number() > (last == null ? 0 : last.number())) {
                count("markers of coordinators");
                known.last().put(batch.producerId(), marker);
                predicates.forEach(predicate -> predicate.marked(partition, marker));
            } else {
                count("markers of leaders, for unknown writes");
            }
            ended.forEach(each -> onEnded(each, marker.commit(), partition));
        }
    }

    private Attempt writerOf(StoredBatch batch) {
        return writers.get((int) (batch.records().get(0).value() - FIRST_VALUE));
    }

    private void onEnded(StoredBatch batch, boolean commit, PartitionId partition) {
        Attempt attempt = writerOf(batch);
        onEnded(attempt, commit, partition + " at offset " + batch.baseOffset());
        if (commit) {
            for (StoredRecord record : batch.records()) {
                predicates.forEach(predicate -> predicate.recordCommitted(attempt, record.value()));
                attempt.missing.remove(record.value());
            }
        } else {
            count("batches aborted");
        }
    }

    private void onEnded(Attempt attempt, boolean commit, String where) {
        if (!commit && !attempt.hasProducer()) {
            return;
        }
        predicates.forEach(predicate -> predicate.ended(attempt, commit, where));
        if (attempt.committed == null && !commit) {
            count("aborted");
        }
        attempt.committed = commit;
    }

    private void onGroupRecord(byte[] keyBytes, byte @Nullable [] valueBytes) {
        GroupRecordKey key;
        GroupRecordValue value;
        try {
            key = GroupRecordKey.parseFrom(keyBytes);
            value = valueBytes == null ? null : GroupRecordValue.parseFrom(valueBytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid group record: " + e.getMessage(), e);
        }
        if (key.hasMember() && value == null) {
            membersOf(key.getMember().getGroup()).remove(key.getMember().getMemberId());
        } else if (key.hasMember()) {
            membersOf(key.getMember().getGroup()).add(key.getMember().getMemberId());
        } else if (key.hasOffset() && value != null) {
            Attempt attempt = attempts.get((int) value.getOffset().getOffset());
            onEnded(attempt, true, InternalTopics.CONSUMER_OFFSETS);
            predicates.forEach(predicate -> predicate.offsetCommitted(attempt));
            attempt.offsetApplied = true;
            count("offsets committed");
        } else if (key.hasPending() && value != null) {
            GroupOffsetValue offset = value.getPending().getOffset();
            Attempt attempt = attempts.get((int) offset.getOffset());
            pendingOffsets.put(key.getPending(), attempt);
            predicates.forEach(
                    predicate -> predicate.offsetPending(attempt, offset.getMetadata(), membersOf(attempt.id)));
        } else if (key.hasPending()) {
            Attempt attempt = pendingOffsets.remove(key.getPending());
            if (attempt != null
                    && logs.image()
                            .topics()
                            .withId(Ids.topic(key.getPending().getOffset().getTopicId()))
                            .isEmpty()) {
                attempt.hasOffset = attempt.offsetApplied; // the offset was deleted with its topic
            } else if (attempt != null && !attempt.offsetApplied) { // otherwise at most a late duplicate is discarded
                onEnded(attempt, false, InternalTopics.CONSUMER_OFFSETS);
            }
        }
    }

    private Set<String> membersOf(String group) {
        return members.computeIfAbsent(group, absent -> new TreeSet<>());
    }

    // ---- the end -------------------------------------------------------------------------------------------------

    /** Describes a transaction that is still open in a partition, a group or a coordinator. */
    Optional<String> unfinished() {
        return Stream.of(
                        cluster.partitions().stream().flatMap(this::openIn),
                        pendingOffsets.values().stream()
                                .filter(attempt -> logs.isCurrent(InternalTopics.CONSUMER_OFFSETS, attempt.id))
                                .map(attempt -> "the offset of " + attempt + " is pending"),
                        coordinator.states().values().stream()
                                .filter(state -> state.ongoing() != null
                                        || (state.ended() != null
                                                && state.ended().needsMarkers()))
                                .filter(state ->
                                        coordinator.isCurrent(state.producer().id()))
                                .map(state -> "the coordinator has " + state))
                .flatMap(some -> some)
                .findFirst();
    }

    private Stream<String> openIn(PartitionId partition) {
        Stream<Long> live = logs.leader(partition).flatMap(ReplicaView::log).stream()
                .flatMap(log -> log.producers().openTransactions().keySet().stream());
        Stream<Long> committed = logs.history(partition)
                .transactions()
                .firstOpenBatches()
                .filter(batch -> logs.isCurrent(partition))
                .map(StoredBatch::baseOffset);
        return Stream.concat(live, committed)
                .map(offset -> partition + " has an open transaction from offset " + offset);
    }

    /** Call once {@link #unfinished} is empty. */
    void onAllEnded() {
        count("runs in which all had to end");
        attempts.forEach(attempt -> predicates.forEach(predicate -> predicate.settled(attempt)));
    }
}
