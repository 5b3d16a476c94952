package io.flotilla.broker.remote.checkpoint;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.catalog.CheckpointKey;
import io.flotilla.broker.remote.catalog.Checkpoints;
import io.flotilla.broker.remote.save.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Deletes the checkpoints that are not retained, and the backup objects that no retained one names. It is safe beside
 * later rounds, also those of another leader: a round names only what its predecessor names, and newer objects.
 *
 * @param confirmed the round that decided what is retained
 */
record CheckpointSweep(CheckpointPorts ports, Checkpoints checkpoints, long confirmed, List<CheckpointKey> retained) {
    private static final int DELETES_IN_FLIGHT = 4;

    CompletableFuture<?> run() {
        Set<CheckpointKey> kept = new HashSet<>(retained);
        CompletableFuture<?> chain = checkpoints
                .objects()
                .thenCompose(objects -> delete(
                        objects,
                        DELETES_IN_FLIGHT,
                        object -> CheckpointKey.parse(object)
                                .filter(key -> key.number() < confirmed && !kept.contains(key))
                                .isPresent()));
        for (String generation : ports.image().get().remote().adopted()) {
            var adopted = new Checkpoints(
                    checkpoints.store(), new ObjectKeys(checkpoints.keys().clusterId(), generation));
            chain = chain.thenCompose(done -> deleteAdopted(adopted));
        }
        return chain.thenCompose(done -> namedByOldest()).thenCompose(named -> deleteUnnamed(named, ""));
    }

    /** Oldest first, because each key invalidates earlier ones. With backups off, they must have expired. */
    private CompletableFuture<?> deleteAdopted(Checkpoints adopted) {
        long expiredMs = ports.clock().expiryMs() - ports.remote().settings().backupRetentionMs();
        return adopted.objects().thenCompose(objects -> {
            boolean due = !retained.isEmpty()
                    || objects.stream()
                            .flatMap(object -> CheckpointKey.parse(object.key()).stream())
                            .allMatch(key -> key.timeMs() < expiredMs);
            return delete(objects, 1, key -> due);
        });
    }

    private CompletableFuture<Set<String>> namedByOldest() {
        Set<String> named = new HashSet<>();
        if (retained.isEmpty()) {
            return CompletableFuture.completedFuture(named);
        }
        return checkpoints.read(retained.get(0)).thenCompose(oldest -> {
            named.add(oldest.getMetadata().getName());
            oldest.getIndexesList().forEach(index -> named.add(index.getName()));
            return new SavedLogs(checkpoints.store(), checkpoints.keys())
                    .forEach(oldest, log -> SavedLogs.ranges(log).forEach(range -> named.add(range.getName())))
                    .thenApply(done -> named);
        });
    }

    /** Names start with their round, so the listing stops after the oldest retained checkpoint's. */
    private CompletableFuture<?> deleteUnnamed(Set<String> named, String after) {
        String folder = checkpoints.keys().backup();
        long lastRound = retained.isEmpty() ? confirmed : retained.get(0).number();
        String end = folder + String.format(Locale.ROOT, "%020d", lastRound + 1);
        if (after.compareTo(end) >= 0) {
            return CompletableFuture.completedFuture(true);
        }
        return checkpoints
                .store()
                .list(folder, after)
                .thenCompose(page -> delete(
                                page,
                                DELETES_IN_FLIGHT,
                                key -> key.compareTo(end) < 0 && !named.contains(key.substring(folder.length())))
                        .thenCompose(done -> deleteUnnamed(
                                named,
                                page.isEmpty() ? end : page.get(page.size() - 1).key())));
    }

    private CompletableFuture<?> delete(List<ObjectStore.Entry> objects, int inFlight, Predicate<String> selected) {
        List<String> keys =
                objects.stream().map(ObjectStore.Entry::key).filter(selected).toList();
        CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
        for (List<String> some : Lists.partition(keys, inFlight)) {
            chain = chain.thenCompose(done -> CompletableFuture.allOf(
                    some.stream().map(checkpoints.store()::delete).toArray(CompletableFuture[]::new)));
        }
        return chain;
    }
}
