package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.memory.MemoryPool.Lease;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.Outages;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Leases memory for each fetch response before it sends the fetch. A long poll leases only enough for a small response,
 * or nothing, so MESSAGE_TOO_LARGE means that records have arrived; the fetch is then queued for a full lease and
 * resent without a wait. Timeouts are enforced here, not by the fetcher, so that time in the queue does not count.
 * Confined to the loop.
 */
final class BudgetedFetchTransport implements FetchTransport {
    static final int FETCH_BYTES = 1 << 20;

    /** The fetch size while memory is contended, so that less is fetched again if the stream must release it. */
    private static final int CONTENDED_FETCH_BYTES = 256 << 10;

    private static final int PREFETCH_BYTES = 4 << 20;
    private static final int POLL_BYTES = 16 << 10;
    private static final int RESPONSE_OVERHEAD_BYTES = 1 << 10;
    private static final int POLL_WAIT_MS = 5_000;
    private static final int TIMEOUT_MS = 5_000;
    /** How long a stream may stall while the controller is unreachable. Must exceed the wait of a long poll. */
    private static final long ISOLATED_NANOS = TimeUnit.MILLISECONDS.toNanos(POLL_WAIT_MS + 2_000);

    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String NO_LEADER = "no leader is known";

    private final FetchTransport delegate;
    private final Endpoint self;
    private final ConsumeMemory memory;
    private final Clock clock;
    private final Runnable wake;
    private final Consumer<Runnable> onResponse;
    private final Map<Key, Fetch> queued = new LinkedHashMap<>();
    private final Map<Long, InFlight> inFlight = new LinkedHashMap<>();

    /** The lease requested for the first queued fetch; it may not be granted yet. */
    private @Nullable Lease nextLease;

    private final Outages<Endpoint> outages = new Outages<>();

    /** When the stream began waiting for a successful fetch; Long.MAX_VALUE while it is not waiting. */
    private long progressNanos;

    private String lastError = NO_LEADER;

    private @Nullable FlotillaError corruptOnlyCopy;

    private record Key(TopicId topic, int partition) {}

    /** @param leaseBytes 0 for a long poll */
    private record Fetch(BrokerStream stream, FetchCommand command, int leaseBytes) {}

    private record InFlight(Fetch fetch, Lease lease, long sentNanos, long deadlineNanos) {}

    /**
     * @param onResponse takes over the task that frees the memory of the response that the fetcher has just received
     */
    BudgetedFetchTransport(
            FetchTransport delegate,
            Endpoint self,
            ConsumeMemory memory,
            Clock clock,
            Runnable wake,
            Consumer<Runnable> onResponse) {
        this.delegate = delegate;
        this.self = self;
        this.memory = memory;
        this.clock = clock;
        this.progressNanos = clock.nanos();
        this.wake = wake;
        this.onResponse = onResponse;
    }

    /** The largest fetch from another broker. A stream delivers one while it fetches the next, within the pool. */
    static int distantFetchBytes(ConsumeMemory memory) {
        return (int) Math.min(BatchLayout.BASE_ENTRY_BYTES, memory.fetches().capacityBytes() * 2 / 5);
    }

