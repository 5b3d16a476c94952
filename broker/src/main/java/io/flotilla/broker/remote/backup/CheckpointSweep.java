package io.flotilla.broker.remote.backup;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.wire.StatusErrors;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the checkpoints that are neither retained nor pinned, and the backup objects that no retained or pinned one
 * names. It is safe beside later rounds, also those of another leader: a round names only what its predecessor names,
 * and newer objects.
 *
 * @param confirmed the round that decided what is retained
 */
record CheckpointSweep(
        CheckpointPorts ports,
        Checkpoints checkpoints,
        long confirmed,
        List<CheckpointKey> retained,
        List<Long> pinned) {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointSweep.class);
    private static final int DELETES_IN_FLIGHT = 4;

    /** A cluster counts as running for this many backup intervals after its last checkpoint. */
    private static final int RUNNING_INTERVALS = 5;

    CompletableFuture<?> run() {
        CompletableFuture<?> chain = checkpoints.objects().thenCompose(objects -> {
            Set<CheckpointKey> kept = new HashSet<>(retained);
            List<CheckpointKey> expired = keys(objects)
                    .filter(key -> key.number() < confirmed && !kept.contains(key))
                    .toList();
            List<CheckpointKey> roots = Stream.concat(
                            retained.stream().limit(1), expired.stream().filter(this::isPinned))
                    .toList();
            return delete(
                            checkpoints.keys(),
                            expired.stream()
                                    .filter(key -> !isPinned(key))
                                    .map(key -> key.in(checkpoints.keys()))
                                    .toList(),
                            DELETES_IN_FLIGHT)
                    .thenCompose(done -> namedBy(roots))
                    .thenCompose(named -> deleteUnnamed(named, ""));
        });
        for (String generation : ports.image().get().remote().adopted()) {
            var adopted = new Checkpoints(
                    checkpoints.store(), new ObjectKeys(checkpoints.keys().clusterId(), generation));
            chain = chain.thenCompose(done -> deleteAdopted(adopted));
        }
        return chain;
    }

    private boolean isPinned(CheckpointKey key) {
        return pinned.contains(key.number());
    }

    private boolean mayBeRestored(CheckpointKey key) {
        return key.number() >= confirmed || isPinned(key) || retained.contains(key);
    }

    private static Stream<CheckpointKey> keys(List<ObjectStore.Entry> objects) {
        return objects.stream().flatMap(object -> CheckpointKey.parse(object.key()).stream());
    }

    /** Oldest first, because each key invalidates earlier ones. Without a complete one here, they must have expired. */
    private CompletableFuture<?> deleteAdopted(Checkpoints adopted) {
        return adopted.objects()
                .thenCombine(
                        new Pins(adopted.store(), adopted.keys()).list(),
                        (objects, pins) -> unlessNeeded(adopted.keys().generation(), objects, pins))
                .thenCompose(keys -> ports.requireUnused()
                        .apply(
                                keys.isEmpty()
                                        ? List.of()
                                        : List.of(adopted.keys().generation()))
                        .thenCompose(done -> deleteUnlessPinned(adopted, keys)));
    }

    /** No expiry is published before these deletions, so a checkpoint can still be pinned between them. */
    private CompletableFuture<?> deleteUnlessPinned(Checkpoints adopted, List<String> keys) {
        var pins = new Pins(adopted.store(), adopted.keys());
        CompletableFuture<Boolean> chain = CompletableFuture.completedFuture(true);
        for (String key : keys) {
            chain = chain.thenCompose(proceed -> proceed
                    ? pins.list()
                            .thenCompose(listed -> listed.stream().anyMatch(this::outlivesAdoption)
                                    ? CompletableFuture.completedFuture(false)
                                    : delete(adopted.keys(), List.of(key), 1).thenApply(done -> true))
                    : CompletableFuture.completedFuture(false));
        }
        return chain;
    }

    /** The keys of all these checkpoints, or of none. */
    private List<String> unlessNeeded(String generation, List<ObjectStore.Entry> objects, List<Pins.Pin> pins) {
        long recentMs = retained.stream().allMatch(CheckpointKey::isPartial)
                ? CheckpointHistory.retentionMs(ports)
                : RUNNING_INTERVALS * ports.remote().settings().backupIntervalMs();
        long expiredMs = ports.clock().expiryMs() - recentMs;
        Optional<Pins.Pin> pin = pins.stream().filter(this::outlivesAdoption).findFirst();
        if (pin.isPresent() && !objects.isEmpty()) {
            LOG.warn(
                    "Keeping the adopted generations: checkpoint {}/{} has the pin {}; see flotilla backup unpin",
                    generation,
                    pin.get().checkpoint(),
                    pin.get().owner());
            return List.of();
        } else if (!keys(objects).allMatch(key -> key.timeMs() < expiredMs)) {
            LOG.warn(
                    "Keeping adopted generation {} for now: it has a recent checkpoint. If its cluster still runs,"
                            + " stop this one",
                    generation);
            return List.of();
        }
        return objects.stream().map(ObjectStore.Entry::key).toList();
    }

    private boolean outlivesAdoption(Pins.Pin pin) {
        return pin.outlivesAdoptionBy(ports.image().get());
    }

    /** Whether one of these checkpoints may name the object. A damaged one may name any up to its round. */
    private CompletableFuture<Predicate<String>> namedBy(List<CheckpointKey> keys) {
        var logs = new SavedLogs(checkpoints.store(), checkpoints.keys());
        Set<String> named = new HashSet<>();
        var keptBelow = new AtomicLong();
        CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
        for (CheckpointKey key : keys) {
            chain = chain.thenCompose(done -> checkpoints
                    .read(key)
                    .thenCompose(logs::objectNames)
                    .thenAccept(named::addAll)
                    .exceptionally(failure -> {
                        if (!ObjectStoreException.isLost(failure)) {
                            throw new CompletionException(StatusErrors.unwrap(failure));
                        }
                        LOG.warn(
                                "Keeping all objects up to checkpoint {}, which is {} but damaged: {}",
                                key.number(),
                                isPinned(key) ? "pinned" : "retained",
                                StatusErrors.unwrap(failure).getMessage());
                        keptBelow.accumulateAndGet(key.number() + 1, Math::max);
                        return null;
                    }));
        }
        return chain.thenApply(done -> {
            String firstSwept = prefixOf(keptBelow.get());
            return name -> named.contains(name) || name.compareTo(firstSwept) < 0;
        });
    }

    private static String prefixOf(long round) {
        return String.format(Locale.ROOT, "%020d", round);
    }

    /** Names start with their round, so the listing stops after the oldest retained checkpoint's. */
    private CompletableFuture<?> deleteUnnamed(Predicate<String> named, String after) {
        String folder = checkpoints.keys().backup();
        long lastRound = retained.isEmpty() ? confirmed : retained.get(0).number();
        String end = folder + prefixOf(lastRound + 1);
        if (after.compareTo(end) >= 0) {
            return CompletableFuture.completedFuture(true);
        }
        return checkpoints
                .store()
                .list(folder, after)
                .thenCompose(page -> delete(
                                checkpoints.keys(),
                                page.stream()
                                        .map(ObjectStore.Entry::key)
                                        .filter(key -> key.compareTo(end) < 0)
                                        .filter(key -> !named.test(key.substring(folder.length())))
                                        .toList(),
                                DELETES_IN_FLIGHT)
                        .thenCompose(done -> deleteUnnamed(
                                named,
                                page.isEmpty() ? end : page.get(page.size() - 1).key())));
    }

    private CompletableFuture<?> delete(ObjectKeys generation, List<String> keys, int inFlight) {
        boolean own = generation.equals(checkpoints.keys());
        for (String key : keys) {
            Invariant.check(
                    key.startsWith(generation.checkpoints()) || (own && key.startsWith(generation.backup())),
                    "the sweep of generation %s would delete %s",
                    generation.generation(),
                    key);
            Invariant.check(
                    !own || CheckpointKey.parse(key).stream().noneMatch(this::mayBeRestored),
                    "the sweep would delete checkpoint %s, which can be restored",
                    key);
        }
        CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
        for (List<String> some : Lists.partition(keys, inFlight)) {
            chain = chain.thenCompose(done -> CompletableFuture.allOf(
                    some.stream().map(checkpoints.store()::delete).toArray(CompletableFuture[]::new)));
        }
        return chain;
    }
}
