package io.flotilla.server.retention;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedSegment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sums up the entries of all brokers' trash, by topic and cause. */
public final class TrashContents {
    /**
     * The removals of one topic with one cause.
     *
     * @param first the oldest entry
     * @param offsets that can be restored
     * @param evictedOffsets that no broker had room for
     * @param bytes of all replicas
     */
    public record Removal(TrashEntry first, long offsets, long evictedOffsets, long bytes, List<Integer> brokers) {
        public String topic() {
            return first.getTopic().getName();
        }

        public String topicId() {
            return Ids.topic(first.getTopic().getId()).toString();
        }

        public String cause() {
            return nameOf(first.getCause());
        }
    }

    private TrashContents() {}

    /** Those that have or had records, by topic name and time. */
    public static List<Removal> removals(TrashAdmin.Listing listing) {
        return byTopicAndCause(listing).stream()
                .filter(TrashContents::hasRecords)
                .map(TrashContents::removal)
                .sorted(Comparator.comparing(Removal::topic).thenComparingLong(removal -> removal.first.getRemovedMs()))
                .toList();
    }

    private static Removal removal(List<TrashAdmin.Entry> group) {
        List<TrashEntry> entries = group.stream().map(TrashAdmin.Entry::entry).toList();
        long kept = offsets(group.stream().filter(found -> !found.entry().getEvicted()));
        return new Removal(
                entries.stream()
                        .min(Comparator.comparingLong(TrashEntry::getRemovedMs))
                        .orElseThrow(),
                kept,
                offsets(group.stream()) - kept,
                entries.stream()
                        .flatMap(entry -> entry.getLogsList().stream())
                        .flatMap(log -> log.getSegmentsList().stream())
                        .mapToLong(TrashedSegment::getSizeBytes)
                        .sum(),
                group.stream()
                        .map(TrashAdmin.Entry::brokerId)
                        .distinct()
                        .sorted()
                        .toList());
    }

    private static Collection<List<TrashAdmin.Entry>> byTopicAndCause(TrashAdmin.Listing listing) {
        return listing.entries().stream()
                .collect(Collectors.groupingBy(found ->
                        List.of(found.entry().getTopic().getId(), found.entry().getCause())))
                .values();
    }

    /** Counts each once, however many replicas have it. */
    private static long offsets(Stream<TrashAdmin.Entry> entries) {
        Map<Integer, RangeSet<Long>> byPartition = new HashMap<>();
        entries.flatMap(found -> found.entry().getLogsList().stream())
                .forEach(log -> byPartition
                        .computeIfAbsent(log.getPartition(), first -> TreeRangeSet.create())
                        .add(Range.closedOpen(
                                Math.min(TrashEntries.firstUnmoved(log), log.getEndOffset()), log.getEndOffset())));
        return byPartition.values().stream()
                .flatMap(ranges -> ranges.asRanges().stream())
                .mapToLong(range -> range.upperEndpoint() - range.lowerEndpoint())
                .sum();
    }

    /** A line for each topic and cause with offsets that only the dropped entries have. */
    public static List<String> losses(TrashAdmin.Listing listing, Predicate<TrashAdmin.Entry> dropped) {
        List<String> lines = new ArrayList<>();
        for (List<TrashAdmin.Entry> removal : byTopicAndCause(listing)) {
            List<TrashAdmin.Entry> kept = removal.stream()
                    .filter(found -> !found.entry().getEvicted())
                    .toList();
            long lost = offsets(kept.stream()) - offsets(kept.stream().filter(dropped.negate()));
            if (lost > 0) {
                TrashEntry entry = kept.get(0).entry();
                lines.add(entry.getTopic().getName() + ": up to " + lost + " records in the trash ("
                        + nameOf(entry.getCause()) + ")");
            }
        }
        return lines.stream().sorted().toList();
    }

    /** As the command prints it, such as {@code topic-deletion}. */
    public static String nameOf(TrashCause cause) {
        return cause.name().replace("TRASH_CAUSE_", "").replace('_', '-').toLowerCase(Locale.ROOT);
    }

    /** Whether any of the entries has, or had, an offset that no restore has moved to a topic. */
    public static boolean hasRecords(List<TrashAdmin.Entry> entries) {
        return entries.stream()
                .flatMap(found -> found.entry().getLogsList().stream())
                .anyMatch(log -> log.hasMoved()
                        ? log.getSegmentsCount() > 0
                        : log.getLogEndOffset() > log.getStartOffset()
                                || (log.getStartOffset() > 0
                                        && entries.get(0).entry().getTopic().getTiered()));
    }
}
