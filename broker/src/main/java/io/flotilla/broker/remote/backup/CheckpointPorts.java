package io.flotilla.broker.remote.backup;

import io.flotilla.broker.peer.PeerMethod;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.CheckpointStepResponse;
import io.flotilla.proto.internal.v1.SavedSettings;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * What the broker that takes checkpoints needs. Every future ends within a timeout.
 *
 * @param image at least as recent as that of any coordinator on this broker
 * @param awaitRevision completes with an image of at least that revision
 * @param generation present once this broker may write to the store
 * @param confirmLeadership succeeds only if this broker has led {@code __flotilla_remote-0} since the call (R15)
 * @param requireUnused fails if another cluster uses these generations
 * @param settings of this broker, which each checkpoint saves
 */
public record CheckpointPorts(
        int brokerId,
        RemotePorts remote,
        Clock clock,
        Supplier<MetadataImage> image,
        LongFunction<CompletableFuture<MetadataImage>> awaitRevision,
        Supplier<CompletableFuture<Long>> controllerRevision,
        Supplier<Optional<ObjectKeys>> generation,
        Supplier<CompletableFuture<?>> confirmLeadership,
        Function<List<String>, CompletableFuture<?>> requireUnused,
        PeerMethod<CheckpointStepRequest, CheckpointStepResponse> brokers,
        SavedSettings settings) {}
