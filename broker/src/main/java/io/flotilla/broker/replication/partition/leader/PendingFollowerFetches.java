package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.context.DiskRead;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follower fetches that wait for records or offset updates. A follower's new fetch replaces its previous one. One per
 * leader epoch; loop thread only.
 */
final class PendingFollowerFetches {
    /** How long renewals may put off a new fetch that is needed, since that idles the link for a round trip. */
    private static final long RENEWAL_NANOS_MAX = 1_000_000_000L;

    /**
     * @param fetch what remains of the request's fetch
     * @param previous the records last sent for a pipelined fetch
     * @param renewing whether it waits until its last response has been sent
     */
    private record Pending(
            FollowerStream from,
            ReplicaRequest request,
            ReplicaRequestType.Fetch fetch,
            ReplicaResponseCallback callback,
            long addedAtTick,
            @Nullable LogSlice previous,
            long arrivedNanos,
            boolean renewing) {
        ReplicaRequestType.Fetch requested() {
            return (ReplicaRequestType.Fetch) request.type();
        }

        Pending continued(ReplicaRequestType.Fetch rest, long tick, @Nullable LogSlice sent) {
            return new Pending(from, request, rest, callback, tick, sent, arrivedNanos, false);
        }

        Pending renewingAt(long offset) {
            return new Pending(
                    from, request, requested().renewedAt(offset), callback, addedAtTick, null, arrivedNanos, true);
        }
    }

    /** The offsets last sent to a follower, with the stream and session they were sent in. */
    private record SentOffsets(long streamId, long session, long highWatermark, long logStart) {}

    private static final SentOffsets NOTHING = new SentOffsets(-1, -1, -1, -1);

    private final PartitionContext context;
    private final LeaderState leader;
    /** By follower. A fetch is removed only after its response, so that a log failure can still fail it. */
    private final Map<Integer, Pending> delayed = new TreeMap<>();
    /** By follower: the delayed fetches that wait for the disk. */
    private final Map<Integer, DiskRead> reads = new TreeMap<>();

    /** By follower. */
    private final Map<Integer, SentOffsets> lastSent = new TreeMap<>();

    /** The followers to which consumers were redirected. They get each new high watermark at once. */
    private final Set<Integer> readReplicas = new TreeSet<>();

    private long ticks;

    PendingFollowerFetches(PartitionContext context, LeaderState leader) {
        this.context = context;
        this.leader = leader;
    }

    /** Delays a fetch from a follower whose log does not diverge. */
    void add(
            FollowerStream from,
            ReplicaRequest request,
            ReplicaRequestType.Fetch fetch,
            ReplicaResponseCallback callback) {
        cancelRead(from.brokerId());
        delayed.put(
                from.brokerId(), new Pending(from, request, fetch, callback, ticks, null, context.nowNanos(), false));
    }

    void addReadReplica(int brokerId) {
        readReplicas.add(brokerId);
    }

    boolean hasReadReplicas() {
        return !readReplicas.isEmpty();
    }

    void drop(int brokerId) {
        delayed.remove(brokerId);
        cancelRead(brokerId);
    }

    private void cancelRead(int brokerId) {
        DiskRead read = reads.remove(brokerId);
        if (read != null) {
            read.cancel();
        }
    }

    void cancelReads() {
        reads.values().forEach(DiskRead::cancel);
        reads.clear();
    }

    /** Drops the fetch from this stream, but not one from a newer stream of the same broker. */
    void onStreamClosed(FollowerStream stream) {
        Pending present = delayed.get(stream.brokerId());
        if (present != null && present.from().streamId() <= stream.streamId()) {
            drop(stream.brokerId());
        }
    }

