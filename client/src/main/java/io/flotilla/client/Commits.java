package io.flotilla.client;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.client.internal.group.OffsetCommits;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A consumer's manual and automatic offset commits. Used on the application thread, which also runs the callbacks. */
final class Commits {
    private static final Logger LOG = LoggerFactory.getLogger(Commits.class);

    private final ConsumerCore core;
    private final Positions positions;
    private final IntSupplier incarnation;
    private final long timeoutMs;
    /** The auto-commit interval; empty if auto-commit is disabled. */
    private final Optional<Long> autoNanos;

    private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();
    /** The number of commits in flight. */
    private final AtomicInteger pending = new AtomicInteger();

    private long nextAutoNanos;
    private CompletableFuture<Void> auto = CompletableFuture.completedFuture(null);
    /** The latest commit. Commits complete in order. */
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    /** @param incarnation the member's incarnation; {@link OffsetCommits#NO_INCARNATION} without a subscription */
    Commits(ConsumerCore core, ConsumerConfig config, Positions positions, IntSupplier incarnation) {
        this.core = core;
        this.positions = positions;
        this.incarnation = incarnation;
        this.timeoutMs = config.apiTimeoutMs();
        this.autoNanos = config.group().flatMap(group -> group.autoCommitMs().map(TimeUnit.MILLISECONDS::toNanos));
        this.nextAutoNanos = core.clock().nanos() + autoNanos.orElse(0L);
    }

    /** Returns each known position: the offset after the last record that poll returned. */
    Map<TopicPartition, OffsetAndMetadata> consumed() {
        Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>();
        for (AssignedPartition partition : positions.all()) {
            if (partition.position() != AssignedPartition.NO_OFFSET) {
                offsets.put(partition.name(), consumed(partition));
            }
        }
        return offsets;
    }

    private static OffsetAndMetadata consumed(AssignedPartition partition) {
        OptionalInt epoch = partition.lastEpoch() == AssignedPartition.NO_EPOCH
                ? OptionalInt.empty()
                : OptionalInt.of(partition.lastEpoch());
        return new OffsetAndMetadata(partition.position(), epoch, "");
    }

    /**
     * Queues a commit behind earlier ones. The future fails with the exception that commitSync throws. The loop
     * completes it and then signals the application thread.
     */
    CompletableFuture<Void> submit(Map<TopicPartition, OffsetAndMetadata> offsets, long waitMs) {
        core.requireGroup();
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (offsets.isEmpty()) {
            done.complete(null);
            return done;
        }
        Map<GroupPartition, Committed> messages = new TreeMap<>();
        offsets.forEach((partition, offset) -> messages.put(
                identity(partition), new Committed(offset.offset(), offset.leaderEpoch(), offset.metadata())));
        last = done;
        int committer = incarnation.getAsInt();
        pending.incrementAndGet();
        core.loop()
                .execute(() -> core.requireGroup()
                        .commits()
                        .commit(committer, withTopicIds(messages), waitMs, failures -> {
                            if (failures.isEmpty()) {
                                done.complete(null);
                            } else {
                                done.completeExceptionally(
                                        exception(failures.values().iterator().next()));
                            }
                            pending.decrementAndGet();
                            core.buffer().signal();
                        }));
        return done;
    }

    /**
     * Adds the topic id of each partition's position, so that the coordinator rejects an offset of a deleted topic.
     * Runs on the loop, which sees seeks and commits in the application's order.
     */
    private Map<GroupPartition, Committed> withTopicIds(Map<GroupPartition, Committed> offsets) {
        Map<GroupPartition, Committed> identified = new TreeMap<>();
        offsets.forEach((partition, offset) -> {
            Optional<TopicId> id = Optional.ofNullable(core.fetcher().topicId(partition.name()));
            identified.put(new GroupPartition(partition.name(), id), offset);
        });
        return identified;
    }

    /** The exception for a rejected offset commit. */
    static RuntimeException exception(FlotillaError error) {
        return switch (error.code()) {
            case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH -> new CommitFailedException(error);
            default -> error.exception();
        };
    }

    private GroupPartition identity(TopicPartition partition) {
        AssignedPartition known = positions.find(partition);
        return known != null
                ? known.identity()
                : new GroupPartition(new PartitionName(partition.topic(), partition.partition()), Optional.empty());
    }

    /** Commits without blocking. The callback runs in a later poll, commitSync or close. */
    void async(Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
        Map<TopicPartition, OffsetAndMetadata> copy = new TreeMap<>(offsets);
        submit(copy, timeoutMs).whenComplete((nothing, failure) -> {
            callbacks.add(() -> callback.onComplete(copy, failure instanceof Exception known ? known : null));
        });
    }

