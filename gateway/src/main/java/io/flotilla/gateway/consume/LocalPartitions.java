package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.client.internal.fetch.FetchTransport.FoundOffset;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetListener;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetSpec;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.cluster.GatewayContext;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a feed reads from this broker's own replicas, each with a {@link LogCursor}. Confined to the
 * loop.
 */
final class LocalPartitions {
    private static final long LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long HUNG_DISK_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final LogCursor.Ports ports;
    private final GatewayContext context;
    private final Consumer<LogCursor> onReady;
    private final Consumer<LogCursor> onUnavailable;
    private final Map<PartitionPosition, LogCursor> cursors = new LinkedHashMap<>();

    /** The cursors that are not in the feed's queue. */
    private final Set<LogCursor> waiting = new HashSet<>();

    private long nextCheckNanos = Long.MAX_VALUE;
    private long notBeforeNanos = Long.MIN_VALUE;

    /**
     * @param onReady queues the cursor, which comes back through {@link #onTurnEnded}
     * @param onUnavailable gets a cursor that has been removed
     */
    LocalPartitions(LogCursor.Ports ports, Consumer<LogCursor> onReady, Consumer<LogCursor> onUnavailable) {
        this.ports = ports;
        this.context = ports.session().context;
        this.onReady = onReady;
        this.onUnavailable = onUnavailable;
    }

    /**
     * The replica that can continue at the partition's position, if any. It must have the records that the stream has
     * read, which after a change of leader only the fetcher's check can tell (KIP-320).
     *
     * @param validatedEpoch the latest leader epoch in which the position passed that check
     * @param backlogBytesMin for a follower, so that a stream near the tail does not switch back and forth
     */
    Optional<LocalReplica> findReplica(PartitionPosition partition, int validatedEpoch, int backlogBytesMin) {
        return context.transports()
                .localReplica(partition.id(), ports.session().caller)
                .filter(replica -> {
                    CommittedLog log = replica.log();
                    return log != null
                            && context.clock().nanos() >= notBeforeNanos
                            && Math.max(partition.epoch, validatedEpoch) <= log.leaderEpoch()
                            && (partition.epoch == PartitionPosition.UNKNOWN
                                    || Math.max(partition.epoch, validatedEpoch) == log.leaderEpoch())
                            && LogCursor.canServe(replica, log, partition.offset, ports.readCommitted(), context)
                            && (replica.servesTail()
                                    || log.view().estimateBytes(partition.offset, log.highWatermark())
                                            >= backlogBytesMin);
                });
    }

    /**
     * Looks up the earliest or latest offset if this broker leads the partition, which saves a request and a watch of
     * the metadata. Runs {@code otherwise} for any other lookup, and after an error.
     */
    void findOffset(PartitionPosition partition, OffsetSpec spec, OffsetListener listener, Runnable otherwise) {
        LocalReplica leader = findLeader(partition);
        CommittedLog log = leader == null ? null : leader.log();
        if (leader == null || log == null) {
            otherwise.run();
        } else if (spec == OffsetSpec.EARLIEST && log.logStart() >= 0) {
            listener.found(new FoundOffset(log.logStart(), -1, log.leaderEpoch()));
        } else if (spec == OffsetSpec.LATEST) {
            await(leader.findEnd(ports.readCommitted(), lookupDeadline()), leader, listener, otherwise);
        } else {
            otherwise.run();
        }
    }

    /** As {@link #findOffset}, for the offset at which a leader epoch ends. */
    void findEpochEnd(PartitionPosition partition, int epoch, OffsetListener listener, Runnable otherwise) {
        LocalReplica leader = findLeader(partition);
        if (leader == null || leader.log() == null) {
            otherwise.run();
        } else {
            await(leader.findEpochEnd(epoch, lookupDeadline()), leader, listener, otherwise);
        }
    }

    private @Nullable LocalReplica findLeader(PartitionPosition partition) {
        return context.transports()
                .localReplica(partition.id(), ports.session().caller)
                .filter(LocalReplica::isLeader)
                .orElse(null);
    }

    private long lookupDeadline() {
        return context.clock().nanos() + LOOKUP_NANOS;
    }

    private void await(
            CompletableFuture<OptionalLong> lookup, LocalReplica leader, OffsetListener listener, Runnable otherwise) {
        ControlLoop.Timer timeout = context.loop(0).after(LOOKUP_NANOS, () -> lookup.complete(OptionalLong.empty()));
        var unused = lookup.thenAccept(found -> {
            timeout.cancel();
            ports.session()
                    .execute(() -> found.ifPresentOrElse(
                            offset -> listener.found(new FoundOffset(offset, -1, leader.leaderEpoch())), otherwise));
        });
    }

    /** @param replica from {@link #findReplica} */
    void add(PartitionPosition partition, LocalReplica replica) {
        partition.validatedEpoch = replica.leaderEpoch();
        var cursor = new LogCursor(partition, replica, ports, this::wake);
        cursors.put(partition, cursor);
        nextCheckNanos = Math.min(nextCheckNanos, context.clock().nanos() + cursor.checkIntervalNanos());
        poll(cursor);
    }

    /** Returns the partition's cursor, if it has one. The feed removes that from its queue. */
    @Nullable
    LogCursor remove(PartitionPosition partition) {
        LogCursor cursor = cursors.remove(partition);
        if (cursor != null) {
            waiting.remove(cursor);
            cursor.close();
        }
        return cursor;
    }

    void onTurnEnded(LogCursor cursor) {
        poll(cursor);
    }

    private void wake(LogCursor cursor) {
        if (waiting.remove(cursor)) {
            poll(cursor);
        }
    }

    private void poll(LogCursor cursor) {
        switch (cursor.poll()) {
            case READY -> onReady.accept(cursor);
            case WAITING -> waiting.add(cursor);
            case UNAVAILABLE -> {
                if (cursor.hasTimedOut()) {
                    notBeforeNanos = context.clock().nanos() + HUNG_DISK_BACKOFF_NANOS;
                }
                remove(cursor.partition());
                onUnavailable.accept(cursor);
            }
        }
    }

    /** Returns nanoseconds until the next timed work. */
    long advance(long now) {
        if (now >= nextCheckNanos) {
            nextCheckNanos = Long.MAX_VALUE;
            for (LogCursor cursor : List.copyOf(cursors.values())) {
                nextCheckNanos = Math.min(nextCheckNanos, now + cursor.checkIntervalNanos());
                cursor.check();
                wake(cursor);
            }
        }
        ports.loader().wakeWaiting();
        return nextCheckNanos == Long.MAX_VALUE ? Long.MAX_VALUE : nextCheckNanos - now;
    }

    int size() {
        return cursors.size();
    }

    /** The partitions that have undelivered records. */
    Stream<PartitionName> backlogged() {
        return cursors.values().stream().filter(LogCursor::isBacklogged).map(cursor -> cursor.partition().name);
    }

    void close() {
        cursors.values().forEach(LogCursor::close);
        cursors.clear();
        waiting.clear();
    }
}
