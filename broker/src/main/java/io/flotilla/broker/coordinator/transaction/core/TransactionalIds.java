package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The transactional ids of one __transaction_state partition, with their indexes, and the changes that the current
 * decision has made to them. One thread.
 */
final class TransactionalIds {
    private static final int DECISION_RECORDS_MAX = 1_000;
    private static final int DECISION_BYTES_MAX = 4 << 20;

    /** A pool's live ids can look superseded, so each job keeps this many. */
    private static final int SUPERSEDED_KEPT_MIN = 16;

    /** A job keeps this fraction of the shard's ids, too, unless so many jobs do that the quota is nearly full. */
    private static final int SUPERSEDED_KEPT_DIVISOR = 64;

    private final TransactionQuota quota;
    private final Map<String, TransactionalIdState> byId = new TreeMap<>();
    /** Has each id's current producer id, and that of its ended transaction. */
    private final Map<Long, String> byProducerId = new TreeMap<>();
    /** The ids without an ongoing transaction or missing markers, by owner, least recently updated first. */
    private final Map<Long, NavigableSet<TransactionalIdState>> idle = new TreeMap<>();

    private final SerialIds serial = new SerialIds();

    /** The ids that are not idle. */
    private final Map<String, TransactionalIdState> active = new TreeMap<>();

    private List<CoordinatorRecord> records = new ArrayList<>();
    private long recordBytes;
    private Map<String, EndedTransaction> ended = new TreeMap<>();

    TransactionalIds(TransactionQuota quota) {
        this.quota = quota;
    }

    @Nullable
    TransactionalIdState get(String id) {
        return byId.get(id);
    }

    @Nullable
    TransactionalIdState withProducerId(long producerId) {
        String id = byProducerId.get(producerId);
        return id == null ? null : byId.get(id);
    }

    /** Ordered by id. */
    List<TransactionalIdState> all() {
        return List.copyOf(byId.values());
    }

    List<TransactionalIdState> active() {
        return List.copyOf(active.values());
    }

    int size() {
        return byId.size();
    }

    /** The least recently updated idle id of the selected owners, unless it was updated after the given time. */
    @Nullable
    String idleSince(long timeMs, LongPredicate owners) {
        return idle.values().stream()
                .map(NavigableSet::first)
                .filter(state -> state.updatedMs() <= timeMs && owners.test(state.owner()))
                .min(TransactionalIdState.OLDEST_FIRST)
                .map(TransactionalIdState::id)
                .orElse(null);
    }

    /** A superseded id of the new id's job that their owner no longer has room for. */
    @Nullable
    String replacedBy(long owner, String newId, long nowMs) {
        int kept = Math.max(SUPERSEDED_KEPT_MIN, quota.isNearlyFull(owner) ? 0 : size() / SUPERSEDED_KEPT_DIVISOR);
        TransactionalIdState oldest = serial.oldestSuperseded(owner, newId, kept);
        return oldest != null && nowMs - oldest.updatedMs() >= quota.supersededRetentionMs(owner) ? oldest.id() : null;
    }

    /** Changes or deletes an id's state in memory only. */
    void apply(String id, @Nullable TransactionalIdState next) {
        TransactionalIdState before = next == null ? byId.remove(id) : byId.put(id, next);
        if (before != null) {
            if (active.remove(id) == null) {
                idle.computeIfPresent(before.owner(), (owner, ids) -> ids.remove(before) && ids.isEmpty() ? null : ids);
                serial.remove(before);
            }
            byProducerId.remove(before.producer().id());
            if (before.ended() != null) {
                byProducerId.remove(before.ended().transaction().producer().id());
            }
            quota.add(before.owner(), -TransactionQuota.bytes(before));
        }
        if (next != null) {
            if (next.ongoing() == null && !next.needsMarkers()) {
                idle.computeIfAbsent(next.owner(), owner -> new TreeSet<>(TransactionalIdState.OLDEST_FIRST))
                        .add(next);
                serial.add(next);
            } else {
                active.put(id, next);
            }
            byProducerId.put(next.producer().id(), id);
            if (next.ended() != null) {
                byProducerId.put(next.ended().transaction().producer().id(), id);
            }
            quota.add(next.owner(), TransactionQuota.bytes(next));
        }
    }

    /** As {@link #apply}, and adds the change to the current decision's records. */
    void write(String id, @Nullable TransactionalIdState next) {
        TransactionalIdState before = byId.get(id);
        if (before != null) {
            before.checkSuccessor(next);
        }
        apply(id, next);
        CoordinatorRecord record = TransactionSerde.encode(id, next);
        records.add(record);
        recordBytes += record.key().length + (record.value() == null ? 0 : record.value().length);
    }

    /** Makes the current decision send the markers of the id's ended transaction, if it needs any. */
    void sendMarkers(TransactionalIdState state) {
        if (state.ended() != null && state.needsMarkers()) {
            ended.put(state.id(), state.ended());
        }
    }

    /** Whether timers should leave further records to the next decision. */
    boolean isDecisionFull() {
        return records.size() >= DECISION_RECORDS_MAX || recordBytes >= DECISION_BYTES_MAX;
    }

    <R> TransactionDecision<R> accept(R value) {
        return finish(value, null);
    }

    <R> TransactionDecision<R> reject(FlotillaError error) {
        return finish(null, error);
    }

    private <R> TransactionDecision<R> finish(@Nullable R value, @Nullable FlotillaError error) {
        var decision = new TransactionDecision<R>(records, ended, value, error);
        records = new ArrayList<>();
        recordBytes = 0;
        ended = new TreeMap<>();
        return decision;
    }
}
