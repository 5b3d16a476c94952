package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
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
 * Limits the combined fetch rate of the replicas that reassignments add to this broker
 * (follower.replication.throttled.rate). Each fetch reserves its maximum size and is sent once the rate has covered the
 * earlier reservations. Its response refunds the unused bytes.
 *
 * <p>A replica that has reached the leader's last known high watermark is counted but never delayed: the leader may
 * already treat it as in sync, so a delay would stall acks=all producers. ISR members and other followers are not
 * counted. Thread-safe.
 */
public final class FollowerThrottle implements ReplicaRequestSender {
    /** Size limit of a fetch at a low rate: large responses for many partitions would exceed the rate in bursts. */
    static final int FETCH_BYTES_MAX = 64 << 10;

    /** At higher rates fetches grow instead of becoming more frequent, since each takes a round trip. */
    private static final int FETCHES_PER_SECOND = 10;

    private static final double SECOND_NANOS = 1e9;
    /** How often delayed fetches are checked against the metadata, which may lift their throttle. */
    private static final long RECHECK_NANOS = 200_000_000L;

    private final ReplicaRequestSender fetcher;
    private final Supplier<MetadataImage> image;
    private final int brokerId;
    private final ControlLoop loop;
    private final Clock clock;

    // The following fields are guarded by this.
    /** Delayed fetches, oldest first. */
    private final Map<PartitionId, ThrottledFetch> delayed = new LinkedHashMap<>();
    /** Bytes reserved for each in-flight fetch; 0 if it is counted only when its response arrives. */
    private final Map<PartitionId, Integer> reserved = new TreeMap<>();

    private final Map<PartitionId, Committed> committed = new TreeMap<>();
    /** Bytes reserved or received that the rate has not covered yet; at least 0. */
    private double debtBytes;

    /** The only partition whose reservation can still be in debtBytes, since fetches wait until that is 0. */
    private @Nullable PartitionId lastReserved;

    private long refilledAtNanos;
    /** Whether a check of the delayed fetches is scheduled, at nextCheckNanos. */
    private boolean checkScheduled;

    private long nextCheckNanos;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;

    private volatile boolean busy;

    private record ThrottledFetch(int leaderId, ReplicaRequest request, int bytes) {}

    /** The last high watermark received from the leader of an epoch. */
    private record Committed(int leaderEpoch, long highWatermark) {}

