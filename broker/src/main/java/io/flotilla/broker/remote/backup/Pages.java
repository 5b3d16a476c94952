package io.flotilla.broker.remote.backup;

import com.google.common.collect.Lists;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.SavedPage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Moves the older ranges of long logs into pages, each of which takes the place of its ranges in the log. Neither the
 * heap nor a round's indexes then grow with the ranges. The caller runs one step at a time.
 *
 * @param logs the broker's saved logs, which it changes
 */
record Pages(Packs packs, ObjectKeys keys, Map<PartitionId, SavedLog> logs, SavedLogs.DamageListener onDamaged) {
    /** This many ranges start a page, or are added to the last one. */
    static final int RANGES_MIN = 32;

    static final int RANGES_MAX = 1_024;

    /** Bounds the heap: a step reads at most this many pages. */
    static final int OPENED_MAX = 64;

    /** The pages of a log. */
    static List<ObjectRange> of(SavedLog log) {
        return log.getBatchesList().stream()
                .filter(SavedBatches::hasPage)
                .map(SavedBatches::getRange)
                .toList();
    }

    /** The objects of a page's other entries may have been deleted. */
    static List<SavedBatches> live(SavedLog log, List<SavedBatches> entries) {
        return entries.stream()
                .filter(entry -> entry.getNextOffset() > log.getStartOffset())
                .toList();
    }

    /** The log with the entries of these pages in their place. */
    static SavedLog inline(SavedLog log, Map<ObjectRange, List<SavedBatches>> pages) {
        if (of(log).stream().noneMatch(pages::containsKey)) {
            return log;
        }
        SavedLog.Builder result = log.toBuilder().clearBatches();
        for (SavedBatches entry : log.getBatchesList()) {
            result.addAllBatches(live(log, pages.getOrDefault(entry.getRange(), List.of(entry))));
        }
        return result.build();
    }

    /** Puts the entries of those pages that can be read back into their logs. */
    CompletableFuture<?> open(List<ObjectRange> pages) {
        return pages.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : new SavedLogs(packs.store(), keys)
                        .readPages(pages, onDamaged)
                        .thenAccept(entries -> logs.replaceAll((id, log) -> inline(log, entries)));
    }

    /**
     * Writes the pages that are due. The first range of a log is in no page, so that retention can drop it.
     *
     * @param leaving the objects whose ranges are about to move, and which no page must therefore name
     */
    CompletableFuture<?> write(RoundParams round, Predicate<String> leaving) {
        if (!round.incremental()) {
            return CompletableFuture.completedFuture(true);
        }
        List<ObjectRange> changing = logs.values().stream()
                .filter(log -> isSettled(log, leaving))
                .flatMap(log -> changing(log).stream())
                .limit(OPENED_MAX)
                .toList();
        return open(changing).thenCompose(done -> {
            Map<PartitionId, Map<List<SavedBatches>, Packs.Part>> due = new LinkedHashMap<>();
            logs.forEach((id, log) -> {
                if (isSettled(log, leaving) && changing(log).isEmpty()) {
                    for (List<SavedBatches> run : runs(log)) {
                        for (List<SavedBatches> entries : Lists.partition(run, RANGES_MAX)) {
                            due.computeIfAbsent(id, first -> new LinkedHashMap<>())
                                    .put(entries, encode(entries));
                        }
                    }
                }
            });
            List<Packs.Part> parts = due.values().stream()
                    .flatMap(pages -> pages.values().stream())
                    .toList();
            return packs.write(keys, round.number(), parts)
                    .thenRun(() ->
                            due.forEach((id, pages) -> logs.computeIfPresent(id, (same, log) -> replace(log, pages))));
        });
    }

    private static boolean isSettled(SavedLog log, Predicate<String> leaving) {
        return log.getBatchesList().stream()
                .noneMatch(entry -> leaving.test(entry.getRange().getName()));
    }

    /** The page that retention has reached, and those with room for the ranges after them. */
    private List<ObjectRange> changing(SavedLog log) {
        List<ObjectRange> pages = new ArrayList<>();
        List<SavedBatches> entries = log.getBatchesList();
        List<Long> runStarts =
                runs(log).stream().map(run -> run.get(0).getBaseOffset()).toList();
        for (int i = 0; i < entries.size(); i++) {
            SavedBatches entry = entries.get(i);
            if (entry.hasPage()
                    && (i == 0
                            || (entry.getPage().getRanges() < RANGES_MAX / 2
                                    && runStarts.contains(entry.getNextOffset())))) {
                pages.add(entry.getRange());
            }
        }
        return pages;
    }

    /** The consecutive ranges that are due for a page. The small ones at the end will still be merged. */
    private List<List<SavedBatches>> runs(SavedLog log) {
        List<SavedBatches> entries = log.getBatchesList();
        int end = entries.size();
        while (end > 0 && LogPlan.mayMerge(log, entries.get(end - 1), packs.rangeBytes())) {
            end--;
        }
        List<List<SavedBatches>> runs = new ArrayList<>();
        int from = 1;
        for (int i = 1; i <= end; i++) {
            if (i == end || entries.get(i).hasPage()) {
                if (i - from >= RANGES_MIN) {
                    runs.add(entries.subList(from, i));
                }
                from = i + 1;
            }
        }
        return runs;
    }

    private static Packs.Part encode(List<SavedBatches> entries) {
        return Packs.Part.of(Indexes.encode(
                List.of(SavedLog.newBuilder().addAllBatches(entries).build()), true));
    }

    private static SavedLog replace(SavedLog log, Map<List<SavedBatches>, Packs.Part> pages) {
        List<SavedBatches> result = new ArrayList<>(log.getBatchesList());
        pages.forEach((entries, part) -> {
            int at = result.indexOf(entries.get(0));
            result.subList(at, at + entries.size()).clear();
            result.add(
                    at,
                    SavedBatches.newBuilder()
                            .setBaseOffset(entries.get(0).getBaseOffset())
                            .setNextOffset(entries.get(entries.size() - 1).getNextOffset())
                            .setRange(part.range())
                            .setPage(SavedPage.newBuilder()
                                    .setRanges(entries.size())
                                    .setBatchBytes(SavedLogs.sizeBytes(entries)))
                            .build());
        });
        return log.toBuilder().clearBatches().addAllBatches(result).build();
    }
}
