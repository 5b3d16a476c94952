package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.RemovedObject;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.model.image.RemoteGenerations;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Deletes the tiered objects of this broker's manifest shards that are no longer needed. Each decision comes from
 * committed state and stays true, so a delayed deletion is harmless. Thread-safe; never blocks.
 */
public final class ObjectCleaner {
    private static final int REMOVED_PER_STEP = 256;
    private static final int DELETES_IN_FLIGHT = 4;
    private static final int PAGE_ENTRIES = 1_000;
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    private final ManifestCoordinator coordinator;
    private final CurrentGeneration generation;
    private final Heartbeats heartbeats;
    private final ObjectStore store;
    private final Executor loop;
    private final LongAdder sweptObjects = new LongAdder();

    public ObjectCleaner(
            ManifestCoordinator coordinator,
            CurrentGeneration generation,
            Heartbeats heartbeats,
            ObjectStore store,
            Executor loop) {
        this.coordinator = coordinator;
        this.generation = generation;
        this.heartbeats = heartbeats;
        this.store = store;
        this.loop = loop;
    }

    public long sweptObjects() {
        return sweptObjects.sum();
    }

    /** Deletes the objects that have left their manifests and the retained checkpoints. */
    public CompletableFuture<?> deleteRemoved() {
        return coordinator.usage().thenCompose(shards -> {
            boolean idle = shards.stream().allMatch(shard -> shard.removedObjects() == 0);
            return forEach(idle ? List.<Integer>of() : coordinator.ledShards(), 1, this::deleteRemovedOf);
        });
    }

    /** Objects of earlier generations are only forgotten. The sweep deletes them after an adoption. */
    private CompletableFuture<?> deleteRemovedOf(int shard) {
        return query(shard, core -> core.deletable(REMOVED_PER_STEP))
                .thenCompose(removed -> deleteAndForget(shard, removed));
    }

    private CompletableFuture<?> deleteAndForget(int shard, List<RemovedObject> removed) {
        ObjectKeys keys = generation.get().orElse(null);
        if (keys == null || removed.isEmpty()) {
            return DONE;
        }
        Queue<RemovedObject> deleted = new ConcurrentLinkedQueue<>();
        CompletableFuture<?> deletes = forEach(removed, DELETES_IN_FLIGHT, each -> {
            String key = ObjectKeys.of(keys.clusterId(), ManifestCore.partition(each.id()), each.object());
            return (key.startsWith(keys.logs()) ? store.delete(key) : DONE).thenRun(() -> deleted.add(each));
        });
        return deletes.handle((result, failure) -> deleted)
                .thenCompose(all -> coordinator.submit(shard, core -> {
                    all.forEach(core::forget);
                    return all;
                }))
                .thenCompose(forgotten -> deletes)
                .thenCompose(succeeded -> deleteRemovedOf(shard));
    }

    /** Lists the current and the adopted generations, and deletes their orphans. */
    public CompletableFuture<?> sweep() {
        RemoteGenerations all = generation.all();
        ObjectKeys current = generation.get().orElse(null);
        if (current == null || coordinator.ledShards().isEmpty()) {
            return DONE;
        }
        List<ObjectKeys> adopted = all.adopted().stream()
                .map(name -> new ObjectKeys(current.clusterId(), name))
                .toList();
        // A checkpoint of one generation can name objects of all earlier ones.
        return sweepLogs(current, all)
                .thenCompose(swept -> heartbeats.requireUnused(all.adopted()))
                .thenCompose(checked -> CompletableFutures.allAsList(adopted.stream()
                        .map(keys -> isEmpty(keys.checkpoints()))
                        .toList()))
                .thenCompose(empty -> forEach(
                        empty.contains(false) ? List.<ObjectKeys>of() : adopted,
                        1,
                        keys -> sweepLogs(keys, all).thenCompose(swept -> removeAdopted(keys))));
    }

    private CompletableFuture<?> sweepLogs(ObjectKeys keys, RemoteGenerations atStart) {
        return forEachPage(keys.logs(), "", page -> {
            List<ObjectKeys.Tiered> listed = page.stream()
                    .flatMap(entry -> keys.parse(entry.key()).stream())
                    .toList();
            return forEach(coordinator.ledShards(), 1, shard -> sweepShard(shard, listed, atStart));
        });
    }

    private CompletableFuture<?> sweepShard(int shard, List<ObjectKeys.Tiered> listed, RemoteGenerations atStart) {
        List<ObjectKeys.Tiered> own = listed.stream()
                .filter(each -> coordinator.shardOf(each.partition()) == shard)
                .toList();
        return query(
                        shard,
                        core -> own.stream()
                                .filter(each -> core.isOrphan(each.partition(), each.object()))
                                .toList())
                .thenCompose(orphans -> forEach(
                        orphans,
                        DELETES_IN_FLIGHT,
                        // A generation that was adopted meanwhile may have checkpoints.
                        orphan -> generation.all().equals(atStart)
                                ? store.delete(orphan.key()).thenRun(sweptObjects::increment)
                                : DONE));
    }

    /** Deletes what its checkpoints named, and the generation itself once it has no tiered objects. */
    private CompletableFuture<?> removeAdopted(ObjectKeys keys) {
        if (!coordinator.ledShards().contains(0)) {
            return DONE;
        }
        Function<Boolean, CompletableFuture<?>> forgetIf = empty -> empty
                ? store.delete(keys.heartbeat())
                        .thenCompose(deleted -> store.delete(keys.marker()))
                        .thenCompose(deleted -> generation.forget(keys.generation()))
                : DONE;
        return forEachPage(
                        keys.backup(), "", page -> forEach(page, DELETES_IN_FLIGHT, entry -> store.delete(entry.key())))
                .thenCompose(deleted -> isEmpty(keys.logs()))
                .thenCompose(empty -> forgetIf.apply(empty));
    }

    /** A shard that is loading or has moved returns nothing; a later run covers it. */
    private <T> CompletableFuture<List<T>> query(int shard, Function<ManifestCore, List<T>> query) {
        return coordinator.submit(shard, query).exceptionally(failure -> List.of());
    }

    private CompletableFuture<Boolean> isEmpty(String folder) {
        return store.list(folder, "").thenApply(List::isEmpty);
    }

    private CompletableFuture<?> forEachPage(
            String folder, String after, Function<List<ObjectStore.Entry>, CompletableFuture<?>> action) {
        return store.list(folder, after).thenCompose(page -> {
            String last =
                    page.size() < PAGE_ENTRIES ? "" : page.get(page.size() - 1).key();
            return andThen(action.apply(page), () -> last.isEmpty() ? DONE : forEachPage(folder, last, action));
        });
    }

    private <T> CompletableFuture<?> forEach(List<T> items, int inFlight, Function<T, CompletableFuture<?>> action) {
        CompletableFuture<?>[] lanes = new CompletableFuture<?>[inFlight];
        Arrays.fill(lanes, DONE);
        for (int i = 0; i < items.size(); i++) {
            T item = items.get(i);
            lanes[i % inFlight] = andThen(lanes[i % inFlight], () -> action.apply(item));
        }
        return CompletableFuture.allOf(lanes);
    }

    /** Fails if either step does, but runs both, so that an object that cannot be deleted blocks no other. */
    private CompletableFuture<?> andThen(CompletableFuture<?> first, Supplier<CompletableFuture<?>> second) {
        return first.handle((result, failure) -> true)
                .thenComposeAsync(ended -> CompletableFuture.allOf(first, second.get()), loop);
    }
}
