package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.routing.MetadataFollower;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Looks up offsets at partition leaders, retrying until the timeout. Owned by the client's loop. */
public final class OffsetLookup {
    /** How long to wait for an unknown partition to appear in the metadata. */
    static final long UNKNOWN_PARTITION_GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long ATTEMPT_TIMEOUT_MS = 5_000;
    /** A response waits for its slowest lookup, so this limits how many lookups one slow partition can delay. */
    private static final int QUERIES_PER_CALL = 200;

    private static final long NEVER = Long.MAX_VALUE;
    private static final FlotillaError NO_LEADER =
            FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "no leader is known");

    private final MetadataFollower metadata;
    private final FetchTransport transport;
    private final Backoff.Limits pauses;
    /** All lookups share one jitter seed, so that those that failed together are retried in one request. */
    private final long variation;

    private final Set<Request> open = new LinkedHashSet<>();
    /** The lookups to send at the end of this advance, by leader. */
    private final Map<Endpoint, List<FetchTransport.OffsetCall>> due = new LinkedHashMap<>();

    public OffsetLookup(
            MetadataFollower metadata, FetchTransport transport, Backoff.Limits pauses, RandomGenerator random) {
        this.metadata = metadata;
        this.transport = transport;
        this.pauses = pauses;
        this.variation = random.nextLong();
    }

    /** Sends one attempt of a lookup. */
    private interface Sender {
        void send(Location where, FetchTransport.OffsetListener attempt);
    }

    /** One lookup, across its retries. */
    private final class Request implements FetchTransport.OffsetListener {
        private final PartitionName partition;
        private final Sender sender;
        private final FetchTransport.OffsetListener listener;
        /** Its times count from {@link #startedNanos}. */
        private final RetryState retry;

        private @Nullable Location where;
        private long startedNanos;
        private boolean started;
        private boolean overdue;
        private int failedAttempts;

        Request(PartitionName partition, Sender sender, long timeoutMs, FetchTransport.OffsetListener listener) {
            this.partition = partition;
            this.sender = sender;
            this.retry = new RetryState(
                    new Backoff(pauses, new SplittableRandom(variation)::nextDouble),
                    TimeUnit.MILLISECONDS.toNanos(timeoutMs));
            this.listener = listener;
        }

        @Override
        public void found(FoundOffset offset) {
            if (open.remove(this)) {
                listener.foundIn(Objects.requireNonNull(where).topic(), offset);
            }
        }

        @Override
        public void failed(FlotillaError error) {
            retry.onFailure(error);
            failedAttempts++;
            Location rejectedBy = where;
            if (rejectedBy != null) {
                error.leader().ifPresent(hint -> metadata.hint(rejectedBy.topic(), rejectedBy.partition(), hint));
            }
            if (!error.code().mayPass()) {
                end(error);
            }
        }

        void end(FlotillaError error) {
            if (open.remove(this)) {
                listener.failed(error);
            }
        }
    }

    /** Starts a lookup. Unless it is abandoned, the listener gets one result or error, on the loop. */
    public void find(
            PartitionName partition, OffsetQuestion query, long timeoutMs, FetchTransport.OffsetListener listener) {
        metadata.follow(partition.topic());
        Sender batching =
                (where, attempt) -> due.computeIfAbsent(where.leader().endpoint(), leader -> new ArrayList<>())
                        .add(new FetchTransport.OffsetCall(where, query, attempt));
        open.add(new Request(partition, batching, timeoutMs, listener));
    }

    /** As {@link #find}, for the offset at which a leader epoch ends; see {@link FetchTransport.EpochListener}. */
    public void findEndOfEpoch(
            PartitionName partition, int epoch, long timeoutMs, FetchTransport.OffsetListener listener) {
        metadata.follow(partition.topic());
        open.add(new Request(partition, (where, attempt) -> requestEnd(where, epoch, attempt), timeoutMs, listener));
    }

    private void requestEnd(Location where, int epoch, FetchTransport.OffsetListener attempt) {
        transport.endOfEpoch(where, epoch, ATTEMPT_TIMEOUT_MS, new FetchTransport.EpochListener() {
            @Override
            public void ended(long endOffset) {
                attempt.found(new FoundOffset(endOffset, -1, where.leaderEpoch()));
            }

            @Override
            public void failed(FlotillaError error) {
                attempt.failed(error);
            }
        });
    }

    /** Runs all due work. Returns nanoseconds until the next timer. */
    public long advance(long now) {
        long next = NEVER;
        for (Request request : new ArrayList<>(open)) {
            next = Math.min(next, advance(request, now));
            long untilOverdue = request.startedNanos + STUCK_NANOS - now;
            request.overdue = untilOverdue <= 0;
            next = Math.min(next, request.overdue ? NEVER : untilOverdue);
        }
        Map<Endpoint, List<FetchTransport.OffsetCall>> calls = new LinkedHashMap<>(due);
        due.clear();
        calls.forEach((leader, queries) -> {
            for (int from = 0; from < queries.size(); from += QUERIES_PER_CALL) {
                int to = Math.min(queries.size(), from + QUERIES_PER_CALL);
                transport.findOffsets(leader, List.copyOf(queries.subList(from, to)), ATTEMPT_TIMEOUT_MS);
            }
        });
        return next;
    }

    /** Whether a lookup has no leader or is overdue, which suggests stale metadata. */
    public boolean isStuck() {
        return open.stream().anyMatch(request -> !request.retry.isInFlight() || request.overdue);
    }

    private long advance(Request request, long now) {
        if (request.listener.isAbandoned()) {
            open.remove(request);
            return NEVER;
        }
        if (!request.started) {
            request.started = true;
            request.startedNanos = now;
        }
        long left = request.retry.remainingNanos(now - request.startedNanos);
        if (request.retry.isInFlight() && left > 0) {
            return left;
        }
        boolean missing = metadata.isSettled() && !metadata.view().has(request.partition);
        if (missing && now - request.startedNanos >= UNKNOWN_PARTITION_GRACE_NANOS) {
            request.end(
                    metadata.missing(request.partition.topic(), "partition " + request.partition + " does not exist"));
            return NEVER;
        }
        if (left <= 0) {
            request.end(FlotillaError.notApplied(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "offset lookup for " + request.partition + " timed out; the last attempt failed with "
                            + Objects.requireNonNullElse(request.retry.lastError(), NO_LEADER)));
            return NEVER;
        }
        long wait = request.retry.waitNanos(now - request.startedNanos);
        if (wait > 0) {
            return wait;
        }
        Location where = metadata.view().locate(request.partition, request.failedAttempts);
        if (where == null) {
            return Math.min(left, missing ? UNKNOWN_PARTITION_GRACE_NANOS : left);
        }
        request.where = where;
        request.retry.onSend();
        request.sender.send(where, request);
        return left;
    }
}
