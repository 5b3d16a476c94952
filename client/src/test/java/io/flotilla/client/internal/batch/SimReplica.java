package io.flotilla.client.internal.batch;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One broker's log of a partition, with producer state: sequences are contiguous, and the last five batches are
 * deduplicated.
 */
final class SimReplica {
    private static final int REMEMBERED = 5;

    final int broker;
    final List<Entry> log = new ArrayList<>();
    /** Acknowledgements that wait for the commit, in the order of the log. */
    final List<Waiting> waiting = new ArrayList<>();
    /** The latest leader epoch that this broker knows. */
    int epoch = -1;

    boolean leads;
    private final TreeMap<Long, Producer> producers = new TreeMap<>();
    private long forgottenMax = -1;

    /** A batch in the log. */
    record Entry(long producerId, int sequence, List<Long> values, int epoch, long offset, long appendedMs) {
        long nextOffset() {
            return offset + values.size();
        }
    }

    /** A batch in a request. */
    record Batch(long producerId, int sequence, List<Long> values) {}

    /** A request that is acknowledged once the first {@code entries} of the log are committed. */
    record Waiting(int entries, Entry entry, boolean duplicate, Replies replies) {}

    /** Receives the result of an append. Only the first call counts. */
    interface Replies {
        void acknowledged(Entry entry, boolean duplicate);

        void failed(FlotillaError error);
    }

    /** The deduplication state of one producer. */
    private static final class Producer {
        private final List<Integer> places = new ArrayList<>();
        private int nextSequence;
        private long lastMs;
        private int batches;
        private long firstMs;
    }

    SimReplica(int broker) {
        this.broker = broker;
    }

    long logEnd() {
        return log.isEmpty() ? 0 : log.get(log.size() - 1).nextOffset();
    }

    /** Appends or deduplicates a batch. Returns the error if it is rejected, otherwise null. */
    @Nullable
    FlotillaError append(Batch batch, long nowMs, Replies replies) {
        Producer known = producers.get(batch.producerId());
        if (known == null && batch.sequence() != 0) {
            return batch.producerId() <= forgottenMax
                    ? rejected(ErrorCode.UNKNOWN_PRODUCER_ID)
                    : rejected(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        }
        if (known != null) {
            for (int place : known.places) {
                if (log.get(place).sequence() == batch.sequence()
                        && log.get(place).values().size() == batch.values().size()) {
                    waiting.add(new Waiting(place + 1, log.get(place), true, replies));
                    return null;
                }
            }
            if (known.nextSequence != batch.sequence()) {
                return rejected(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
            }
        }
        take(new Entry(batch.producerId(), batch.sequence(), batch.values(), epoch, logEnd(), nowMs));
        waiting.add(new Waiting(log.size(), log.get(log.size() - 1), false, replies));
        return null;
    }

    static FlotillaError rejected(ErrorCode code) {
        return FlotillaError.notApplied(code, "injected rejection");
    }

    void take(Entry entry) {
        log.add(entry);
        Producer producer = producers.computeIfAbsent(entry.producerId(), id -> new Producer());
        producer.firstMs = producer.batches == 0 ? entry.appendedMs() : producer.firstMs;
        producer.batches++;
        producer.lastMs = entry.appendedMs();
        producer.nextSequence = entry.sequence() + entry.values().size();
        producer.places.add(log.size() - 1);
        if (producer.places.size() > REMEMBERED) {
            producer.places.remove(0);
        }
    }

    void truncateTo(int entries) {
        if (entries < log.size()) {
            List<Entry> kept = List.copyOf(log.subList(0, entries));
            log.clear();
            producers.clear();
            kept.forEach(this::take);
        }
    }

    /** Fails all pending acknowledgements with an unknown outcome. */
    void failWaiting(ErrorCode code) {
        List<Waiting> failed = List.copyOf(waiting);
        waiting.clear();
        failed.forEach(each -> each.replies().failed(FlotillaError.unknown(code, "lost leadership after the append")));
    }

    /**
     * Expires producers that have been idle for {@code idleMs}. Unlike a real broker, also expires active ones, once no
     * attempt of their first batch can still be in flight.
     */
    void forgetProducers(long nowMs, long idleMs) {
        producers.entrySet().removeIf(each -> {
            Producer producer = each.getValue();
            boolean idle = nowMs - producer.lastMs >= idleMs;
            boolean old = producer.batches > REMEMBERED && nowMs - producer.firstMs >= idleMs;
            if (idle || old) {
                forgottenMax = Math.max(forgottenMax, each.getKey());
            }
            return idle || old;
        });
    }
}
