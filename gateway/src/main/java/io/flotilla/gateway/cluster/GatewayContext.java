package io.flotilla.gateway.cluster;

import io.flotilla.broker.api.data.ProducerIdSource;
import io.flotilla.broker.metadata.ControlLoop;
import io.flotilla.broker.network.MemoryBudget;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The gateway's dependencies. Thread-safe.
 *
 * @param self this broker's internal endpoint
 * @param controllerLost whether the controller has been silent for longer than its failover takes, so that the image
 *     may be stale
 * @param loops each stream's state is confined to one of them
 * @param uuids the only source of randomness, so that the simulator can seed it
 */
public record GatewayContext(
        Endpoint self,
        Supplier<MetadataImage> image,
        BooleanSupplier controllerLost,
        TopicResolver topics,
        ProducerIdSource producerIds,
        Transports transports,
        List<ControlLoop> loops,
        MemoryBudget budget,
        Clock clock,
        Supplier<UUID> uuids) {
    /** Fails a stalled request while the controller is unreachable, since this broker cannot learn of a new leader. */
    public static final FlotillaError ISOLATED = FlotillaError.notApplied(
            ErrorCode.LEADER_NOT_AVAILABLE,
            "this broker can reach neither the controller nor a working leader; retry on another broker");

    /** Equal hashes get the same loop. */
    public ControlLoop loop(int hash) {
        return loops.get(Math.floorMod(hash, loops.size()));
    }

    /** Returns a generator that is not thread-safe; use it on one loop only. */
    public RandomGenerator newRandom() {
        return new SplittableRandom(uuids.get().getLeastSignificantBits());
    }
}
