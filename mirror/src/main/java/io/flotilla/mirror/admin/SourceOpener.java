package io.flotilla.mirror.admin;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.mirror.source.SourceAdmin;
import io.flotilla.mirror.source.SourceCluster;
import io.flotilla.mirror.source.SourceRegistry;
import io.flotilla.mirror.source.Sources;
import io.flotilla.model.image.Mirror;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Opens the sources of mirrors for their descriptions. Thread-safe.
 *
 * @param memory for their responses
 */
public record SourceOpener(Sources sources, MemoryPool memory) {
    /** The caller closes it. */
    CompletableFuture<SourceAdmin> open(AsyncTask task, Mirror.Settings settings) {
        return sources.open(settings.sourceBootstrapServers(), memory, task.blocking());
    }

    /** Closes the source once the work is complete. */
    public <T> CompletableFuture<T> use(
            AsyncTask task, Mirror.Settings settings, Function<SourceAdmin, CompletableFuture<T>> work) {
        CompletableFuture<SourceAdmin> opened = open(task, settings);
        return opened.thenCompose(source -> opened.thenCompose(work).whenComplete((result, failure) -> source.close()));
    }

    /** Runs work that blocks its thread. */
    public <T> CompletableFuture<T> useRegistry(
            AsyncTask task, Mirror.Settings settings, Function<SourceRegistry, T> work) {
        Executor threads = task.scheduler().threads();
        return CompletableFuture.supplyAsync(
                () -> work.apply(new SourceRegistry(
                        settings.sourceRegistry(),
                        sources.credentials(settings.sourceBootstrapServers()),
                        memory,
                        task.blocking(),
                        threads)),
                threads);
    }

    /** Like {@link #use}, for work that blocks its thread. */
    public <T> CompletableFuture<T> useBlocking(
            AsyncTask task, Mirror.Settings settings, Function<SourceCluster, T> work) {
        String address = settings.sourceBootstrapServers();
        return CompletableFuture.supplyAsync(
                () -> {
                    try (var source = new SourceCluster(sources, address, memory, task.blocking())) {
                        return work.apply(source);
                    }
                },
                task.scheduler().threads());
    }
}
