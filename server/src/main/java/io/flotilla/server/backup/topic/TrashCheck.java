package io.flotilla.server.backup.topic;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.flotilla.broker.storage.trash.TrashEntries;
import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Warns if the trash has records that were written after a restored topic's checkpoint. Blocks. */
record TrashCheck(Admin admin, Consumer<String> notes) {
    /** The restore is complete, so a failure to check is only a warning too. */
    void run(TopicImage original, List<SavedPartition> restored) {
        String unknown = "Warning: cannot tell whether the trash has later records of topic " + original.name();
        try {
            if (admin.describeFeatures().level() < FeatureRange.TRASH) {
                return;
            }
            TrashAdmin.Listing listing = admin.trash().list(original.name());
            long later = laterOffsets(listing, original, restored);
            if (later > 0) {
                notes.accept("Warning: the trash has up to " + later + " later offsets of topic " + original.name()
                        + " than the checkpoint. To get them before they expire, run flotilla trash --restore "
                        + original.name() + " --topic-id " + original.id() + " --as NEW_NAME.");
            }
            listing.failures().forEach((id, reason) -> notes.accept(unknown + " on broker " + id + ": " + reason));
        } catch (FlotillaException e) {
            notes.accept(unknown + ": " + e.error().message());
        }
    }

    /** Counts to the log's end, because a replica's high watermark lags. */
    private static long laterOffsets(TrashAdmin.Listing listing, TopicImage original, List<SavedPartition> restored) {
        Map<Integer, RangeSet<Long>> later = new HashMap<>();
        for (TrashAdmin.Entry found : listing.entries()) {
            TrashEntry entry = found.entry();
            if (entry.getEvicted() || !entry.getTopic().getId().equals(Ids.bytes(original.id()))) {
                continue;
            }
            for (TrashedLog log : entry.getLogsList()) {
                int partition = log.getPartition();
                long saved =
                        partition < restored.size() ? restored.get(partition).end() : 0;
                long from = Math.max(saved, TrashEntries.firstUnmoved(log));
                later.computeIfAbsent(partition, first -> TreeRangeSet.create())
                        .add(Range.closedOpen(from, Math.max(from, log.getLogEndOffset())));
            }
        }
        return later.values().stream()
                .flatMap(ranges -> ranges.asRanges().stream())
                .mapToLong(range -> range.upperEndpoint() - range.lowerEndpoint())
                .sum();
    }
}
