package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.coordinator.QuotaCounter;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs a {@link CoordinatorShard} for each partition of an internal topic that this broker leads, and routes operations
 * to the shard of their key. Any thread may call it. The shards spread over its loops, which it does not own: calls for
 * one key run in order, and state that shards share must be thread-safe. It must receive metadata before coordinator
 * lookups do, so that no client is directed here too early.
 */
public final class CoordinatorRuntime<S extends CoordinatorStateMachine> implements MetadataListener {
    private static final long RETRY_AFTER_MS = 50;

    /** The tasks that may wait on all loops together before requests are rejected. */
    private static final int QUEUED_MAX = LoopSettings.defaults().queueTasksMax();

    /** The part of {@link #QUEUED_MAX} that each loop keeps, so that a blocked loop cannot fill the queue for all. */
    private static final int QUEUED_RESERVE = 256;

    private final Ports ports;
    private final InternalTopic topic;
    private final Function<ShardLog, S> stateMachines;
    private final Predicate<MetadataChange> metadataFilter;

    /** By partition number. Only a shard's loop adds, uses and removes it. */
    private final Map<Integer, CoordinatorShard<S>> shards = new ConcurrentSkipListMap<>();

    /** @param loops run the shards and tick their timers; each runtime should have its own */
    public record Ports(
            int brokerId, List<PartitionLoop> loops, Clock clock, ShardLog.Factory logs, CoordinatorLocator locator) {

        /**
         * The loop of a partition's shards, in every epoch. Uses Fibonacci hashing, because one of n brokers leads
         * every nth partition, and a remainder could put all of those on one loop.
         */
        public PartitionLoop loopOf(int partition) {
            return loops.get((int) ((Integer.toUnsignedLong(partition * 0x9E3779B9) * loops.size()) >>> 32));
        }
    }

    /**
     * @param stateMachines creates an empty state machine for each load; called on the shard's loop
     * @param metadataFilter selects the changes that state machines receive; called on the metadata thread
     */
    public CoordinatorRuntime(Ports ports, Supplier<S> stateMachines, Predicate<MetadataChange> metadataFilter) {
        this(ports, log -> stateMachines.get(), metadataFilter);
    }

    /** For a state machine that deletes old records from its log itself. */
    public CoordinatorRuntime(
            Ports ports, Function<ShardLog, S> stateMachines, Predicate<MetadataChange> metadataFilter) {
        this.ports = ports;
        this.topic = ports.locator().internalTopic();
        this.stateMachines = stateMachines;
        this.metadataFilter = metadataFilter;
    }

    /** A counter that shards on different loops can share. */
    public static QuotaCounter newCounter() {
        return new AtomicLong()::addAndGet;
    }

    /** A limit that shards on different loops can share. */
    public static QuotaUsage<Long> newUsage(long limit) {
        return new QuotaUsage<>(limit, CoordinatorRuntime::newCounter, new ConcurrentHashMap<>());
    }

    @Override
    public void onChange(MetadataChange change) {
        boolean notifyShards = metadataFilter.test(change);
        if (notifyShards || !topic.in(change.before()).equals(topic.in(change.after()))) {
            ports.loops().forEach(loop -> loop.execute(() -> apply(loop, change.after(), notifyShards)));
        }
    }

    private void apply(PartitionLoop loop, MetadataImage image, boolean notifyShards) {
        Map<Integer, ShardId> leaderships = leaderships(image);
        forEachShard(loop, (partition, shard) -> {
            if (!shard.id().equals(leaderships.get(partition))) {
                shards.remove(partition);
                shard.stop(ports.locator().notCoordinatorOf(partition, image));
            }
        });
        if (notifyShards) {
            forEachShard(loop, (partition, shard) -> shard.onMetadata(image));
        }
        leaderships.forEach((partition, id) -> {
            if (ports.loopOf(partition) == loop && !shards.containsKey(partition)) {
                var shard = new CoordinatorShard<>(id, ports, stateMachines, image);
                shards.put(partition, shard);
                shard.start();
            }
        });
    }

    private Map<Integer, ShardId> leaderships(MetadataImage image) {
        Map<Integer, ShardId> leaderships = new TreeMap<>();
        topic.in(image).ifPresent(found -> {
            for (int number = 0; number < found.partitions().size(); number++) {
                PartitionState state = found.partitions().get(number);
                if (state.leader() == ports.brokerId()) {
                    leaderships.put(
                            number, new ShardId(topic, new PartitionId(found.id(), number), state.leaderEpoch()));
                }
            }
        });
        return leaderships;
    }

    /** Unloads all shards, on their loops. Call it before the partitions stop. */
    public void stop() {
        FlotillaError reason = FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker is shutting down")
                .withRetryAfterMs(RETRY_AFTER_MS);
        for (PartitionLoop loop : ports.loops()) {
            loop.execute(() -> forEachShard(loop, (partition, shard) -> {
                shards.remove(partition);
                shard.stop(reason);
            }));
        }
    }

