package io.flotilla.broker.fetcher;

import io.flotilla.broker.metadata.ControlLoop;
import io.flotilla.broker.partition.replication.FollowerPartition;
import io.flotilla.broker.partition.replication.ReceivedResponse;
import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.broker.partition.replication.ReplicaRequestSender;
import io.flotilla.broker.partition.replication.ReplicaRequestType;
import io.flotilla.broker.partition.replication.ReplicaResponseHeader;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps what replicas of a reassignment fetch, all those of this broker together, within
 * follower.replication.throttled.rate. Their fetches go one after another, each as soon as the rate has paid for what
 * those before it may bring; what one did not bring is given back with its answer.
 *
 * <p>A replica that has all that was committed when its leader last answered may be about to join the in-sync replicas,
 * where acknowledgements wait for it before the metadata says so here: its fetches are counted, and never held.
 * Replicas that are in sync once are not even counted, and other followers never are. Safe for any thread; nothing to
 * close.
 */
public final class FollowerThrottle implements ReplicaRequestSender {
    /**
     * So much is asked for at once while a rate holds: large answers to many partitions would exceed it for a while.
     */
    static final int FETCH_BYTES_MAX = 64 << 10;

    private static final double SECOND_NANOS = 1e9;
    /** How long held fetches wait before somebody looks at the metadata again, which may set them free. */
    private static final long LOOK_NANOS = 200_000_000L;

    private final ReplicaRequestSender fetcher;
    private final Supplier<MetadataImage> image;
    private final int brokerId;
    private final ControlLoop loop;
    private final Clock clock;

    // Guarded by this:
    /** Fetches that wait, in the order of their turns. */
    private final Map<PartitionId, ThrottledFetch> held = new LinkedHashMap<>();
    /** What fetches under way may bring, by partition; 0 for one that is only counted when it has come. */
    private final Map<PartitionId, Integer> reserved = new TreeMap<>();

    private final Map<PartitionId, Committed> committed = new TreeMap<>();
    /** What was let through and the rate has not paid for; 0 or more. */
    private double owedBytes;

    /** A fetch is released only when nothing is owed, so only the latest reservation can be unpaid. */
    private @Nullable PartitionId lastReserved;

    private long paidAtNanos;
    /** A timer will look at what is held, at lookAtNanos. */
    private boolean looking;

    private long lookAtNanos;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;

    private volatile boolean busy;

    /** A fetch that waits for its turn. */
    private record ThrottledFetch(int leaderId, ReplicaRequest question, int bytes) {}

    /** What the leader of an epoch last said is committed. */
    private record Committed(int leaderEpoch, long highWatermark) {}

