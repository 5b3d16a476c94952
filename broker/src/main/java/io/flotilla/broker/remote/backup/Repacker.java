package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Reclaims the space of backup objects that are mostly unused. The caller runs one step at a time.
 *
 * <p>An object holds the byte ranges of many logs, and the sweep can delete it only once no checkpoint references any
 * of them. {@link #survey} chooses the objects of which less than half is referenced. {@link #copy} then moves this
 * broker's ranges out of them into new objects, up to {@link #PACKS_PER_ROUND} packs in each checkpoint round. It reads
 * the ranges from the bucket, because the local log may be offline, or may have been compacted since.
 */
final class Repacker {
    /** What one round copies, so that checkpoints go on meanwhile. */
    static final int PACKS_PER_ROUND = 8;

    /** Pages are gathered in larger objects once this many are small, because a survey reads all of them. */
    private static final int SMALL_PAGE_OBJECTS_MAX = 32;

    private static final int SMALL_PAGE_OBJECT_BYTES = 1 << 20;

    private final Packs packs;
    private final ObjectKeys keys;
    private final Executor io;
    private final Map<PartitionId, SavedLog> logs;
    private final Pages pages;
    private final SavedLogs source;

    /** The objects to leave. Empty once a round has left all. */
    private final Set<String> leaving = new HashSet<>();

    /** The pages that name one of them. */
    private final Set<ObjectRange> unopened = new LinkedHashSet<>();

    private boolean copied = true;

    Repacker(Pages pages, Executor io) {
        this.packs = pages.packs();
        this.keys = pages.keys();
        this.io = io;
        this.logs = pages.logs();
        this.pages = pages;
        this.source = new SavedLogs(packs.store(), keys);
    }

    boolean isLeaving(String name) {
        return leaving.contains(name);
    }

    /** Whether no log names an object that the last survey has chosen. */
    boolean isDone() {
        return copied;
    }

    /** Call once the indexes have left those objects too, or the logs were forgotten. */
    void clear() {
        leaving.clear();
        unopened.clear();
        copied = true;
    }

    /**
     * Chooses the objects of which the previous checkpoint uses less than half. Other brokers may use them too, so it
     * reads every index.
     *
     * @param purged the logs that must leave every object with an unused byte
     */
    CompletableFuture<?> survey(RoundParams round, Collection<SavedLog> purged, List<ObjectRange> indexes) {
        Map<String, Long> used = new HashMap<>();
        Set<String> strict = new HashSet<>();
        Set<String> chosen = smallPageObjects();
        indexes.forEach(index -> used.put(index.getName(), 0L));
        return source.forEachRange(logs.values(), (range, page) -> used.put(range.getName(), 0L), pages.onDamaged())
                .thenCompose(done ->
                        source.forEachRange(purged, (range, page) -> strict.add(range.getName()), pages.onDamaged()))
                .thenCompose(done -> source.forEachRange(
                        round.previous(),
                        (range, page) ->
                                used.computeIfPresent(range.getName(), (name, bytes) -> bytes + range.getSizeBytes()),
                        pages.onDamaged()))
                .thenCompose(done -> {
                    used.forEach((name, bytes) -> { // 0 if a later round has written it
                        if (bytes > 0 && bytes < Packs.objectBytes(name) / (strict.contains(name) ? 1 : 2)) {
                            chosen.add(name);
                        }
                    });
                    return pagesNaming(chosen);
                })
                .thenAccept(naming -> {
                    leaving.addAll(chosen);
                    unopened.addAll(naming);
                    copied = leaving.isEmpty();
                });
    }

    private Set<String> smallPageObjects() {
        Set<String> names = new HashSet<>();
        logs.values().forEach(log -> Pages.of(log).forEach(page -> names.add(page.getName())));
        names.removeIf(name -> Packs.objectBytes(name) >= Math.min(SMALL_PAGE_OBJECT_BYTES, packs.rangeBytes() / 2));
        return names.size() > SMALL_PAGE_OBJECTS_MAX ? names : new HashSet<>();
    }

    private CompletableFuture<Set<ObjectRange>> pagesNaming(Set<String> names) {
        Set<ObjectRange> naming = new LinkedHashSet<>();
        return source.forEachRange(
                        names.isEmpty() ? List.of() : logs.values(),
                        (range, page) -> {
                            if (page != null && names.contains(range.getName())) {
                                naming.add(page);
                            }
                        },
                        pages.onDamaged())
                .thenApply(done -> naming);
    }

    /** Copies this round's share of the ranges. */
    CompletableFuture<?> copy(long round) {
        CompletableFuture<?> chain = CompletableFuture.completedFuture(true);
        for (int i = 0; !copied && i < PACKS_PER_ROUND * packs.packBytes() / packs.rangeBytes(); i++) {
            chain = chain.thenComposeAsync(done -> step(round), io);
        }
        return chain;
    }

    /** Pages get objects of their own. */
    private CompletableFuture<?> step(long round) {
        if (copied) {
            return CompletableFuture.completedFuture(true);
        }
        List<ObjectRange> batches = new ArrayList<>();
        List<ObjectRange> unchangedPages = new ArrayList<>();
        List<ObjectRange> changingPages = new ArrayList<>();
        for (SavedLog log : logs.values()) {
            List<ObjectRange> own = Pages.of(log);
            own.stream().filter(unopened::contains).forEach(changingPages::add);
            SavedLogs.ranges(log).stream()
                    .filter(range -> leaving.contains(range.getName()))
                    .forEach(range -> (own.contains(range) ? unchangedPages : batches).add(range));
        }
        if (!batches.isEmpty()) {
            return copy(round, batches);
        } else if (!changingPages.isEmpty()) {
            List<ObjectRange> some = changingPages.subList(0, Math.min(changingPages.size(), Pages.OPENED_MAX));
            return pages.open(some).thenRun(() -> some.forEach(unopened::remove));
        } else if (!unchangedPages.isEmpty()) {
            return copy(round, unchangedPages);
        }
        copied = true;
        return CompletableFuture.completedFuture(true);
    }

    /** Copies as many as fit one range's size, which they take on the heap. */
    private CompletableFuture<?> copy(long round, List<ObjectRange> ranges) {
        List<ObjectRange> some = Packs.split(ranges, ObjectRange::getSizeBytes, packs.rangeBytes())
                .get(0);
        Map<ObjectRange, Packs.Part> parts = new LinkedHashMap<>();
        return source.readWhole(some, (range, bytes) -> parts.put(range, Packs.Part.of(bytes)), (range, damage) -> {
                    leaving.remove(range.getName());
                    pages.onDamaged().accept(range, damage);
                })
                .thenCompose(done -> packs.write(
                        keys,
                        round,
                        some.stream().filter(parts::containsKey).map(parts::get).toList()))
                .thenRun(() -> logs.replaceAll((id, log) -> moved(log, parts)));
    }

    private static SavedLog moved(SavedLog log, Map<ObjectRange, Packs.Part> parts) {
        if (SavedLogs.ranges(log).stream().noneMatch(parts::containsKey)) {
            return log;
        }
        SavedLog.Builder result = log.toBuilder();
        for (int i = 0; i < log.getBatchesCount(); i++) {
            SavedBatches batches = log.getBatches(i);
            Packs.Part part = parts.get(batches.getRange());
            if (part != null) {
                result.setBatches(i, batches.toBuilder().setRange(part.range()));
            }
        }
        Packs.Part producers = parts.get(log.getProducers());
        return (producers == null ? result : result.setProducers(producers.range())).build();
    }
}
