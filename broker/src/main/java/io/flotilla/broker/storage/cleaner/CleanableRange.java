package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.segment.SegmentExtent;
import java.util.List;

/**
 * The dirty range of a log and its cleaning priority. As in Kafka it covers whole segments, excluding the active one
 * and those within {@code min.compaction.lag.ms}.
 *
 * @param from first dirty offset
 * @param end first uncleanable offset
 * @param dirtyRatio dirty bytes as a share of all bytes below the end; 0 to 1
 * @param overdue whether {@code max.compaction.lag.ms} is exceeded
 */
record CleanableRange(long from, long end, double dirtyRatio, boolean overdue) {
    /** @param limit first offset that is uncommitted or not durable */
    static CleanableRange of(
            List<SegmentExtent> segments, long cleanedTo, long limit, CompactionRules rules, long nowMs) {
        long end = segments.get(0).baseOffset();
        for (var segment : segments.subList(0, segments.size() - 1)) {
            if (segment.nextOffset() > limit || nowMs - segment.newestMs() < rules.lagMsMin()) {
                break;
            }
            end = segment.nextOffset();
        }
        long clean = 0;
        long dirty = 0;
        for (var segment : segments) {
            if (segment.nextOffset() <= Math.min(cleanedTo, end)) {
                clean += segment.sizeBytes();
            } else if (segment.nextOffset() <= end) {
                dirty += segment.sizeBytes();
            }
        }
        long from = Math.max(cleanedTo, segments.get(0).baseOffset());
        return new CleanableRange(from, end, dirty == 0 ? 0 : (double) dirty / (clean + dirty), false);
    }

    /** Sets {@code overdue} from the timestamp of the oldest dirty record. */
    CleanableRange withOldest(long oldestMs, CompactionRules rules, long nowMs) {
        return new CleanableRange(from, end, dirtyRatio, oldestMs >= 0 && nowMs - oldestMs > rules.lagMsMax());
    }

    boolean isEmpty() {
        return dirtyRatio == 0;
    }

    boolean isDue(CompactionRules rules) {
        return !isEmpty() && (overdue || dirtyRatio > rules.dirtyRatioMin());
    }

    boolean isMoreUrgentThan(CleanableRange other) {
        return overdue == other.overdue ? dirtyRatio > other.dirtyRatio : overdue;
    }
}
