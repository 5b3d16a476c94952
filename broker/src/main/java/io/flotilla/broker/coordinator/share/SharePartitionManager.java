package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.CancelRecord;
import io.flotilla.proto.internal.v1.CancelledRecord;
import io.flotilla.proto.internal.v1.LockRecord;
import io.flotilla.proto.internal.v1.LockedRecord;
import io.flotilla.proto.internal.v1.PurgeRecords;
import io.flotilla.proto.internal.v1.PurgedRecords;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The share partitions that this broker leads, each loaded by its first request. All partitions of a group run on one
 * loop. Thread-safe; never blocks. Futures complete on that loop, and their continuations must not block either.
 */
public final class SharePartitionManager {

    private final SharePorts ports;
    private final List<Shard> shards;
    private final MemoryPool deadLetterMemory;
    private final MemoryPool sweepScans = new MemoryPool(1, count -> {});
    private final BatchCache batches;

    /** The groups of one loop. */
    private record Shard(ControlLoop loop, ScanPacer pacer, Map<String, Group> groups) {}

    private static final class Group {
        final Map<PartitionId, SharePartitionLeader> partitions = new TreeMap<>();
        final SharePartitionLeader.Shared shared;

        /** Rotates the partition that a request tries first. */
        int requests;

        Group(SharePartitionLeader.Shared shared) {
            this.shared = shared;
        }
    }

    private volatile boolean stopped;

    public SharePartitionManager(SharePorts ports, List<ControlLoop> loops) {
        this.ports = ports;
        this.deadLetterMemory = new MemoryPool(ports.quota().limitBytes() / 2, bytes -> {});
        this.batches = new BatchCache(ports.quota().limitBytes() / 4, loops.getFirst(), ports.clock());
        this.shards = loops.stream()
                .map(loop -> new Shard(loop, new ScanPacer(), new TreeMap<>()))
                .toList();
    }

    /**
     * Locks records of one of the partitions. Never fails: errors are in the result. Cancel it to stop waiting.
     *
     * @param partitions without duplicates
     */
    public CompletableFuture<AcquireResult> acquire(
            String group, List<PartitionId> partitions, AcquireParams params, int waitMs) {
        return acquire(group, partitions, params, waitMs, null);
    }

    /**
     * @param reservedBy from the result of a wait: the request gets the held record, or gives it up if it wants none
     */
    public CompletableFuture<AcquireResult> acquire(
            String group,
            List<PartitionId> partitions,
            AcquireParams params,
            int waitMs,
            @Nullable PartitionId reservedBy) {
        Shard shard = shardOf(group);
        var result = new CompletableFuture<AcquireResult>();
        shard.loop().execute(() -> {
            var request = new AcquireRequest(params, reservedBy, shard.loop(), result);
            Group known = shard.groups().get(group);
            int first = known == null || params.recordsMax() == 0 ? 0 : known.requests++;
            first = reservedBy == null ? first : partitions.indexOf(reservedBy);
            for (int i = 0; i < partitions.size() && !request.isServed(); i++) {
                PartitionId id = partitions.get(Math.floorMod(first + i, partitions.size()));
                withLeader(shard, group, id, request::waitAt, error -> request.onFailure(id, error));
            }
            request.start(TimeUnit.MILLISECONDS.toNanos(waitMs));
        });
        return result;
    }

    /**
     * Runs an operation on an existing share partition, and completes once the state that it saw is durable. Fails with
     * a FlotillaException.
     */
    public <R> CompletableFuture<R> update(
            String group, PartitionId id, BiFunction<SharePartition, EventTime, R> operation) {
        return update(group, id, false, operation);
    }

    /** @param deferrable whether the write may wait up to 50 ms for further changes */
    public <R> CompletableFuture<R> update(
            String group, PartitionId id, boolean deferrable, BiFunction<SharePartition, EventTime, R> operation) {
        return submit(group, id, (leader, result) -> leader.update(operation, deferrable, result));
    }

