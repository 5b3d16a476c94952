package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.replication.fetcher.ReplicaFetcher.FetcherContext;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.retry.Backoff;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The replica stream to one leader. It stays open while partitions fetch from that leader, and reconnects with backoff
 * after a failure, an idle timeout or a change of either broker's registration. Requests and responses pass through on
 * their callers' threads; the control loop opens and closes the stream. Closed by its fetcher.
 */
final class LeaderStream {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    private final int leaderId;
    private final FetcherContext context;
    private final Runnable removeFromFetcher;
    /** Partitions that have sent a request and no Stop since. */
    private final Set<PartitionId> fetching = ConcurrentHashMap.newKeySet();
    /** Null between attempts. Events of other attempts are ignored. Written on the control loop. */
    private volatile @Nullable Attempt current;

    /** Ticks since the leader last responded. Unlike a timestamp, this ignores pauses of our own process. */
    private final AtomicLong silentTicks = new AtomicLong();

    /** Whether the fetcher no longer has this stream. Guarded by this. */
    private boolean removed;

    // The following fields are confined to the control loop.
    private final Backoff backoff;
    /** Whether a reconnect is scheduled. */
    private boolean retrying;
    /** Whether a tick is scheduled. */
    private boolean ticking;

    private boolean closed;

    LeaderStream(int leaderId, FetcherContext context, Runnable removeFromFetcher) {
        this.leaderId = leaderId;
        this.context = context;
        this.removeFromFetcher = removeFromFetcher;
        this.backoff = new Backoff(context.settings().backoff());
    }

    /** Returns false if this stream has been removed, so that the request needs a new one. */
    boolean enqueue(PartitionId partition, ReplicaRequest request) {
        if (request.type() instanceof ReplicaRequestType.Stop) {
            fetching.remove(partition);
        } else if (fetching.add(partition) && current == null) {
            if (isRemoved()) {
                fetching.remove(partition);
                return false;
            }
            context.loop().execute(this::onNeeded);
        }
        Attempt attempt = current;
        if (attempt != null) {
            attempt.enqueue(partition, request);
        }
        return true;
    }

    private synchronized boolean isRemoved() {
        return removed;
    }

    /** Call it after {@link #drop}. Either it sees a partition that is being added, or enqueue() sees the removal. */
    private synchronized boolean removeIfIdle() {
        if (fetching.isEmpty()) {
            removed = true;
            closed = true;
            removeFromFetcher.run();
        }
        return removed;
    }

    /** Sends the queued requests. */
    void send() {
        Attempt attempt = current;
        if (attempt != null) {
            attempt.send();
        }
    }

    void close() {
        context.loop().execute(() -> {
            closed = true;
            drop();
        });
    }

    boolean isUnreachable(long timeoutNanos) {
        FetcherSettings settings = context.settings();
        return silentTicks.get() * settings.heartbeatNanos() >= Math.max(timeoutNanos, settings.silenceNanosMax());
    }

    /** Keeps probing an unreachable broker with no partitions, so that leadership does not return to it too early. */
    private boolean isNeeded() {
        return !fetching.isEmpty() || isUnreachable(0);
    }

    private void onNeeded() {
        keepTicking();
        if (!retrying) {
            open();
        }
    }

    private void keepTicking() {
        if (!ticking) {
            ticking = true;
            tickLater();
        }
    }

    private void open() {
        if (closed || current != null || !isNeeded()) {
            return;
        }
        Optional<ReplicaStreamParams> params = context.peers().streamParams(leaderId);
        if (params.isEmpty()) {
            retryLater();
            return;
        }
        Attempt attempt = new Attempt(params.get(), context.clock().nanos());
        current = attempt; // enqueue() no longer wakes the loop, so ticks must run
        keepTicking();
        attempt.begin();
    }

    private void retryLater() {
        if (retrying) {
            return;
        }
        retrying = true;
        context.loop().after(backoff.nextNanos(), () -> {
            retrying = false;
            open();
        });
    }

    private void tickLater() {
        context.loop().after(context.settings().heartbeatNanos(), this::tick);
    }

