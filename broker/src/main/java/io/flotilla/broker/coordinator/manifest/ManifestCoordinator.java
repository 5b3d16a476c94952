package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.remote.backup.CheckpointHandler;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Serves the manifests in the partitions of {@code __flotilla_remote} that this broker leads. Futures fail with a
 * FlotillaException. Thread-safe; never blocks.
 */
public final class ManifestCoordinator implements Coordinator, CheckpointHandler.Manifests {
    /** Few, because every checkpoint writes to each one. */
    public static final int SHARDS = 4;

    private final CoordinatorRuntime.Ports ports;
    private final CoordinatorRuntime<Shard> runtime;

    /** @param memoryBytesMax divided among all shards, because a failover can move them all to this broker */
    public ManifestCoordinator(CoordinatorRuntime.Ports ports, long memoryBytesMax) {
        this.ports = ports;
        this.runtime = new CoordinatorRuntime<>(
                ports,
                () -> new Shard(new ManifestCore(memoryBytesMax / SHARDS), ports.clock()),
                ManifestCoordinator::affectsManifests);
    }

    private static boolean affectsManifests(MetadataChange change) {
        return change.delta().isEmpty()
                || change.delta().get().records().stream()
                        .anyMatch(record -> record instanceof MetadataRecord.TopicTieringSet
                                || record instanceof MetadataRecord.FeatureLevelSet
                                || record instanceof MetadataRecord.RemoteGenerationsSet
                                || (record instanceof MetadataRecord.TopicRemoved removed
                                        && change.before()
                                                .topics()
                                                .withId(removed.id())
                                                .filter(topic -> topic.tiering().isEnabled())
                                                .isPresent()));
    }

    /** The coordinator key of a partition's manifests. Stored records depend on it. */
    private static String key(PartitionId partition) {
        return partition.topic().value() + "-" + partition.partition();
    }

    public static ManifestClient client(Router<ManifestRequest, ManifestResponse> router) {
        return request -> router.toExisting(key(ManifestCore.partition(request.getId())), request, Router.TIMEOUT_MS);
    }

    @Override
    public CoordinatorRuntime<?> runtime() {
        return runtime;
    }

    public CompletableFuture<ManifestResponse> handle(ManifestRequest request) {
        return submit(shardOf(ManifestCore.partition(request.getId())), core -> core.handle(request));
    }

    @Override
    public CompletableFuture<RetainedCheckpoints> retain(int shard, RetainedCheckpoints checkpoints) {
        return submit(shard, core -> core.retain(checkpoints));
    }

    /** Of each loaded shard. */
    public CompletableFuture<List<ManifestCore.Usage>> usage() {
        return runtime.inspect(shard -> List.of(shard.core().usage()));
    }

    /** Whether any loaded shard matches. Unlike {@link #submit}, it contacts no follower. */
    CompletableFuture<Boolean> anyShard(Predicate<ManifestCore> condition) {
        return runtime.inspect(shard -> List.of(condition.test(shard.core()))).thenApply(all -> all.contains(true));
    }

    /** A shard that is loading or has moved returns nothing; a later run covers it. */
    <T> CompletableFuture<List<T>> query(int shard, Function<ManifestCore, List<T>> query) {
        return submit(shard, query).exceptionally(failure -> List.of());
    }

    int shardOf(PartitionId partition) {
        return ports.locator()
                .locate(key(partition))
                .map(CoordinatorLocator.Location::partition)
                .orElse(-1);
    }

    List<Integer> ledShards() {
        List<PartitionState> all = ports.locator()
                .topic()
                .<List<PartitionState>>map(TopicImage::partitions)
                .orElse(List.of());
        return IntStream.range(0, all.size())
                .filter(shard -> all.get(shard).leader() == ports.brokerId())
                .boxed()
                .toList();
    }

    /** Completes once the state that the operation saw is committed, and never on a deposed coordinator (R15). */
    <R> CompletableFuture<R> submit(int number, Function<ManifestCore, R> operation) {
        var result = new CompletableFuture<R>();
        ResultCallback<R> callback =
                ResultCallback.of(result::complete, error -> result.completeExceptionally(error.exception()));
        runtime.withPartition(
                number, shard -> shard.submit(state -> state.run(operation), callback), callback::onFailure);
        return result;
    }

    private record Shard(ManifestCore core, Clock clock) implements CoordinatorStateMachine {
        <R> CoordinatorResult<R> run(Function<ManifestCore, R> operation) {
            try {
                R response = operation.apply(core);
                return CoordinatorResult.of(core.takeRecords(), response);
            } catch (FlotillaException e) {
                return CoordinatorResult.rejected(e.error());
            }
        }

        @Override
        public void replay(long offset, CoordinatorRecord record) {
            core.replay(record);
        }

        @Override
        public CoordinatorResult<?> onLoaded(MetadataImage image) {
            core.onLoaded();
            return onMetadata(image);
        }

        @Override
        public CoordinatorResult<?> onMetadata(MetadataImage image) {
            core.onMetadata(image);
            return tick();
        }

        @Override
        public long nextDeadlineNanos() {
            return core.hasObsolete() ? clock.nanos() - TimeUnit.SECONDS.toNanos(1) : Long.MAX_VALUE;
        }

        @Override
        public CoordinatorResult<?> tick() {
            core.dropObsolete();
            return CoordinatorResult.of(core.takeRecords(), true);
        }

        @Override
        public void onUnloaded(FlotillaError reason) {}

        @Override
        public int keyCount() {
            return core.usage().manifests();
        }
    }
}