    /** Completes once the purge is durable. Fails with a FlotillaException. */
    public CompletableFuture<PurgedRecords> purge(String group, PurgeRecords request) {
        Optional<FlotillaError> error = FeatureRange.check(
                "a purge needs", FeatureRange.QUEUES, ports.image().get().featureLevel());
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(error.get().exception());
        }
        long end = request.hasEndOffset() ? request.getEndOffset() : Long.MAX_VALUE;
        return submit(
                group, ShareGroups.partitionId(request.getPartition()), (leader, result) -> leader.purge(end, result));
    }

    /** Completes once the record is durably finished. Fails with a FlotillaException. */
    public CompletableFuture<CancelledRecord> cancel(String group, CancelRecord request) {
        Optional<FlotillaError> error = FeatureRange.check(
                "cancelling a job needs",
                FeatureRange.JOB_CONTROL,
                ports.image().get().featureLevel());
        if (error.isPresent()) {
            return CompletableFuture.failedFuture(error.get().exception());
        }
        return submit(
                group,
                ShareGroups.partitionId(request.getPartition()),
                (leader, result) -> leader.cancel(request.getOffset(), result));
    }

    /** Completes once the lock is durable. Fails with a FlotillaException. */
    public CompletableFuture<LockedRecord> lock(String group, LockRecord request) {
        return submit(
                group,
                ShareGroups.partitionId(request.getAt()),
                (leader, result) -> leader.lock(request.getAt().getOffset(), request.getLockMs(), result));
    }

    /**
     * Scans new records and applies the TTL for a short time, unless consumers are doing that. The result is the time
     * after which another sweep has work even if the log stays as it is, in milliseconds since the Unix epoch.
     */
    CompletableFuture<Long> sweep(String group, PartitionId id) {
        return submit(group, id, SharePartitionLeader::sweep);
    }

    private <R> CompletableFuture<R> submit(
            String group, PartitionId id, BiConsumer<SharePartitionLeader, CompletableFuture<R>> action) {
        Shard shard = shardOf(group);
        var result = new CompletableFuture<R>();
        shard.loop()
                .execute(() -> withLeader(
                        shard,
                        group,
                        id,
                        leader -> action.accept(leader, result),
                        error -> result.completeExceptionally(error.exception())));
        return result;
    }

    /** The heap that the batches may take which groups with a filter are sharing. */
    public long cachedBytes() {
        return batches.usedBytes();
    }

    SharePorts ports() {
        return ports;
    }

    LogReaders readers() {
        return ports.readers();
    }

    ValueSchemas schemas() {
        return ports.schemas();
    }

    /** Starts a read of a partition that this broker leads, without aborted records. Fails with a FlotillaException. */
    public <R> CompletableFuture<R> read(
            String group, PartitionId id, BiFunction<ShareLogReader, ShareGroupConfig, CompletableFuture<R>> read) {
        CommittedLog log = ports.partitions()
                .apply(id)
                .map(partition -> partition.publisher().current())
                .orElse(null);
        ShareGroupConfig config = ports.image().get().shareGroupConfig(group);
        return log == null
                ? CompletableFuture.failedFuture(ShareErrors.unloaded("it does not lead "
                                + ports.image().get().topics().nameOf(id))
                        .exception())
                : log.logStart() < 0
                        ? CompletableFuture.failedFuture(TieredLog.LOADING.exception())
                        : read.apply(new ShareLogReader(log, true), config);
    }

    /** Discards a group's state, after its coordinator has reset or deleted it. Otherwise the next write finds out. */
    public void unload(String group) {
        Shard shard = shardOf(group);
        shard.loop()
                .execute(() -> Optional.ofNullable(shard.groups().get(group))
                        .ifPresent(known -> unloadAll(known, "the group was reset or deleted")));
    }

    /** Fails all requests. */
    public void stop() {
        stopped = true;
        shards.forEach(shard -> shard.loop()
                .execute(() -> List.copyOf(shard.groups().values())
                        .forEach(group -> unloadAll(group, "it is shutting down"))));
    }

    private static void unloadAll(Group group, String cause) {
        List.copyOf(group.partitions.values()).forEach(leader -> leader.unload(ShareErrors.unloaded(cause)));
    }

    private Shard shardOf(String group) {
        return shards.get(Math.floorMod(group.hashCode(), shards.size()));
    }

    private void withLeader(
            Shard shard,
            String group,
            PartitionId id,
            Consumer<SharePartitionLeader> action,
            Consumer<FlotillaError> onFailure) {
        TopicImage topic = ports.image().get().topics().withId(id.topic()).orElse(null);
        PartitionState state =
                topic == null ? null : topic.partition(id.partition()).orElse(null);
        Partition partition = ports.partitions().apply(id).orElse(null);
        if (topic == null || state == null) {
            onFailure.accept(FlotillaError.notApplied(
                    topic == null ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                    "this broker does not know partition "
                            + ports.image().get().topics().nameOf(id)));
            return;
        } else if (state.leader() != ports.brokerId() || partition == null || stopped) {
            onFailure.accept(ShareErrors.unloaded("it does not lead " + topic.name() + "-" + id.partition()));
            return;
        }
        SharePartitionLeader leader = shard.groups().containsKey(group)
                ? shard.groups().get(group).partitions.get(id)
                : null;
        if (leader == null || !leader.runsOn(partition, state.leaderEpoch())) {
            if (leader != null) {
                leader.unload(ShareErrors.unloaded("the leader epoch has changed"));
            }
            Group known = shard.groups()
                    .computeIfAbsent(
                            group,
                            name -> new Group(new SharePartitionLeader.Shared(
                                    shard.loop(),
                                    deadLetterMemory,
                                    sweepScans,
                                    batches,
                                    shard.pacer(),
                                    new ThrottledWarning(SharePartitionLeader.class, ports.clock()))));
            leader = new SharePartitionLeader(
                    ports, known.shared, group, topic.name(), partition, state.leaderEpoch(), () -> {
                        known.partitions.remove(id);
                        if (known.partitions.isEmpty()) {
                            shard.groups().remove(group);
                        }
                    });
            known.partitions.put(id, leader);
        }
        action.accept(leader);
    }
}