    private void tick() {
        if (closed) {
            return;
        }
        silentTicks.incrementAndGet();
        if (!isNeeded() || !context.peers().mayLead(leaderId)) {
            silentTicks.set(0);
        }
        if (!isNeeded()) {
            drop();
            ticking = false;
            if (!removeIfIdle()) { // a partition enqueued a request just before the drop
                onNeeded();
            }
            return;
        }
        Attempt attempt = current;
        if (attempt != null) {
            String closeReason = attempt.closeReason(
                    context.peers().streamParams(leaderId), context.clock().nanos());
            if (closeReason.isEmpty()) {
                attempt.heartbeat();
            } else {
                LOG.info("Replica fetcher closed its stream to broker {}: {}", leaderId, closeReason);
                drop();
                retryLater();
            }
        } else if (!retrying) {
            open();
        }
        tickLater();
    }

    private long creditShare() {
        return context.settings().creditBytesAmong(context.peers().count());
    }

    private void drop() {
        Attempt attempt = current;
        current = null;
        if (attempt != null) {
            attempt.close();
        }
    }

    /** One connection attempt and the resulting stream. Its events arrive on the transport's threads. */
    private final class Attempt implements ReplicaTransport.Events {
        private static final int GRANTS_PER_CREDIT = 4;

        private final ReplicaStreamParams params;
        private final long creditBytes = creditShare();
        /** Bytes consumed since credit was last granted. */
        private final AtomicLong consumedBytes = new AtomicLong();

        private volatile ReplicaTransport.@Nullable Stream stream;
        /** Whether the leader has accepted the stream. Written on the control loop. */
        private volatile boolean accepted;

        private volatile long lastMessageNanos;

        Attempt(ReplicaStreamParams params, long nowNanos) {
            this.params = params;
            this.lastMessageNanos = nowNanos;
        }

        void begin() {
            stream = context.transport().open(params, creditBytes, this);
        }

        /** Drops requests until the leader accepts the stream; every partition then sends its request again. */
        void enqueue(PartitionId partition, ReplicaRequest request) {
            ReplicaTransport.Stream open = stream;
            if (accepted && open != null) {
                open.enqueue(partition, request);
            }
        }

        void send() {
            ReplicaTransport.Stream open = stream;
            if (open != null) {
                open.send();
            }
        }

        void heartbeat() {
            ReplicaTransport.Stream open = stream;
            if (open != null) {
                open.heartbeat();
            }
        }

        void close() {
            ReplicaTransport.Stream open = stream;
            if (open != null) {
                open.close();
            }
        }

        /** Why the stream must be closed, or empty if it is healthy. */
        String closeReason(Optional<ReplicaStreamParams> expected, long nowNanos) {
            FetcherSettings settings = context.settings();
            if (nowNanos - lastMessageNanos >= (accepted ? settings.silenceNanosMax() : settings.openNanosMax())) {
                return accepted
                        ? "timed out waiting for a message from the leader"
                        : "timed out waiting for the leader to accept the stream";
            }
            if (creditBytes > 2 * creditShare()) {
                return "the cluster has grown, so the stream gets less memory";
            }
            return expected.filter(params::equals).isPresent() ? "" : "the broker registrations changed";
        }

        @Override
        public void onHeartbeat() {
            onMessage();
            if (!accepted) {
                context.loop().execute(this::accept);
            }
        }

        private void onMessage() {
            lastMessageNanos = context.clock().nanos();
            silentTicks.lazySet(0);
        }

        private void accept() {
            if (accepted || current != this) {
                return;
            }
            accepted = true;
            backoff.reset();
            for (PartitionId partition : fetching) {
                context.partitions().find(partition).ifPresent(port -> port.onStreamOpened(leaderId));
            }
        }

        @Override
        public void onResponse(PartitionId partition, ReceivedResponse response, Runnable release) {
            onMessage();
            if (current != this) {
                release.run();
                return;
            }
            long bytes = response.batches().remaining();
            Runnable consumed = () -> {
                release.run();
                onConsumed(bytes);
            };
            context.partitions()
                    .find(partition)
                    .ifPresentOrElse(follower -> follower.onResponse(leaderId, response, consumed), consumed);
        }

        private void onConsumed(long bytes) {
            ReplicaTransport.Stream open = stream;
            if (bytes > 0 && consumedBytes.addAndGet(bytes) >= creditBytes / GRANTS_PER_CREDIT && open != null) {
                open.grant(consumedBytes.getAndSet(0));
            }
        }

        @Override
        public void onClosed(FlotillaError reason) {
            context.loop().execute(() -> {
                if (current == this) {
                    // A leader that is down is retried continually, so log only the loss of an open stream.
                    LOG.atLevel(accepted ? Level.INFO : Level.DEBUG)
                            .log("Replica stream to broker {} ended: {}", leaderId, reason);
                    current = null;
                    retryLater();
                }
            });
        }
    }
}
