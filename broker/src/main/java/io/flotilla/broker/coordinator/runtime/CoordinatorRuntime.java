package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs a {@link CoordinatorShard} for each partition of an internal topic that this broker leads, and routes operations
 * to the shard of their key. Any thread may call it; calls run in order on its loop, which it does not own. It must
 * receive metadata before coordinator lookups do, so that no client is directed here too early.
 */
public final class CoordinatorRuntime<S extends CoordinatorStateMachine> implements MetadataListener {
    private static final long RETRY_AFTER_MS = 50;

    private final Ports ports;
    private final InternalTopic topic;
    private final Function<ShardLog, S> stateMachines;
    private final Predicate<MetadataChange> metadataFilter;

    /** By partition number. Loop thread only. */
    private final Map<Integer, CoordinatorShard<S>> shards = new TreeMap<>();

    /** @param loop owns the shards, and ticks their timers; each runtime should have its own */
    public record Ports(int brokerId, Loop loop, Clock clock, ShardLog.Factory logs, CoordinatorLocator locator) {}

    /**
     * @param stateMachines creates an empty state machine for each load; called on the loop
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

    @Override
    public void onChange(MetadataChange change) {
        boolean notifyShards = metadataFilter.test(change);
        if (notifyShards || !topic.in(change.before()).equals(topic.in(change.after()))) {
            ports.loop().execute(() -> apply(change.after(), notifyShards));
        }
    }

    private void apply(MetadataImage image, boolean notifyShards) {
        Map<Integer, ShardId> leaderships = leaderships(image);
        shards.entrySet().removeIf(entry -> {
            boolean lost = !entry.getValue().id().equals(leaderships.get(entry.getKey()));
            if (lost) {
                entry.getValue().stop(ports.locator().notCoordinatorOf(entry.getKey(), image));
            }
            return lost;
        });
        if (notifyShards) {
            shards.values().forEach(shard -> shard.onMetadata(image));
        }
        leaderships.forEach((partition, id) -> {
            if (!shards.containsKey(partition)) {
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

    /** Unloads all shards, then runs {@code onStopped} on the loop. Call it before the partitions stop. */
    public void stop(Runnable onStopped) {
        FlotillaError reason = FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker is shutting down")
                .withRetryAfterMs(RETRY_AFTER_MS);
        ports.loop().execute(() -> {
            shards.values().forEach(shard -> shard.stop(reason));
            shards.clear();
            onStopped.run();
        });
    }

    /** Runs an operation on the key's shard; see {@link CoordinatorShard#submit}. */
    public <R> void submit(String key, Function<S, CoordinatorResult<R>> operation, ResultCallback<R> callback) {
        withShard(key, shard -> shard.submit(operation, callback), callback::onFailure);
    }

    /**
     * Runs an operation on every shard of this broker.
     *
     * @param onComplete receives the concatenated responses, and the errors of the shards that failed
     * @param onRejected called instead, on the caller's thread, if the loop's queue is full
     */
    public <T> void submitToAll(
            Function<S, CoordinatorResult<List<T>>> operation,
            BiConsumer<List<T>, List<FlotillaError>> onComplete,
            Consumer<FlotillaError> onRejected) {
        offer(onRejected, () -> {
            if (shards.isEmpty()) {
                onComplete.accept(List.of(), List.of());
                return;
            }
            var responses = new ShardResponseCollector<>(shards.size(), onComplete);
            shards.values().forEach(shard -> shard.submit(operation, responses));
        });
    }

    /**
     * Collects from all loaded state machines, including uncommitted changes and without confirming leadership. For
     * metrics.
     */
    public <T> CompletableFuture<List<T>> inspect(Function<S, List<T>> query) {
        var result = new CompletableFuture<List<T>>();
        ports.loop().execute(() -> {
            List<T> all = new ArrayList<>();
            shards.values().forEach(shard -> shard.ifLoaded(state -> all.addAll(query.apply(state))));
            result.complete(all);
        });
        return result;
    }

    /**
     * Passes the key's shard to a client request, on the loop.
     *
     * @param onRejected called instead if this broker is not the coordinator, or the loop's queue is full
     */
    public void withShard(String key, Consumer<CoordinatorShard<S>> request, Consumer<FlotillaError> onRejected) {
        offer(
                onRejected,
                () -> find(key)
                        .ifPresentOrElse(
                                request, () -> onRejected.accept(ports.locator().notCoordinator(key))));
    }

    /** Like {@link #withShard}, by the number of the internal topic's partition. */
    public void withPartition(
            int partition, Consumer<CoordinatorShard<S>> request, Consumer<FlotillaError> onRejected) {
        offer(
                onRejected,
                () -> Optional.ofNullable(shards.get(partition))
                        .ifPresentOrElse(
                                request, () -> onRejected.accept(ports.locator().notCoordinatorOf(partition))));
    }

    /** Like {@link #withShard}, for an internal event: ignores the queue limit; dropped without a local shard. */
    public void notifyShard(String key, Consumer<CoordinatorShard<S>> event) {
        ports.loop().execute(() -> find(key).ifPresent(event));
    }

    private void offer(Consumer<FlotillaError> onRejected, Runnable task) {
        if (!ports.loop().offer(task)) {
            String message = "the queue of this broker's " + topic.keyType() + " coordinator is full";
            onRejected.accept(
                    FlotillaError.notApplied(ErrorCode.OVERLOADED, message).withRetryAfterMs(RETRY_AFTER_MS));
        }
    }

    private Optional<CoordinatorShard<S>> find(String key) {
        return ports.locator().locate(key).map(location -> shards.get(location.partition()));
    }
}