    /**
     * Sends queued fetches and expires sent ones; returns nanoseconds until the next timeout.
     *
     * @param demand whether the stream may ask for more memory
     * @param bufferedBytes fetched and not yet delivered
     */
    long advance(long now, boolean demand, long bufferedBytes) {
        sendQueued(demand, bufferedBytes);
        long wait = Long.MAX_VALUE;
        for (InFlight sent : inFlight.values()) {
            wait = Math.min(wait, sent.deadlineNanos() - now);
            if (wait <= 0) {
                sent.fetch().stream()
                        .broken(FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "a fetch timed out"));
                return 0;
            }
        }
        return wait;
    }

    /**
     * Throws if the stream has waited too long for any leader; returns nanoseconds until the next check.
     *
     * @param starved whether it has partitions and no buffered records
     */
    long checkProgress(long now, boolean starved, BooleanSupplier controllerLost) {
        if (!starved || !queued.isEmpty()) {
            progressNanos = Long.MAX_VALUE;
            return Long.MAX_VALUE;
        }
        progressNanos = Math.min(progressNanos, now);
        if (now - progressNanos >= Limits.TIMEOUT_NANOS) {
            throw unavailable("any partition");
        }
        if (now - progressNanos < ISOLATED_NANOS) {
            return progressNanos + ISOLATED_NANOS - now;
        }
        if (controllerLost.getAsBoolean()) {
            throw GatewayContext.ISOLATED.exception();
        }
        return Math.min(RECHECK_NANOS, progressNanos + Limits.TIMEOUT_NANOS - now);
    }

    /** Throws if the leader stays unreachable, even while the stream's other partitions make progress. */
    private void checkOutage(Endpoint broker, long sentNanos, FlotillaError error) {
        long now = clock.nanos();
        lastError = error.message();
        outages.onFailure(broker, sentNanos, now);
        if (outages.unreachable(now).contains(broker)) {
            throw unavailable("the leader at " + broker);
        }
    }

    /** A partition sends no fetch until its lookup succeeds. A transport failure has the code of a timeout. */
    private void onLookupEnded(Location where, long sentNanos, @Nullable FlotillaError error) {
        if (error != null && error.code() == ErrorCode.REQUEST_TIMED_OUT) {
            checkOutage(where.leader().endpoint(), sentNanos, error);
        } else {
            outages.onResponse(where.leader().endpoint());
        }
    }

    private FlotillaException unavailable(String source) {
        return Limits.error(
                ErrorCode.LEADER_NOT_AVAILABLE,
                "this broker could not fetch from " + source + " for " + Limits.TIMEOUT_MS + " ms: " + lastError
                        + "; retry on another broker");
    }

    private void sendQueued(boolean demand, long bufferedBytes) {
        long heldBytes = bufferedBytes;
        for (InFlight sent : inFlight.values()) {
            heldBytes += sent.fetch().leaseBytes() == 0 ? 0 : sent.lease().bytes();
        }
        for (Iterator<Fetch> fetches = queued.values().iterator(); fetches.hasNext(); ) {
            Fetch fetch = fetches.next();
            boolean contended = memory.fetches().isContended();
            int wantedBytes = fetch.stream().broker.equals(self)
                    ? FETCH_BYTES
                    : fetch.command().bytesMax();
            long heldBytesMax = contended
                    ? CONTENDED_FETCH_BYTES
                    : Math.max(PREFETCH_BYTES, wantedBytes + RESPONSE_OVERHEAD_BYTES + 1);
            if (nextLease == null && demand && heldBytes < heldBytesMax) {
                nextLease = memory.fetches().acquire(fetch.leaseBytes(), wake);
            }
            if (nextLease == null || !nextLease.isGranted()) {
                return;
            }
            Lease lease = nextLease;
            nextLease = null;
            fetches.remove();
            if (heldBytes > bufferedBytes) { // two pipelined fetches take no more of the pool than one alone
                wantedBytes = Math.min(wantedBytes, distantFetchBytes(memory) / 2);
            }
            int bytesMax = contended ? CONTENDED_FETCH_BYTES : grow(lease, wantedBytes);
            heldBytes += lease.bytes();
            transmit(fetch, lease, bytesMax, 0);
        }
        releaseUnusedLease();
    }

    /** Returns the size of a fetch. Beyond FETCH_BYTES it never waits for memory, and leaves a fifth of the pool. */
    private int grow(Lease lease, int wantedBytes) {
        long spareBytes = memory.fetches().freeBytes() - memory.fetches().capacityBytes() / 5;
        long bytes = Math.min(wantedBytes, FETCH_BYTES + spareBytes);
        return bytes > lease.bytes() && lease.tryResize(bytes + RESPONSE_OVERHEAD_BYTES) ? (int) bytes : FETCH_BYTES;
    }

    private void releaseUnusedLease() {
        if (nextLease != null && queued.isEmpty()) {
            nextLease.release();
            nextLease = null;
        }
    }

    private void transmit(Fetch fetch, Lease lease, int bytesMax, int waitMs) {
        FetchCommand command = fetch.command();
        long timeoutMs = TIMEOUT_MS * Math.max(1, lease.bytes() / BatchLayout.BASE_ENTRY_BYTES);
        long now = clock.nanos();
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(waitMs + timeoutMs);
        inFlight.put(command.correlationId(), new InFlight(fetch, lease, now, deadline));
        fetch.stream()
                .call
                .send(new FetchCommand(
                        command.correlationId(),
                        command.where(),
                        command.offset(),
                        bytesMax,
                        new MaxWait(1, waitMs),
                        (int) Math.max(1, lease.bytes()),
                        command.rack(),
                        bytesMax > FETCH_BYTES));
    }

    /** Replaces a fetch of the same partition, which the fetcher has abandoned after a seek or a leader change. */
    private void enqueue(BrokerStream stream, FetchCommand command, long batchBytes) {
        int leaseBytes = (int) Math.min(batchBytes + RESPONSE_OVERHEAD_BYTES, MESSAGE_BYTES_MAX);
        Key key = new Key(command.where().topic(), command.where().partition());
        Fetch replaced = queued.put(key, new Fetch(stream, command, leaseBytes));
        if (replaced != null) {
            replaced.stream()
                    .listener
                    .onResponse(new FetchResult(replaced.command().correlationId(), ByteBuffer.allocate(0), 0, null));
        }
    }

    @Override
    public FetchStream open(Endpoint broker, StreamListener listener) {
        return new BrokerStream(broker, listener);
    }

    @Override
    public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {
        delegate.findOffsets(leader, queries.stream().map(this::monitored).toList(), timeoutMs);
    }

    private OffsetCall monitored(OffsetCall call) {
        long sentNanos = clock.nanos();
        return new OffsetCall(call.where(), call.query(), new OffsetListener() {
            @Override
            public void found(FoundOffset offset) {
                onLookupEnded(call.where(), sentNanos, null);
                call.listener().found(offset);
            }

            @Override
            public void failed(FlotillaError error) {
                checkCorruption(error);
                onLookupEnded(call.where(), sentNanos, error);
                call.listener().failed(error);
            }
        });
    }

    /** A storage error has a retry delay only if the leader's replica is corrupt and no other replica can take over. */
    private void checkCorruption(@Nullable FlotillaError error) {
        if (error != null && error.code() == ErrorCode.KAFKA_STORAGE_ERROR && error.retryAfterMs() > 0) {
            corruptOnlyCopy = error;
        }
    }

    @Nullable
    FlotillaError corruptOnlyCopy() {
        return corruptOnlyCopy;
    }

    @Override
    public void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener) {
        long sentNanos = clock.nanos();
        delegate.endOfEpoch(where, epoch, timeoutMs, new EpochListener() {
            @Override
            public void ended(long endOffset) {
                onLookupEnded(where, sentNanos, null);
                listener.ended(endOffset);
            }

            @Override
            public void failed(FlotillaError error) {
                onLookupEnded(where, sentNanos, error);
                listener.failed(error);
            }
        });
    }

    private final class BrokerStream implements FetchStream, StreamListener {
        private final Endpoint broker;
        private final StreamListener listener;
        private final FetchStream call;

        /** Until this is set, only long polls are sent, so that an unreachable broker ties up no fetch memory. */
        private boolean responded;

        BrokerStream(Endpoint broker, StreamListener listener) {
            this.broker = broker;
            this.listener = listener;
            this.call = delegate.open(broker, this);
        }

        /** A request for less than FETCH_BYTES means that the fetcher has caught up, so it is sent as a long poll. */
        @Override
        public void send(FetchCommand command) {
            if (responded && command.bytesMax() >= FETCH_BYTES) {
                enqueue(this, command, FETCH_BYTES);
                return;
            }
            Lease lease = memory.polls().emptyLease();
            lease.tryResize(POLL_BYTES);
            transmit(new Fetch(this, command, 0), lease, POLL_BYTES, POLL_WAIT_MS);
        }

        @Override
        public void onNextOffset(long correlationId, long nextOffset) {
            listener.onNextOffset(correlationId, nextOffset);
        }

        @Override
        public void onResponse(FetchResult response) {
            InFlight sent = inFlight.remove(response.correlationId());
            if (sent == null) {
                return;
            }
            responded = true;
            outages.onResponse(broker);
            Lease lease = sent.lease();
            long allowedBytes = lease.bytes();
            lease.tryResize(response.batches().remaining());
            try {
                FlotillaError error = response.error();
                if (error != null && error.code() == ErrorCode.MESSAGE_TOO_LARGE && allowedBytes < MESSAGE_BYTES_MAX) {
                    enqueue(this, sent.fetch().command(), Math.max(FETCH_BYTES, 2 * allowedBytes));
                } else {
                    progressNanos = error == null ? clock.nanos() : progressNanos;
                    lastError = error == null ? NO_LEADER : error.message();
                    checkCorruption(error);
                    listener.onResponse(response);
                }
            } finally {
                onResponse.accept(lease::release);
            }
        }

        @Override
        public void broken(FlotillaError error) {
            long sentNanos = inFlight.values().stream()
                    .filter(sent -> sent.fetch().stream() == this)
                    .mapToLong(InFlight::sentNanos)
                    .min()
                    .orElseGet(clock::nanos);
            close();
            checkOutage(broker, sentNanos, error);
            listener.broken(error);
        }

        @Override
        public void close() {
            call.close();
            queued.values().removeIf(fetch -> fetch.stream() == this);
            releaseUnusedLease();
            for (Iterator<InFlight> all = inFlight.values().iterator(); all.hasNext(); ) {
                InFlight sent = all.next();
                if (sent.fetch().stream() == this) {
                    sent.lease().release();
                    all.remove();
                }
            }
        }
    }
}