    /**
     * @param fetcher the way to the leaders
     * @param image the applied metadata
     * @param brokerId this broker
     */
    public FollowerThrottle(
            ReplicaRequestSender fetcher, Supplier<MetadataImage> image, int brokerId, ControlLoop loop, Clock clock) {
        this.fetcher = fetcher;
        this.image = image;
        this.brokerId = brokerId;
        this.loop = loop;
        this.clock = clock;
        this.paidAtNanos = clock.nanos();
    }

    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest request) {
        if (!busy && rate() == Long.MAX_VALUE) {
            fetcher.enqueue(leaderId, partition, request);
            return;
        }
        synchronized (this) {
            if (request.type() instanceof ReplicaRequestType.Fetch fetch) {
                cancelReservation(partition); // a repeated fetch means that the previous one was lost
                fetch(leaderId, partition, request, fetch);
            } else {
                if (request.type() instanceof ReplicaRequestType.Stop) {
                    held.computeIfPresent(partition, (id, turn) -> turn.leaderId() == leaderId ? null : turn);
                    cancelReservation(partition);
                    committed.remove(partition);
                }
                fetcher.enqueue(leaderId, partition, request);
            }
            note();
        }
    }

    @Override
    public void send() {
        fetcher.send();
    }

    private void fetch(int leaderId, PartitionId partition, ReplicaRequest request, ReplicaRequestType.Fetch fetch) {
        if (!isThrottled(partition)) {
            held.remove(partition);
            committed.remove(partition);
            fetcher.enqueue(leaderId, partition, request);
            return;
        }
        int bytes = Math.min(fetch.maxBytes(), FETCH_BYTES_MAX);
        ThrottledFetch turn = new ThrottledFetch(leaderId, smaller(request, fetch, bytes), bytes);
        Committed known = committed.get(partition);
        if (known != null && known.leaderEpoch() == request.leaderEpoch() && known.highWatermark() <= fetch.logEnd()) {
            held.remove(partition);
            reserved.put(partition, 0);
            send(partition, turn);
            return;
        }
        held.put(partition, turn); // in the place of the one that waits, if there is one
        sendDueFetches();
    }

    private static ReplicaRequest smaller(ReplicaRequest request, ReplicaRequestType.Fetch fetch, int bytes) {
        return new ReplicaRequest(
                request.leaderEpoch(),
                request.logRevision(),
                request.session(),
                request.seenRound(),
                new ReplicaRequestType.Fetch(
                        fetch.logEnd(), fetch.reportedOffset(), fetch.lastEpoch(), fetch.logStart(), bytes));
    }

    /** Sends the fetches whose turn it is. */
    private void sendDueFetches() {
        long rate = refillQuota();
        Iterator<Map.Entry<PartitionId, ThrottledFetch>> waiting =
                held.entrySet().iterator();
        while (owedBytes <= 0 && waiting.hasNext()) {
            Map.Entry<PartitionId, ThrottledFetch> next = waiting.next();
            waiting.remove();
            if (rate != Long.MAX_VALUE) {
                reserved.put(next.getKey(), next.getValue().bytes());
                lastReserved = next.getKey();
                owedBytes += next.getValue().bytes();
            }
            send(next.getKey(), next.getValue());
        }
        if (!held.isEmpty()) {
            scheduleCheck(Math.min((long) Math.ceil(owedBytes * SECOND_NANOS / rate), LOOK_NANOS));
        }
    }

    private void scheduleCheck(long waitNanos) {
        long atNanos = paidAtNanos + waitNanos;
        if (!looking || atNanos - lookAtNanos < 0) {
            timer.cancel();
            looking = true;
            lookAtNanos = atNanos;
            timer = loop.after(waitNanos, this::checkThrottled);
        }
    }

    /** Sets free what need not wait any more, whether it is its turn or not. */
    private void checkThrottled() {
        synchronized (this) {
            looking = false;
            held.entrySet().removeIf(waiting -> {
                boolean free = !isThrottled(waiting.getKey());
                if (free) {
                    send(waiting.getKey(), waiting.getValue());
                }
                return free;
            });
            sendDueFetches();
            note();
        }
        fetcher.send();
    }

    private void send(PartitionId partition, ThrottledFetch turn) {
        fetcher.enqueue(turn.leaderId(), partition, turn.question());
    }

    /**
     * Drops a lost or stopped fetch. Refunding paid reservations would release one fetch per partition at once after a
     * reconnect.
     */
    private void cancelReservation(PartitionId partition) {
        if (partition.equals(lastReserved)) {
            releaseReservation(partition, 0);
        } else {
            reserved.remove(partition);
        }
    }

    /** The fetch under way brought so much: what was kept for it beyond that is free again. */
    private void releaseReservation(PartitionId partition, int bytes) {
        Integer kept = reserved.remove(partition);
        if (kept != null) {
            refillQuota();
            owedBytes = Math.max(0, owedBytes + bytes - kept);
        }
    }

    /** Bytes per second, Long.MAX_VALUE without a limit. */
    private long rate() {
        BrokerConfigsImage configs = image.get().brokerConfigs();
        return configs.byBroker().isEmpty()
                ? Long.MAX_VALUE
                : Long.parseLong(configs.value(brokerId, BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE));
    }

    /** Lets the time that has passed pay; returns the rate. */
    private long refillQuota() {
        long rate = rate();
        long nowNanos = clock.nanos();
        owedBytes =
                rate == Long.MAX_VALUE ? 0 : Math.max(0, owedBytes - (nowNanos - paidAtNanos) * (rate / SECOND_NANOS));
        paidAtNanos = nowNanos;
        return rate;
    }

    /** Whether a replica comes with a reassignment and is not in sync yet. */
    private boolean isThrottled(PartitionId partition) {
        return image.get()
                .topics()
                .partition(partition)
                .filter(state ->
                        state.plan().adding().contains(brokerId) && !state.isr().contains(brokerId))
                .isPresent();
    }

    private void note() {
        busy = !held.isEmpty() || !reserved.isEmpty() || !committed.isEmpty();
    }

    /** The partition as the fetcher should see it, so that its answers are counted. */
    public FollowerPartition counted(PartitionId id, FollowerPartition partition) {
        return busy ? new Counted(id, partition) : partition;
    }

    private synchronized void recordResponse(PartitionId partition, ReceivedResponse response) {
        ReplicaResponseHeader header = response.header();
        if (reserved.containsKey(partition) && header.error() == null && header.diverging() == null) {
            committed.put(partition, new Committed(header.leaderEpoch(), header.highWatermark()));
        }
        releaseReservation(partition, response.batches().remaining());
        if (!held.isEmpty()) {
            loop.execute(this::onQuotaReleased);
        }
        note();
    }

    private void onQuotaReleased() {
        synchronized (this) {
            sendDueFetches();
            note();
        }
        fetcher.send();
    }

    private final class Counted implements FollowerPartition {
        private final PartitionId id;
        private final FollowerPartition partition;

        Counted(PartitionId id, FollowerPartition partition) {
            this.id = id;
            this.partition = partition;
        }

        @Override
        public void onStreamOpened(int leaderId) {
            partition.onStreamOpened(leaderId);
        }

        @Override
        public void onResponse(int leaderId, ReceivedResponse response, Runnable taken) {
            recordResponse(id, response);
            partition.onResponse(leaderId, response, taken);
        }
    }
}
