package io.flotilla.client;

import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.AnswerListener;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Offsets;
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
    private final IntSupplier life;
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

    /** @param life the member's incarnation; {@link OffsetCommits#NO_LIFE} without a subscription */
    Commits(ConsumerCore core, ConsumerConfig config, Positions positions, IntSupplier life) {
        this.core = core;
        this.positions = positions;
        this.life = life;
        this.timeoutMs = config.apiTimeoutMs();
        this.autoNanos = config.group().flatMap(group -> group.autoCommitMs().map(TimeUnit.MILLISECONDS::toNanos));
        this.nextAutoNanos = core.clock().nanos() + autoNanos.orElse(0L);
    }

    /** Returns each known position: the offset after the last record that poll returned. */
    Map<TopicPartition, OffsetAndMetadata> consumed() {
        Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>();
        for (AssignedPartition partition : positions.all()) {
            if (partition.position() != AssignedPartition.NOWHERE) {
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
    CompletableFuture<Void> submit(Map<TopicPartition, OffsetAndMetadata> offsets, long patienceMs) {
        core.groupOrRefuse();
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (offsets.isEmpty()) {
            done.complete(null);
            return done;
        }
        Map<GroupPartition, Committed> messages = new TreeMap<>();
        offsets.forEach((partition, offset) -> messages.put(
                identity(partition), new Committed(offset.offset(), offset.leaderEpoch(), offset.metadata())));
        last = done;
        int author = life.getAsInt();
        pending.incrementAndGet();
        core.loop()
                .execute(() -> core.groupOrRefuse()
                        .commits()
                        .commit(author, withTopicIds(messages), patienceMs, failures -> {
                            if (failures.isEmpty()) {
                                done.complete(null);
                            } else {
                                done.completeExceptionally(exception(failures));
                            }
                            pending.decrementAndGet();
                            core.buffer().nudge();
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

    private static RuntimeException exception(Map<GroupPartition, FlotillaError> failures) {
        FlotillaError first = failures.values().iterator().next();
        return switch (first.code()) {
            case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH -> new CommitFailedException(first);
            default -> first.exception();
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
    CompletableFuture<Void> autoCommit(Collection<TopicPartition> partitions, long patienceMs) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new TreeMap<>();
        for (TopicPartition name : partitions) {
            AssignedPartition partition = positions.find(name);
            if (autoNanos.isPresent() && partition != null && needsCommit(partition)) {
                offsets.put(name, consumed(partition));
                partition.submitted(partition.position());
            }
        }
        auto = submit(offsets, patienceMs);
        auto.whenComplete((nothing, failure) -> {
            if (failure != null) {
                LOG.warn("Auto-commit of offsets {} failed: {}", offsets.keySet(), failure.getMessage());
                callbacks.add(() -> forget(offsets.keySet()));
            }
        });
        return auto;
    }

    /** Offsets do not expire while the group has members, so only a member may leave out an unchanged position. */
    private boolean needsCommit(AssignedPartition partition) {
        return life.getAsInt() == OffsetCommits.NO_LIFE
                ? partition.position() != AssignedPartition.NOWHERE
                : partition.hasNews();
    }

    /** Like {@link #autoCommit(Collection, long)}, but completes after all earlier commits, including manual ones. */
    CompletableFuture<Void> settle(Collection<TopicPartition> partitions, long patienceMs) {
        autoCommit(partitions, patienceMs);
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
        long patienceMs = Math.max(1, Math.min(timeoutMs, TimeUnit.NANOSECONDS.toMillis(waits.left(deadline))));
        autoCommit(positions.names(), patienceMs);
        waits.forEnd(() -> pending.get() == 0, deadline);
        runCallbacks();
    }

    private void forget(Collection<TopicPartition> partitions) {
        for (TopicPartition name : partitions) {
            AssignedPartition partition = positions.find(name);
            if (partition != null) {
                partition.submitted(AssignedPartition.NOWHERE);
            }
        }
    }

    /** Fetches the group's committed offsets; null for a partition that has none. */
    CompletableFuture<Map<TopicPartition, @Nullable OffsetAndMetadata>> committed(
            Collection<TopicPartition> partitions, long patienceMs) {
        core.groupOrRefuse();
        Map<GroupPartition, TopicPartition> asked = new TreeMap<>();
        partitions.forEach(partition -> asked.put(identity(partition), partition));
        CompletableFuture<Map<TopicPartition, @Nullable OffsetAndMetadata>> done = new CompletableFuture<>();
        if (asked.isEmpty()) {
            done.complete(new TreeMap<>());
            return done;
        }
        core.loop()
                .execute(() -> core.groupOrRefuse().offsets().ask(asked.keySet(), patienceMs, new AnswerListener<>() {
                    @Override
                    public void answered(Offsets answer) {
                        Map<TopicPartition, @Nullable OffsetAndMetadata> found = new TreeMap<>();
                        asked.forEach((identity, partition) ->
                                found.put(partition, offset(answer.committed().get(identity))));
                        done.complete(found);
                        core.buffer().nudge();
                    }

                    @Override
                    public void failed(FlotillaError error) {
                        done.completeExceptionally(error.exception());
                        core.buffer().nudge();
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