    /** Whether a waiting follower has a stale high watermark or log start offset. */
    boolean hasOffsetUpdates() {
        for (Pending waiting : delayed.values()) {
            if (needsLogStart(waiting, false) || needsHighWatermark(waiting)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Completes the fetches for which records are available, and those of read replicas with a stale high watermark.
     *
     * @param awaitingRound whether a log end query is waiting for followers to confirm the leader epoch (R15)
     */
    void completeWithRecords(boolean awaitingRound) {
        long logEnd = context.log().logEnd();
        respondIf(next -> next.fetch().logEnd() < logEnd
                || (hasReadReplicas() && readReplicas.contains(next.from().brokerId()) && needsHighWatermark(next))
                || (awaitingRound && next.request().seenRound() < leader.round()));
    }

    /**
     * Sends the high watermark and log start offset to waiting followers that are getting no records. Called every
     * tick. A new high watermark is delayed by a whole tick, since a response with records may carry it meanwhile.
     *
     * @param awaitingLogStart whether a request is waiting for followers to reach the leader's log start offset
     */
    void completeWithOffsets(boolean awaitingLogStart) {
        respondIf(next ->
                needsLogStart(next, awaitingLogStart) || (next.addedAtTick() < ticks && needsHighWatermark(next)));
        ticks++;
    }

    private void respondIf(Predicate<Pending> due) {
        for (var all = delayed.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Integer, Pending> next = all.next();
            if (!reads.containsKey(next.getKey()) && !next.getValue().renewing() && due.test(next.getValue())) {
                Pending rest = readAndRespond(next.getValue());
                if (rest == null) {
                    all.remove();
                } else {
                    next.setValue(rest);
                }
            }
        }
    }

    void fail(FlotillaError error) {
        List<Pending> all = List.copyOf(delayed.values());
        delayed.clear();
        cancelReads();
        all.forEach(waiting -> waiting.request().reject(waiting.callback(), error));
    }

    private SentOffsets knownOffsets(Pending waiting) {
        SentOffsets last = lastSent.getOrDefault(waiting.from().brokerId(), NOTHING);
        boolean sameSession = last.streamId() == waiting.from().streamId()
                && last.session() == waiting.request().session();
        return sameSession ? last : NOTHING;
    }

    private boolean needsLogStart(Pending waiting, boolean awaitingLogStart) {
        long logStart = context.log().logStart();
        return waiting.fetch().logStart() < logStart
                && (knownOffsets(waiting).logStart() < logStart || awaitingLogStart || !isInSync(waiting));
    }

    private boolean needsHighWatermark(Pending waiting) {
        // A replica treats offsets below its log start as committed, so an empty one needs no update.
        long knownCommitted =
                Math.max(knownOffsets(waiting).highWatermark(), waiting.fetch().logStart());
        return knownCommitted < Math.min(leader.highWatermark(), waiting.fetch().logEnd());
    }

    private boolean isInSync(Pending waiting) {
        return leader.maximalIsr().contains(waiting.from().brokerId());
    }

    /**
     * Whether the fetch stays pending after this response: only for an in-sync follower at the log end, within the
     * fetch's limits. It ends if the follower must report a new log start offset or confirmation round, which takes a
     * new fetch.
     */
    private boolean continues(Pending waiting, LogSlice records) {
        ReplicaRequestType.Fetch fetch = waiting.fetch();
        return fetch.maxResponses() > 1
                && records.length() < fetch.maxBytes() / 2
                && records.nextOffset() == context.log().logEnd()
                && !isOutdated(waiting)
                && isInSync(waiting);
    }

    private boolean isOutdated(Pending waiting) {
        return waiting.fetch().logStart() < context.log().logStart()
                || waiting.request().seenRound() < leader.round();
    }

    /**
     * Whether the leader repeats a complete fetch from the next offset, instead of waiting for the follower to do so.
     * Only a fetch of its own carries the follower's log start and cleaned offsets, and applies a new throttle.
     */
    private boolean renews(Pending waiting, LogSlice records) {
        if (records.isEmpty()
                || waiting.requested().maxResponses() == 1
                || !waiting.callback().mayRenew()) {
            return false;
        }
        if (context.nowNanos() - waiting.arrivedNanos() < RENEWAL_NANOS_MAX) {
            return !isOutdated(waiting) || records.nextOffset() < context.log().logEnd();
        }
        return !isOutdated(waiting)
                && isInSync(waiting)
                && waiting.fetch().cleanedOffset() >= context.log().compaction().cleanedOffset();
    }

    /** Returns what stays pending after a response with these records, or null if the follower must fetch again. */
    private @Nullable Pending remainder(Pending waiting, LogSlice records) {
        if (continues(waiting, records)) {
            return waiting.continued(
                    waiting.fetch().after(records.nextOffset(), records.length()),
                    ticks,
                    records.isEmpty() ? waiting.previous() : records);
        }
        return renews(waiting, records) ? waiting.renewingAt(records.nextOffset()) : null;
    }

    private void renew(Pending sent) {
        if (delayed.replace(sent.from().brokerId(), sent, sent.continued(sent.fetch(), ticks, null))) {
            context.markDirty();
        }
    }

    /** Returns what stays pending: all of a fetch that waits for the disk, or else what {@link #respond} returns. */
    private @Nullable Pending readAndRespond(Pending waiting) {
        ReplicaRequestType.Fetch fetch = waiting.fetch();
        LogView view = context.log().view();
        if (waiting.previous() != null) { // it ended at the log end, so all that follows was just appended
            return respond(waiting, view.readAfter(waiting.previous(), fetch.maxBytes()));
        }
        Supplier<@Nullable LogSlice> open = () -> view.read(fetch.logEnd(), fetch.maxBytes(), view.logEnd());
        if (context.services().readers().isCached(view, fetch.logEnd())) {
            return respond(waiting, open.get());
        }
        reads.put(
                waiting.from().brokerId(),
                DiskRead.start(context, fetch.logEnd(), ReadClass.FOLLOWER, open, read -> onRead(waiting, read)));
        return waiting;
    }

    private void onRead(Pending waiting, DiskRead read) {
        int follower = waiting.from().brokerId();
        reads.remove(follower);
        LogSlice records = read.take();
        Pending rest = records == null ? readAndRespond(waiting) : respond(waiting, records);
        if (rest == null) {
            delayed.remove(follower);
        } else {
            delayed.put(follower, rest);
        }
        context.markDirty();
    }

    /** Sends one response. Returns the remainder of a pipelined fetch, or null if the fetch is complete. */
    private @Nullable Pending respond(Pending waiting, @Nullable LogSlice records) {
        ReplicaRequestType.Fetch fetch = waiting.fetch();
        FollowerStream from = waiting.from();
        Pending rest = records == null ? null : remainder(waiting, records);
        lastSent.put(
                from.brokerId(),
                new SentOffsets(
                        from.streamId(),
                        waiting.request().session(),
                        leader.highWatermark(),
                        context.log().logStart()));
        ReplicaResponseHeader header = new ReplicaResponseHeader(
                leader.leaderEpoch(),
                waiting.request().session(),
                fetch.logEnd(),
                leader.highWatermark(),
                context.log().logStart(),
                leader.round(),
                null,
                null,
                null,
                fetch.logEnd() < context.log().logStart()
                        ? context.producersBelow(context.log().logStart())
                        : null,
                rest != null,
                context.log().compaction().markerCleanupOffset(),
                context.log().trash().mark());
        Runnable onSent = rest != null && rest.renewing() ? () -> context.execute(() -> renew(rest)) : null;
        waiting.callback().onResult(new ReplicaResponse(header, records, onSent));
        return rest;
    }
}