    /**
     * @param fetcher sends the requests that pass the throttle
     * @param image the applied metadata
     */
    public FollowerThrottle(
            ReplicaRequestSender fetcher, Supplier<MetadataImage> image, int brokerId, ControlLoop loop, Clock clock) {
        this.fetcher = fetcher;
        this.image = image;
        this.brokerId = brokerId;
        this.loop = loop;
        this.clock = clock;
        this.refilledAtNanos = clock.nanos();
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
                    delayed.computeIfPresent(
                            partition, (id, throttled) -> throttled.leaderId() == leaderId ? null : throttled);
                    cancelReservation(partition);
                    committed.remove(partition);
                }
                fetcher.enqueue(leaderId, partition, request);
            }
            updateBusy();
        }
    }

    @Override
    public void send() {
        fetcher.send();
    }

    private void fetch(int leaderId, PartitionId partition, ReplicaRequest request, ReplicaRequestType.Fetch fetch) {
        if (!isThrottled(partition)) {
            delayed.remove(partition);
            committed.remove(partition);
            fetcher.enqueue(leaderId, partition, request);
            return;
        }
        int bytes = (int) Math.min(fetch.maxBytes(), Math.max(FETCH_BYTES_MAX, rate() / FETCHES_PER_SECOND));
        ThrottledFetch throttled = new ThrottledFetch(leaderId, withMaxBytes(request, fetch, bytes), bytes);
        Committed known = committed.get(partition);
        if (known != null && known.leaderEpoch() == request.leaderEpoch() && known.highWatermark() <= fetch.logEnd()) {
            delayed.remove(partition);
            reserved.put(partition, 0);
            send(partition, throttled);
            return;
        }
        delayed.put(partition, throttled); // a replaced fetch keeps its position in the queue
        sendDueFetches();
    }

    private static ReplicaRequest withMaxBytes(ReplicaRequest request, ReplicaRequestType.Fetch fetch, int bytes) {
        return new ReplicaRequest(
                request.leaderEpoch(),
                request.logRevision(),
                request.session(),
                request.seenRound(),
                new ReplicaRequestType.Fetch(
                        fetch.logEnd(),
                        fetch.reportedOffset(),
                        fetch.lastEpoch(),
                        fetch.logStart(),
                        bytes,
                        1,
                        fetch.cleanedOffset()));
    }

    /** Sends delayed fetches while the quota allows. */
    private void sendDueFetches() {
        long rate = refillQuota();
        Iterator<Map.Entry<PartitionId, ThrottledFetch>> waiting =
                delayed.entrySet().iterator();
        while (debtBytes <= 0 && waiting.hasNext()) {
            Map.Entry<PartitionId, ThrottledFetch> next = waiting.next();
            waiting.remove();
            if (rate != Long.MAX_VALUE) {
                reserved.put(next.getKey(), next.getValue().bytes());
                lastReserved = next.getKey();
                debtBytes += next.getValue().bytes();
            }
            send(next.getKey(), next.getValue());
        }
        if (!delayed.isEmpty()) {
            scheduleCheck(Math.min((long) Math.ceil(debtBytes * SECOND_NANOS / rate), RECHECK_NANOS));
        }
    }

    private void scheduleCheck(long waitNanos) {
        long atNanos = refilledAtNanos + waitNanos;
        if (!checkScheduled || atNanos - nextCheckNanos < 0) {
            timer.cancel();
            checkScheduled = true;
            nextCheckNanos = atNanos;
            timer = loop.after(waitNanos, this::checkThrottled);
        }
    }

    /** Releases the fetches that are no longer throttled, then those that are due. */
    private void checkThrottled() {
        synchronized (this) {
            checkScheduled = false;
            delayed.entrySet().removeIf(waiting -> {
                boolean free = !isThrottled(waiting.getKey());
                if (free) {
                    send(waiting.getKey(), waiting.getValue());
                }
                return free;
            });
            sendDueFetches();
            updateBusy();
        }
        fetcher.send();
    }

    private void send(PartitionId partition, ThrottledFetch throttled) {
        fetcher.enqueue(throttled.leaderId(), partition, throttled.request());
    }

    /**
     * Drops the reservation of a lost or stopped fetch. Only the latest reservation is refunded; refunding older ones
     * would cause a burst of one fetch per partition after a reconnect.
     */
    private void cancelReservation(PartitionId partition) {
        if (partition.equals(lastReserved)) {
            releaseReservation(partition, 0);
        } else {
            reserved.remove(partition);
        }
    }

    /** Replaces a fetch's reservation with the bytes that it actually returned. */
    private void releaseReservation(PartitionId partition, int bytes) {
        Integer reservedBytes = reserved.remove(partition);
        if (reservedBytes != null) {
            refillQuota();
            debtBytes = Math.max(0, debtBytes + bytes - reservedBytes);
        }
    }

    /** Bytes per second, at least 1; Long.MAX_VALUE without a limit. */
    private long rate() {
        BrokerConfigsImage configs = image.get().brokerConfigs();
        return configs.byBroker().isEmpty()
                ? Long.MAX_VALUE
                : Math.max(
                        1,
                        Long.parseLong(configs.value(brokerId, BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE)));
    }

    /** Reduces debtBytes by what the rate allowed since the last refill, and returns the rate. */
    private long refillQuota() {
        long rate = rate();
        long nowNanos = clock.nanos();
        debtBytes = rate == Long.MAX_VALUE
                ? 0
                : Math.max(0, debtBytes - (nowNanos - refilledAtNanos) * (rate / SECOND_NANOS));
        refilledAtNanos = nowNanos;
        return rate;
    }

    /** Whether a reassignment is adding the local replica, and it is not in the ISR yet. */
    private boolean isThrottled(PartitionId partition) {
        return image.get()
                .topics()
                .partition(partition)
                .filter(state ->
                        state.plan().adding().contains(brokerId) && !state.isr().contains(brokerId))
                .isPresent();
    }

    private void updateBusy() {
        busy = !delayed.isEmpty() || !reserved.isEmpty() || !committed.isEmpty();
    }

    /** Wraps a partition so that its responses count against the quota. */
    public FollowerPartition counted(PartitionId id, FollowerPartition partition) {
        return busy ? new Counted(id, partition) : partition;
    }

    private synchronized void recordResponse(PartitionId partition, ReceivedResponse response) {
        ReplicaResponseHeader header = response.header();
        if (reserved.containsKey(partition) && header.error() == null && header.diverging() == null) {
            committed.put(partition, new Committed(header.leaderEpoch(), header.highWatermark()));
        }
        releaseReservation(partition, response.batches().remaining());
        if (!delayed.isEmpty()) {
            loop.execute(this::onQuotaReleased);
        }
        updateBusy();
    }

    private void onQuotaReleased() {
        synchronized (this) {
            sendDueFetches();
            updateBusy();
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
        public void onResponse(int leaderId, ReceivedResponse response, Runnable consumed) {
            recordResponse(id, response);
            partition.onResponse(leaderId, response, consumed);
        }
    }
}
