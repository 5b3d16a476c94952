package io.flotilla.broker.coordinator.routing;

import io.flotilla.broker.coordinator.routing.InFlightCalls.Target;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator.Location;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.StatusErrors;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sends the requests of one method to the coordinators of one internal topic, or to partition leaders. A call fails as
 * soon as its target moves; see {@link InFlightCalls}. The router never resends, because only the caller knows whether
 * a request is safe to repeat. Futures fail with a FlotillaException. Thread-safe; never blocks.
 *
 * @param createTopic completes once the internal topic is in the applied metadata
 */
public record Router<Q, R>(
        CoordinatorLocator locator,
        Supplier<CompletionStage<?>> createTopic,
        InFlightCalls calls,
        PeerMethod<Q, R> method) {
    /** For a request that does not wait at its target. */
    public static final long TIMEOUT_MS = 5_000;

    /** A router for another method of the same coordinators. */
    public <A, B> Router<A, B> with(PeerMethod<A, B> other) {
        return new Router<>(locator, createTopic, calls, other);
    }

    /** The applied metadata. */
    public MetadataImage image() {
        return calls.image();
    }

    /** The error unless the cluster's feature level allows the internal topic. */
    public Optional<FlotillaError> checkLevel() {
        InternalTopic topic = locator.internalTopic();
        int level = locator.featureLevel();
        if (level >= topic.featureLevel()) {
            return Optional.empty();
        } else if (level == 0) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker has no metadata yet; retry"));
        }
        String feature = topic.terms().feature();
        return FeatureRange.check(feature + (feature.endsWith("s") ? " need" : " needs"), topic.featureLevel(), level);
    }

    /** The broker that coordinates the key, if any does. */
    public Optional<Integer> coordinatorOf(String key) {
        return locator.locate(key)
                .map(Location::state)
                .filter(PartitionState::hasLeader)
                .map(PartitionState::leader);
    }

    /** The client endpoint of the key's coordinator; empty if it has none. */
    public String endpointOf(String key, CallContext caller) {
        return coordinatorOf(key)
                .map(broker -> locator.clientEndpoint(broker, caller))
                .orElse("");
    }

    /** Checks the feature level, and creates the topic on the first call in a cluster. */
    public CompletableFuture<?> ensureTopicExists() {
        Optional<FlotillaError> error = checkLevel();
        return error.isPresent()
                ? CompletableFuture.failedFuture(error.get().exception())
                : createTopic.get().toCompletableFuture();
    }

    /** Calls the key's coordinator, after {@link #ensureTopicExists}. */
    public CompletableFuture<R> toCoordinator(String key, Q request) {
        return ensureTopicExists().thenCompose(created -> toExisting(key, request, TIMEOUT_MS));
    }

    /** Calls the key's coordinator without creating the topic. */
    public CompletableFuture<R> toExisting(String key, Q request, long timeoutMs) {
        return send(locator.locate(key), request, timeoutMs, () -> locator.notCoordinator(key));
    }

    /** Calls the leader of one partition of the internal topic, without creating the topic. */
    public CompletableFuture<R> toShard(int partition, Q request, long timeoutMs) {
        return send(locator.locatePartition(partition), request, timeoutMs, () -> locator.notCoordinatorOf(partition));
    }

    /** Fails only once all the shards have moved: a broker that keeps some is alive, and responds for each. */
    public CompletableFuture<R> toShards(Target target, Q request, long timeoutMs) {
        CompletableFuture<R> call = method.call(target.broker(), request, timeoutMs);
        var unused = CompletableFuture.allOf(target.partitions().stream()
                        .map(id -> calls.failOnMove(new Target(target.broker(), List.of(id)), call.copy()))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((none, moved) -> moved != null && call.completeExceptionally(moved));
        return call;
    }

    /** Calls the leader of a partition of any topic. */
    public CompletableFuture<R> toLeader(PartitionId partition, Q request) {
        int leader = image().topics()
                .partition(partition)
                .map(PartitionState::leader)
                .orElse(PartitionState.NO_LEADER);
        return send(new Target(leader, List.of(partition)), request, TIMEOUT_MS);
    }

    /** Cancel the result to cancel the call. */
    public CompletableFuture<R> send(Target target, Q request, long timeoutMs) {
        return calls.failOnMove(target, method.call(target.broker(), request, timeoutMs));
    }

    private CompletableFuture<R> send(
            Optional<Location> location, Q request, long timeoutMs, Supplier<FlotillaError> noLeader) {
        return location.filter(found -> found.state().hasLeader())
                .map(found -> send(target(found.state().leader(), Stream.of(found)), request, timeoutMs))
                .orElseGet(() -> CompletableFuture.failedFuture(noLeader.get().exception()));
    }

    private static Target target(int broker, Stream<Location> shards) {
        return new Target(broker, shards.map(Location::id).distinct().toList());
    }

    /**
     * Calls all coordinators concurrently. Gives one result for each, and one for each partition without a leader.
     *
     * @param parse receives a broker's id and its response
     */
    public <T> CompletableFuture<List<T>> toAllCoordinators(
            Q request, long timeoutMs, BiFunction<Integer, R, T> parse, Function<FlotillaError, T> failed) {
        int count = locator.topic().map(topic -> topic.partitions().size()).orElse(0);
        return fanOut(
                IntStream.range(0, count).boxed().toList(),
                locator::locatePartition,
                partition -> failed.apply(locator.notCoordinatorOf(partition)),
                (target, some) -> toShards(target, request, timeoutMs)
                        .thenApply(response -> parse.apply(target.broker(), response))
                        .exceptionally(failure -> failed.apply(StatusErrors.ofFailure(failure))));
    }

    /**
     * Groups keys by coordinator, and calls the coordinators concurrently.
     *
     * @param unavailable the result for a key that has no coordinator
     * @param call {@link #toShards sends} the request for one coordinator's keys
     */
    public <K, T> CompletableFuture<List<T>> fanOut(
            Collection<K> keys,
            Function<K, Optional<Location>> locate,
            Function<K, T> unavailable,
            BiFunction<Target, Set<K>, CompletableFuture<T>> call) {
        List<CompletableFuture<T>> results = new ArrayList<>();
        Map<Integer, Map<K, Location>> byBroker = new TreeMap<>();
        for (K key : keys) {
            Location location = locate.apply(key).orElse(null);
            if (location == null || !location.state().hasLeader()) {
                results.add(CompletableFuture.completedFuture(unavailable.apply(key)));
            } else {
                byBroker.computeIfAbsent(location.state().leader(), absent -> new LinkedHashMap<>())
                        .put(key, location);
            }
        }
        byBroker.forEach(
                (broker, some) -> results.add(call.apply(target(broker, some.values().stream()), some.keySet())));
        return CompletableFutures.allAsList(results);
    }
}
