package io.flotilla.cli.common;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.server.backup.topic.TrashRestorer;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says which removed records can no longer be restored once some entries leave the trash. */
public final class TrashLoss {
    private TrashLoss() {}

    /** Groups the entries by topic and cause. */
    public static Collection<List<TrashAdmin.Entry>> removals(TrashAdmin.Listing listing) {
        return listing.entries().stream()
                .collect(Collectors.groupingBy(found ->
                        List.of(found.entry().getTopic().getId(), found.entry().getCause())))
                .values();
    }

    /** Counts each once, however many replicas have it. */
    public static long offsets(Stream<TrashAdmin.Entry> entries) {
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
    static List<String> lines(TrashAdmin.Listing listing, Predicate<TrashAdmin.Entry> dropped) {
        List<String> lines = new ArrayList<>();
        for (List<TrashAdmin.Entry> removal : removals(listing)) {
            List<TrashAdmin.Entry> kept = removal.stream()
                    .filter(found -> !found.entry().getEvicted())
                    .toList();
            long lost = offsets(kept.stream()) - offsets(kept.stream().filter(dropped.negate()));
            if (lost > 0) {
                TrashEntry entry = kept.get(0).entry();
                lines.add(entry.getTopic().getName() + ": up to " + lost + " records in the trash ("
                        + TrashRestorer.nameOf(entry.getCause()) + ")");
            }
        }
        return lines.stream().sorted().toList();
    }

    /** Warns of the records that leave the cluster with these brokers. It never fails their removal. */
    public static void warnOfRemoval(Admin admin, List<Integer> brokers, PrintWriter err) {
        if (brokers.isEmpty()) {
            return;
        }
        List<String> warnings = new ArrayList<>();
        try {
            TrashAdmin.Listing listing = admin.trash().list("");
            List<String> lost = lines(listing, found -> brokers.contains(found.brokerId()));
            if (!lost.isEmpty()) {
                warnings.add("warning: only the trash of brokers " + brokers + " is known to have these records:");
                lost.forEach(line -> warnings.add("  " + line));
            }
            listing.failures().forEach((broker, reason) -> {
                if (brokers.contains(broker)) {
                    warnings.add(unlisted(List.of(broker), reason));
                }
            });
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.UNSUPPORTED_VERSION) { // such a cluster has no trash
                warnings.add(unlisted(brokers, e.error().message()));
            }
        }
        if (!warnings.isEmpty()) {
            warnings.forEach(err::println);
            err.println("A broker that is removed takes its trash with it. To keep such records, run"
                    + " 'flotilla trash --restore TOPIC' while it runs; if it has left, start it again with its data.");
            err.flush();
        }
    }

    private static String unlisted(List<Integer> brokers, String reason) {
        return "warning: the trash of brokers " + brokers + " may have the only copy of removed records, and cannot be"
                + " listed: " + reason;
    }
}