    /** Runs the callbacks of completed commits. */
    void runCallbacks() {
        Runnable callback = callbacks.poll();
        while (callback != null) {
            callback.run();
            callback = callbacks.poll();
        }
    }

    /** Auto-commits if the interval has elapsed; returns nanoseconds until the next is due. */
    long autoCommit() {
        if (autoNanos.isEmpty()) {
            return Long.MAX_VALUE;
        }
        long now = core.clock().nanos();
        if (now < nextAutoNanos || !auto.isDone()) {
            return Math.max(nextAutoNanos - now, TimeUnit.MILLISECONDS.toNanos(1));
        }
        nextAutoNanos = now + autoNanos.get();
        autoCommit(new TreeSet<>(positions.names()), timeoutMs);
        return Math.max(autoNanos.get(), TimeUnit.MILLISECONDS.toNanos(1));
    }

    /** Commits these partitions' positions now, if auto-commit is enabled. */
    CompletableFuture<Void> autoCommit(Collection<TopicPartition> partitions, long waitMs) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>();
        for (TopicPartition name : partitions) {
            AssignedPartition partition = positions.find(name);
            if (autoNanos.isPresent() && partition != null && needsCommit(partition)) {
                offsets.put(name, consumed(partition));
                partition.submitted(partition.position());
            }
        }
        auto = submit(offsets, waitMs);
        auto.whenComplete((nothing, failure) -> {
            if (failure != null) {
                LOG.warn("Auto-commit of offsets {} failed: {}", offsets.keySet(), failure.getMessage());
                callbacks.add(() -> forget(offsets.keySet()));
            }
        });
        return auto;
    }

    /** A group member skips unchanged positions. A non-member commits them again, since its offsets can expire. */
    private boolean needsCommit(AssignedPartition partition) {
        return incarnation.getAsInt() == OffsetCommits.NO_INCARNATION
                ? partition.position() != AssignedPartition.NO_OFFSET
                : partition.hasUncommittedPosition();
    }

    /** Like {@link #autoCommit(Collection, long)}, but completes after all earlier commits, including manual ones. */
    CompletableFuture<Void> settle(Collection<TopicPartition> partitions, long waitMs) {
        autoCommit(partitions, waitMs);
        return last;
    }

    /** Auto-commits partitions that are about to be unassigned, without waiting. */
    void autoCommitOf(Collection<TopicPartition> partitions) {
        if (autoNanos.isPresent()) {
            auto = autoCommit(partitions, timeoutMs);
        }
    }

    /** Auto-commits if enabled, then waits until all commits complete or the deadline passes. */
    void finish(Waits waits, long deadline) {
        if (core.group().isEmpty()) {
            return;
        }
        long waitMs = Math.max(1, Math.min(timeoutMs, TimeUnit.NANOSECONDS.toMillis(waits.left(deadline))));
        autoCommit(positions.names(), waitMs);
        waits.forCondition(() -> pending.get() == 0, deadline);
        runCallbacks();
    }

    private void forget(Collection<TopicPartition> partitions) {
        for (TopicPartition name : partitions) {
            AssignedPartition partition = positions.find(name);
            if (partition != null) {
                partition.submitted(AssignedPartition.NO_OFFSET);
            }
        }
    }

    /** Fetches the group's committed offsets; null for a partition that has none. */
    CompletableFuture<Map<TopicPartition, @Nullable OffsetAndMetadata>> committed(
            Collection<TopicPartition> partitions, long waitMs) {
        core.requireGroup();
        Map<GroupPartition, TopicPartition> requested = new TreeMap<>();
        partitions.forEach(partition -> requested.put(identity(partition), partition));
        CompletableFuture<Map<TopicPartition, @Nullable OffsetAndMetadata>> done = new CompletableFuture<>();
        if (requested.isEmpty()) {
            done.complete(new TreeMap<>());
            return done;
        }
        core.loop()
                .execute(() -> core.requireGroup()
                        .offsets()
                        .fetch(requested.keySet(), waitMs, new ResponseListener<>() {
                            @Override
                            public void onResponse(Offsets response) {
                                Map<TopicPartition, @Nullable OffsetAndMetadata> found = new TreeMap<>();
                                requested.forEach((identity, partition) -> found.put(
                                        partition, offset(response.committed().get(identity))));
                                done.complete(found);
                                core.buffer().signal();
                            }

                            @Override
                            public void failed(FlotillaError error) {
                                done.completeExceptionally(error.exception());
                                core.buffer().signal();
                            }
                        }));
        return done;
    }

    private static @Nullable OffsetAndMetadata offset(@Nullable Committed committed) {
        return committed == null
                ? null
                : new OffsetAndMetadata(committed.offset(), committed.leaderEpoch(), committed.metadata());
    }
}