    /** Runs an operation on the key's shard; see {@link CoordinatorShard#submit}. */
    public <R> void submit(String key, Function<S, CoordinatorResult<R>> operation, ResultCallback<R> callback) {
        withShard(key, shard -> shard.submit(operation, callback), callback::onFailure);
    }

    /**
     * Runs a read on every shard of this broker, on several loops at once.
     *
     * @param onComplete receives the responses in the order of their partitions, and the errors of the shards that
     *     failed
     * @param onRejected called instead, on the caller's thread, if a loop's queue is full
     */
    public <T> void submitToAll(
            Function<S, CoordinatorResult<List<T>>> operation,
            BiConsumer<List<T>, List<FlotillaError>> onComplete,
            Consumer<FlotillaError> onRejected) {
        var responses = new ShardResponseCollector<>(ports.loops().size(), onComplete);
        for (PartitionLoop loop : ports.loops()) {
            Runnable task = () -> {
                forEachShard(loop, (partition, shard) -> shard.submit(operation, responses.expect(partition)));
                responses.countDown();
            };
            if (!offer(loop, task, onRejected)) {
                return;
            }
        }
    }

    /**
     * Collects from all loaded state machines, including uncommitted changes and without confirming leadership. For
     * metrics.
     */
    public <T> CompletableFuture<List<T>> inspect(Function<S, List<T>> query) {
        var result = new CompletableFuture<List<T>>();
        var responses = new ShardResponseCollector<T>(ports.loops().size(), (all, errors) -> result.complete(all));
        ports.loops()
                .forEach(loop -> loop.execute(() -> {
                    forEachShard(
                            loop,
                            (partition, shard) -> shard.ifLoaded(
                                    state -> responses.expect(partition).onResult(query.apply(state))));
                    responses.countDown();
                }));
        return result;
    }

    /**
     * Passes the key's shard to a client request, on its loop.
     *
     * @param onRejected called instead if this broker is not the coordinator, or the loop's queue is full
     */
    public void withShard(String key, Consumer<CoordinatorShard<S>> request, Consumer<FlotillaError> onRejected) {
        int partition = partitionOf(key);
        offer(
                ports.loopOf(partition),
                () -> find(key, partition)
                        .ifPresentOrElse(
                                request, () -> onRejected.accept(ports.locator().notCoordinator(key))),
                onRejected);
    }

    /** Like {@link #withShard}, by the number of the internal topic's partition. */
    public void withPartition(
            int partition, Consumer<CoordinatorShard<S>> request, Consumer<FlotillaError> onRejected) {
        offer(
                ports.loopOf(partition),
                () -> Optional.ofNullable(shards.get(partition))
                        .ifPresentOrElse(
                                request, () -> onRejected.accept(ports.locator().notCoordinatorOf(partition))),
                onRejected);
    }

    /** Like {@link #withShard}, for an internal event: ignores the queue limit; dropped without a local shard. */
    public void notifyShard(String key, Consumer<CoordinatorShard<S>> event) {
        int partition = partitionOf(key);
        ports.loopOf(partition).execute(() -> find(key, partition).ifPresent(event));
    }

    private boolean offer(PartitionLoop loop, Runnable task, Consumer<FlotillaError> onRejected) {
        if (hasRoom(loop) && loop.offer(task)) {
            return true;
        }
        String message = "the queue of this broker's " + topic.keyType() + " coordinator is full";
        onRejected.accept(
                FlotillaError.notApplied(ErrorCode.OVERLOADED, message).withRetryAfterMs(RETRY_AFTER_MS));
        return false;
    }

    private boolean hasRoom(PartitionLoop loop) {
        return loop.queued() < QUEUED_RESERVE
                || ports.loops().stream()
                                .mapToInt(each -> Math.max(each.queued(), QUEUED_RESERVE))
                                .sum()
                        < QUEUED_MAX;
    }

    /** Returns -1, which has no shard, while the topic does not exist. */
    private int partitionOf(String key) {
        return ports.locator()
                .locate(key)
                .map(CoordinatorLocator.Location::partition)
                .orElse(-1);
    }

    /** Locates the key again: after a metadata recovery, the topic can be recreated with another partition count. */
    private Optional<CoordinatorShard<S>> find(String key, int partition) {
        return Optional.ofNullable(partitionOf(key) == partition ? shards.get(partition) : null);
    }

    private void forEachShard(PartitionLoop loop, BiConsumer<Integer, CoordinatorShard<S>> action) {
        shards.forEach((partition, shard) -> {
            if (ports.loopOf(partition) == loop) {
                action.accept(partition, shard);
            }
        });
    }
}
