package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.Steps.DONE;
import static io.flotilla.broker.coordinator.manifest.Steps.when;

import io.flotilla.broker.coordinator.manifest.core.Deletion;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the tiered objects and pages of this broker's manifest shards that are no longer needed. Each decision comes
 * from committed state and stays true, so a delayed deletion is harmless. Thread-safe; never blocks.
 */
public final class ObjectCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectCleaner.class);
    private static final int REMOVED_PER_STEP = 256;
    private static final int DELETES_IN_FLIGHT = 4;

    private final ManifestCoordinator coordinator;
    private final CurrentGeneration generation;
    private final Heartbeats heartbeats;
    private final ObjectStore store;
    private final Steps steps;
    private final LongAdder sweptObjects = new LongAdder();
    private volatile int lostPages;

    /** One run, and the generations in which it may delete. */
    private final class Run {
        final RemoteGenerations generations;
        final ObjectKeys current;
        final PageStore pages;
        final Set<ManifestPage> lost = ConcurrentHashMap.newKeySet();

        Run(RemoteGenerations generations, ObjectKeys current) {
            this.generations = generations;
            this.current = current;
            this.pages = new PageStore(store, current.clusterId());
        }

        /** Every deletion passes here. */
        CompletableFuture<?> delete(String key) {
            String[] parts = key.split("/", 3);
            Invariant.check(
                    parts.length == 3 && parts[0].equals(current.clusterId()) && generations.mayDeleteIn(parts[1]),
                    "%s is not in a generation in which cluster %s may delete: %s",
                    key,
                    current.clusterId(),
                    generations);
            return store.delete(key);
        }

        /** False once a generation was adopted, whose checkpoints may name any earlier object, or retired. */
        boolean isCurrent() {
            return generation.all().equals(generations);
        }

        void onLostPage(ManifestPage page, Throwable failure) {
            if (lost.add(page)) {
                LOG.error("Tiered records are unreadable: {}", failure.getMessage());
            }
        }
    }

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
        this.steps = new Steps(loop);
    }

    public long sweptObjects() {
        return sweptObjects.sum();
    }

    /** The pages that the last sweep found missing or corrupt. */
    public int lostPages() {
        return lostPages;
    }

    /** Empty while this broker may delete nothing. */
    private Optional<Run> newRun() {
        RemoteGenerations all = generation.all();
        return generation
                .get()
                .filter(keys -> keys.generation().equals(all.current()))
                .map(keys -> new Run(all, keys));
    }

    // ---- removed objects -----------------------------------------------------------------------------------------

    /** Deletes the objects that have left their manifests and the retained checkpoints. */
    public CompletableFuture<?> deleteRemoved() {
        return coordinator
                .anyShard(ManifestCore::hasRemoved)
                .thenCompose(due ->
                        steps.forEach(due ? coordinator.ledShards() : List.<Integer>of(), 1, this::deleteRemovedOf));
    }

    private CompletableFuture<?> deleteRemovedOf(int shard) {
        return coordinator
                .query(shard, core -> core.deletable(REMOVED_PER_STEP))
                .thenCompose(removed -> deleteAndForget(shard, removed));
    }

    private CompletableFuture<?> deleteAndForget(int shard, List<Deletion> removed) {
        Run run = newRun().orElse(null);
        if (run == null || removed.isEmpty()) {
            return DONE;
        }
        Queue<Deletion.Done> deleted = new ConcurrentLinkedQueue<>();
        CompletableFuture<?> deletes = steps.forEach(
                removed, DELETES_IN_FLIGHT, each -> delete(run, each).thenAccept(deleted::add));
        return deletes.handle((result, failure) -> deleted)
                .thenCompose(all -> coordinator.submit(shard, core -> {
                    all.forEach(core::forget);
                    return all;
                }))
                .thenCompose(forgotten -> deletes)
                .thenCompose(succeeded -> deleteRemovedOf(shard));
    }

    /** Leaves to the sweep the pages themselves, the objects of lost pages, and those of earlier generations. */
    private CompletableFuture<Deletion.Done> delete(Run run, Deletion deletion) {
        ManifestEntry entry = deletion.entry();
        if (!entry.isPaged()) {
            return delete(run, deletion, List.of(entry.object()));
        }
        boolean earlier = !entry.generation().equals(run.current.generation());
        if (entry.objects() == 0 || (earlier && !deletion.isPartial())) {
            return CompletableFuture.completedFuture(deletion.skipped());
        }
        return run.pages
                .readUnlessLost(entry)
                .thenCompose(objects -> objects.map(listed -> delete(run, deletion, listed))
                        .orElseGet(() -> CompletableFuture.completedFuture(deletion.skipped())));
    }

    private CompletableFuture<Deletion.Done> delete(Run run, Deletion deletion, List<RemoteObject> objects) {
        PartitionId partition = ManifestCore.partition(deletion.entry().id());
        List<String> keys = deletion.unpinned(objects).stream()
                .filter(object -> object.getGeneration().equals(run.current.generation()))
                .map(object -> ObjectKeys.of(run.current.clusterId(), partition, object))
                .toList();
        return steps.forEach(keys, 1, run::delete).thenApply(deleted -> deletion.done(objects));
    }

    // ---- orphans -------------------------------------------------------------------------------------------------

    /** Lists the current and the adopted generations, and deletes their orphans. */
    public CompletableFuture<?> sweep() {
        Run run = newRun().orElse(null);
        if (run == null || coordinator.ledShards().isEmpty()) {
            lostPages = 0;
            return DONE;
        }
        List<ObjectKeys> adopted = run.generations.adopted().stream()
                .map(name -> new ObjectKeys(run.current.clusterId(), name))
                .toList();
        // A checkpoint of one generation can name objects of all earlier ones.
        return sweep(run, run.current)
                .thenCompose(swept -> heartbeats.requireUnused(run.generations.adopted()))
                .thenCompose(checked ->
                        areEmpty(adopted.stream().map(ObjectKeys::checkpoints).toList()))
                .thenCompose(empty -> steps.forEach(
                        empty ? adopted : List.<ObjectKeys>of(),
                        1,
                        keys -> sweep(run, keys).thenCompose(swept -> removeAdopted(run, keys))))
                .whenComplete(
                        (result, failure) -> lostPages = Math.max(run.lost.size(), failure == null ? 0 : lostPages));
    }

    private CompletableFuture<?> sweep(Run run, ObjectKeys keys) {
        return steps.andThen(
                sweepFolder(
                        keys.logs(),
                        keys::parse,
                        ObjectKeys.Tiered::partition,
                        (shard, listed) -> sweepObjects(run, shard, listed)),
                () -> sweepFolder(
                        PageStore.folder(keys),
                        key -> PageStore.parse(keys, key),
                        PageStore.Listed::partition,
                        (shard, listed) -> sweepPages(run, shard, listed)));
    }

    /** Passes each led shard its part of each listing. Keys that no broker wrote are left alone. */
    private <T> CompletableFuture<?> sweepFolder(
            String folder,
            Function<String, Optional<T>> parse,
            Function<T, PartitionId> partition,
            BiFunction<Integer, List<T>, CompletableFuture<?>> sweep) {
        return forEachListing(folder, "", keys -> {
            List<T> listed =
                    keys.stream().flatMap(key -> parse.apply(key).stream()).toList();
            return steps.forEach(coordinator.ledShards(), 1, shard -> {
                List<T> own = listed.stream()
                        .filter(each -> coordinator.shardOf(partition.apply(each)) == shard)
                        .toList();
                return own.isEmpty() ? DONE : sweep.apply(shard, own);
            });
        });
    }

    private CompletableFuture<?> sweepObjects(Run run, int shard, List<ObjectKeys.Tiered> listed) {
        Function<ManifestCore, List<Orphans>> query = core -> List.of(new Orphans(
                core,
                listed.stream()
                        .filter(each -> core.mayBeOrphan(each.partition(), each.object()))
                        .toList()));
        return coordinator
                .query(shard, query)
                .thenCompose(found -> found.isEmpty()
                        ? CompletableFuture.completedFuture(List.<String>of())
                        : found.get(0).find(run.pages, run::onLostPage))
                .thenCompose(orphans -> steps.forEach(
                        orphans,
                        DELETES_IN_FLIGHT,
                        key -> run.isCurrent() ? run.delete(key).thenRun(sweptObjects::increment) : DONE));
    }

    private CompletableFuture<?> sweepPages(Run run, int shard, List<PageStore.Listed> listed) {
        return coordinator
                .query(
                        shard,
                        core -> listed.stream()
                                .filter(page -> !core.needsPage(page.partition(), page.nonce()))
                                .toList())
                .thenCompose(orphans -> steps.forEach(
                        orphans, DELETES_IN_FLIGHT, page -> run.isCurrent() ? run.delete(page.key()) : DONE));
    }

    // ---- adopted generations -------------------------------------------------------------------------------------

    /** Deletes what its checkpoints named, and its whole folder once no manifest needs it. The marker goes last. */
    private CompletableFuture<?> removeAdopted(Run run, ObjectKeys keys) {
        if (!coordinator.ledShards().contains(0)) {
            return DONE;
        }
        Invariant.check(!keys.equals(run.current), "generation %s is both current and adopted", keys.generation());
        List<String> needed = List.of(keys.logs(), PageStore.folder(keys), keys.checkpoints());
        return deleteAll(run, keys, keys.backup(), key -> true)
                .thenCompose(deleted -> areEmpty(needed))
                .thenCompose(unused -> when(unused, () -> removeFolder(run, keys)));
    }

    private CompletableFuture<?> removeFolder(Run run, ObjectKeys keys) {
        return deleteAll(run, keys, keys.folder(), key -> !key.equals(keys.marker()))
                .thenCompose(deleted -> when(
                        isAdopted(keys),
                        () -> run.delete(keys.marker()).thenCompose(last -> generation.forget(keys.generation()))));
    }

    private CompletableFuture<?> deleteAll(Run run, ObjectKeys keys, String folder, Predicate<String> filter) {
        return forEachListing(
                folder,
                "",
                listed -> steps.forEach(
                        listed,
                        DELETES_IN_FLIGHT,
                        key -> filter.test(key) && isAdopted(keys) ? run.delete(key) : DONE));
    }

    private boolean isAdopted(ObjectKeys keys) {
        return generation.all().adopted().contains(keys.generation());
    }

    private CompletableFuture<Boolean> areEmpty(List<String> folders) {
        return CompletableFutures.allAsList(
                        folders.stream().map(folder -> store.list(folder, "")).toList())
                .thenApply(listings -> listings.stream().allMatch(List::isEmpty));
    }

    private CompletableFuture<?> forEachListing(
            String folder, String after, Function<List<String>, CompletableFuture<?>> action) {
        return store.list(folder, after).thenCompose(entries -> {
            List<String> keys = entries.stream().map(ObjectStore.Entry::key).toList();
            String last = keys.size() < ObjectStore.PAGE_ENTRIES ? "" : keys.get(keys.size() - 1);
            return steps.andThen(
                    action.apply(keys), () -> last.isEmpty() ? DONE : forEachListing(folder, last, action));
        });
    }
}
