package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.model.disk.DiskException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rewrites the corrupt or missing index files of a log's rolled segments. Blocks: not on a loop. */
public final class IndexRepair {
    private static final Logger LOG = LoggerFactory.getLogger(IndexRepair.class);

    private IndexRepair() {}

    /** Rewrites the files that recovery or a reader found unusable. No I/O if there are none. */
    public static void repairKnown(PartitionLog log) {
        repair(log, 0, Long.MAX_VALUE, LogSegment::isIndexFileInvalid);
    }

    /** Checks, and if necessary rewrites, the files of the segments that end in {@code (from, to]}. */
    public static void check(PartitionLog log, long from, long to) {
        repair(log, from, to, segment -> true);
    }

    private static void repair(PartitionLog log, long from, long to, Predicate<LogSegment> wanted) {
        var view = log.view();
        var rolled = view.segmentsBelow(Math.min(to, log.indexFilesEnd()));
        for (int i = view.segmentsBelow(from).size(); i < rolled.size(); i++) {
            var segment = rolled.get(i);
            if (wanted.test(segment) && log.corruption() == null && segment.retain()) {
                try {
                    segment.onIndexRepairEnded(segment.checkIndexFile() == null && rewrite(log, view, segment));
                } finally {
                    segment.release();
                }
            }
        }
    }

    /** Uses validated batches, not the index in memory, which may have been built from corrupt headers. */
    private static boolean rewrite(PartitionLog log, LogView view, LogSegment segment) {
        var storage = log.compaction().storage();
        var rebuilt = LogSegment.existing(
                storage.disk(),
                storage.folder(),
                segment.baseOffset(),
                storage.config().indexIntervalBytes());
        try {
            new SegmentScan(segment.file(), 0, segment.baseOffset(), 0).run(rebuilt::indexBatch);
        } catch (DiskException e) {
            LOG.warn("Cannot rebuild index {}/{}: {}", storage.disk().name(), segment.indexPath(), e.getMessage());
        }
        if (rebuilt.sizeBytes() != segment.sizeBytes()) {
            view.reportCorruption(new LogCorruption(
                    rebuilt.nextOffset(), segment.path() + " is corrupt at byte " + rebuilt.sizeBytes()));
            return false;
        }
        boolean written = log.compaction().replaceIndex(view, segment, rebuilt.summary());
        if (written) {
            LOG.info("Rebuilt index {}/{}", storage.disk().name(), segment.indexPath());
        }
        return written;
    }
}
