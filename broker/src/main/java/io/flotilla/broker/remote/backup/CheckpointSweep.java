package io.flotilla.broker.remote.backup;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.model.wire.StatusErrors;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the checkpoints that are not retained, and the backup objects that no retained one names. It is safe beside
 * later rounds, also those of another leader: a round names only what its predecessor names, and newer objects.
 *
 * @param confirmed the round that decided what is retained
 * @param onDamaged gets the number of the newest checkpoint, if its successors would inherit a lost object
 */
record CheckpointSweep(
        CheckpointPorts ports,
        Checkpoints checkpoints,
        long confirmed,
        List<CheckpointKey> retained,
        LongConsumer onDamaged) {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointSweep.class);
    private static final int DELETES_IN_FLIGHT = 4;

    /** A cluster counts as running for this many backup intervals after its last checkpoint. */
    private static final int RUNNING_INTERVALS = 5;

    CompletableFuture<?> run() {
        Set<CheckpointKey> kept = new HashSet<>(retained);
        CompletableFuture<?> chain = checkNewest()
                .thenCompose(done -> checkpoints.objects())
                .thenCompose(objects -> delete(
                        objects,
                        DELETES_IN_FLIGHT,
                        object -> CheckpointKey.parse(object)
                                .filter(key -> key.number() < confirmed && !kept.contains(key))
                                .isPresent()))
                .thenCompose(done -> namedByOldest())
                .thenCompose(named -> deleteUnnamed(named, ""));
        for (String generation : ports.image().get().remote().adopted()) {
            var adopted = new Checkpoints(
                    checkpoints.store(), new ObjectKeys(checkpoints.keys().clusterId(), generation));
            chain = chain.thenCompose(done -> deleteAdopted(adopted));
        }
        return chain;
    }

    private CompletableFuture<?> checkNewest() {
        if (retained.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        CheckpointKey newest = retained.get(retained.size() - 1);
        return namedBy(newest).thenCompose(named -> requireListed(named, "")).exceptionally(failure -> {
            if (StatusErrors.unwrap(failure) instanceof ObjectStoreException e
                    && e.kind() != ObjectStoreException.Kind.UNAVAILABLE) {
                LOG.warn(
                        "Checkpoint {} is damaged, so the next uploads all logs again: {}",
                        newest.number(),
                        e.getMessage());
                onDamaged.accept(newest.number());
            }
            return false;
        });
    }

    private CompletableFuture<Boolean> requireListed(Set<String> names, String after) {
        String folder = checkpoints.keys().backup();
        return checkpoints.store().list(folder, after).thenCompose(page -> {
            if (page.isEmpty()) {
                String uri = checkpoints.store().uri(folder + Collections.min(names));
                throw new ObjectStoreException(ObjectStoreException.Kind.NOT_FOUND, uri + " does not exist", null);
            }
            page.forEach(object -> names.remove(object.key().substring(folder.length())));
            return names.isEmpty()
                    ? CompletableFuture.completedFuture(true)
                    : requireListed(names, page.get(page.size() - 1).key());
        });
    }

    /** Oldest first, because each key invalidates earlier ones. Without a complete one here, they must have expired. */
    private CompletableFuture<?> deleteAdopted(Checkpoints adopted) {
        RemoteSettings settings = ports.remote().settings();
        long expiredMs = retained.stream().allMatch(CheckpointKey::isPartial)
                ? ports.clock().expiryMs() - settings.backupRetentionMs()
                : ports.clock().wallMs() - RUNNING_INTERVALS * settings.backupIntervalMs();
        return adopted.objects().thenCompose(objects -> {
            boolean due = objects.stream()
                    .flatMap(object -> CheckpointKey.parse(object.key()).stream())
                    .allMatch(key -> key.timeMs() < expiredMs);
            if (!due) {
                LOG.warn(
                        "Keeping adopted generation {} for now: it has a recent checkpoint. If its cluster still runs,"
                                + " stop this one",
                        adopted.keys().generation());
            }
            List<String> deleted =
                    due && !objects.isEmpty() ? List.of(adopted.keys().generation()) : List.of();
            return ports.requireUnused().apply(deleted).thenCompose(done -> delete(objects, 1, key -> due));
        });
    }

    private CompletableFuture<Set<String>> namedByOldest() {
        return retained.isEmpty() ? CompletableFuture.completedFuture(Set.of()) : namedBy(retained.get(0));
    }

    private CompletableFuture<Set<String>> namedBy(CheckpointKey key) {
        return checkpoints.read(key).thenCompose(new SavedLogs(checkpoints.store(), checkpoints.keys())::objectNames);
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
