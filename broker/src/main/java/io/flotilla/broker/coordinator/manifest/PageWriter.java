package io.flotilla.broker.coordinator.manifest;

import static io.flotilla.broker.coordinator.manifest.Steps.DONE;
import static io.flotilla.broker.coordinator.manifest.Steps.when;

import io.flotilla.broker.coordinator.manifest.core.ManifestEntry;
import io.flotilla.broker.coordinator.manifest.core.PageTask;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Moves the older entries of this broker's manifest shards to pages, and applies trims that fall inside a page. A
 * manifest's last page is written again, under a new key, until it is full: so both its pages and its other entries
 * stay few. Thread-safe; never blocks. Runs must not overlap.
 */
public final class PageWriter {
    private static final int MANIFESTS_PER_STEP = 16;
    private static final int TASKS_IN_FLIGHT = 4;

    private final ManifestCoordinator coordinator;
    private final Supplier<Optional<ObjectKeys>> generation;
    private final PageStore pages;
    private final RemoteSettings.Pages limits;
    private final LongSupplier nonces;
    private final Steps steps;

    public PageWriter(
            ManifestCoordinator coordinator,
            Supplier<Optional<ObjectKeys>> generation,
            PageStore pages,
            RemoteSettings.Pages limits,
            LongSupplier nonces,
            Executor loop) {
        this.coordinator = coordinator;
        this.generation = generation;
        this.pages = pages;
        this.limits = limits;
        this.nonces = nonces;
        this.steps = new Steps(loop);
    }

    /** Visits each manifest at most once. A failure of the store ends a shard's pass; the next run resumes it. */
    public CompletableFuture<?> run() {
        return coordinator
                .anyShard(core -> core.hasPageTasks(limits.objectsMin()))
                .thenCompose(due -> steps.forEach(due ? coordinator.ledShards() : List.<Integer>of(), 1, this::runOn));
    }

    private CompletableFuture<?> runOn(int shard) {
        ObjectKeys keys = generation.get().orElse(null);
        if (keys == null) {
            return DONE;
        }
        return coordinator
                .query(
                        shard,
                        core -> core.planPages(limits.objectsMin(), limits.objectsMax(), MANIFESTS_PER_STEP, nonces))
                .thenCompose(tasks -> when(
                        !tasks.isEmpty(),
                        () -> steps.forEach(tasks, TASKS_IN_FLIGHT, task -> perform(shard, keys, task))
                                .thenCompose(done -> runOn(shard))));
    }

    private CompletableFuture<?> perform(int shard, ObjectKeys keys, PageTask task) {
        if (task instanceof PageTask.Write write) {
            return write.last()
                    .map(pages::readUnlessLost)
                    .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
                    .thenCompose(
                            earlier -> write(shard, keys, earlier.isPresent() ? write : write.withoutLast(), earlier));
        }
        // The sweep reports a lost page. Its range stays whole until the start offset has passed it.
        ManifestEntry first = ((PageTask.Split) task).first();
        return pages.readUnlessLost(first)
                .thenCompose(objects -> when(
                        objects.isPresent(),
                        () -> coordinator.submit(shard, core -> core.split(first, objects.get()))));
    }

    private CompletableFuture<?> write(
            int shard, ObjectKeys keys, PageTask.Write task, Optional<List<RemoteObject>> earlier) {
        List<RemoteObject> objects = Stream.concat(earlier.orElse(List.of()).stream(), task.objects().stream())
                .toList();
        return pages.write(task.id(), keys.generation(), task.nonce(), objects)
                .thenCompose(page -> coordinator.submit(shard, core -> core.addPage(task, page, objects)));
    }
}
