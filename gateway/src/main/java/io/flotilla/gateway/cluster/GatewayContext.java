package io.flotilla.gateway.cluster;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.data.ProducerIdSource;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The gateway's dependencies. Thread-safe.
 *
 * @param self this broker's internal endpoint
 * @param controllerLost whether the controller has been silent for longer than its failover takes, so that the image
 *     may be stale
 * @param cutOff whether all other nodes are silent, which is known sooner and implies {@code controllerLost}
 * @param recovering whether this broker was paused, cut off or fenced, and has not confirmed its metadata since (R22)
 * @param unreachable the unfenced brokers that have not responded to this broker's replica fetcher for longer than
 *     their fencing would take
 * @param isolatedLeader whether the image names this broker as the leader, although it may have been replaced (R13)
 * @param loops each stream's state is confined to one of them
 * @param publishLoops run the partition writers; a long task there can delay a partition
 * @param uuids the only source of randomness, so that the simulator can seed it
 */
public record GatewayContext(
        Endpoint self,
        Supplier<MetadataImage> image,
        BooleanSupplier controllerLost,
        BooleanSupplier cutOff,
        BooleanSupplier recovering,
        Supplier<List<Integer>> unreachable,
        Predicate<PartitionName> isolatedLeader,
        TopicResolver topics,
        ProducerIdSource producerIds,
        Transports transports,
        List<ControlLoop> loops,
        List<ControlLoop> publishLoops,
        MemoryBudget budget,
        Clock clock,
        Supplier<UUID> uuids) {
    /** Fails a stalled request while the controller is unreachable, since this broker cannot learn of a new leader. */
    public static final FlotillaError ISOLATED = FlotillaError.notApplied(
            ErrorCode.LEADER_NOT_AVAILABLE,
            "this broker can reach neither the controller nor a working leader; retry on another broker");

    /**
     * Completes once the image has the changes that were committed before this call, if a controller responds. A read
     * that started on an older image would miss a new partition, or take a recreated topic for its predecessor.
     */
    public CompletableFuture<?> catchUp(CallContext caller) {
        return topics.catchUp(controllerLost.getAsBoolean(), caller);
    }

    /** This broker's rack; empty if it has none or has not registered yet. */
    public String rack() {
        return registration()
                .filter(broker -> !broker.fenced())
                .flatMap(BrokerRegistration::rack)
                .orElse("");
    }

    /** The latest registration at this broker's address; empty if there is none yet. */
    public Optional<BrokerRegistration> registration() {
        BrokersImage brokers = image.get().brokers();
        return brokers.all().stream()
                .filter(broker -> brokers.internalEndpoint(broker.brokerId()).equals(Optional.of(self)))
                .max(Comparator.comparingLong(BrokerRegistration::epoch));
    }

    /** Equal hashes get the same loop. */
    public ControlLoop loop(int hash) {
        return loops.get(Math.floorMod(hash, loops.size()));
    }

    /**
     * Holds memory until the call ends; throws OVERLOADED if the pool has too little.
     *
     * @param limit says which share of the budget the pool has
     */
    public <T> CompletableFuture<T> charged(
            MemoryPool pool, long bytes, String limit, Supplier<CompletableFuture<T>> call) {
        MemoryPool.Lease lease = pool.acquire(bytes, () -> {});
        try {
            if (!lease.isGranted()) {
                throw FlotillaError.notApplied(
                                ErrorCode.OVERLOADED,
                                "the request needs " + bytes + " bytes, and " + limit + " of network.memory.max.bytes="
                                        + budget.limitBytes() + "; retry later or on another broker")
                        .withRetryAfterMs(1_000)
                        .exception();
            }
            CompletableFuture<T> result = call.get();
            var unused = result.whenComplete((response, failure) -> lease.release());
            return result;
        } catch (RuntimeException e) {
            lease.release();
            throw e;
        }
    }

    /** Returns a generator that is not thread-safe; use it on one loop only. */
    public RandomGenerator newRandom() {
        return new SplittableRandom(uuids.get().getLeastSignificantBits());
    }
}
