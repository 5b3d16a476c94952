package io.flotilla.broker.coordinator.share.core;

import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts the records that left a share partition without an ACCEPT, by page, until that page is written. A count thus
 * commits with its records, and a failover between the writes of a large change neither repeats nor omits it.
 */
final class RemovalCounts {
    enum Kind {
        DEAD_LETTERED,
        DROPPED,
        LOST,
        PURGED,
        SKIPPED,
        /** It stays until it is dead-lettered, and then counts as that too. */
        UNREADABLE
    }

    private final NavigableMap<Long, ShareProgress.Builder> byPage = new TreeMap<>();

    void add(Kind kind, long offset, long count) {
        if (count == 0) {
            return;
        }
        ShareProgress.Builder page =
                byPage.computeIfAbsent(offset / SharePages.OFFSETS, number -> ShareProgress.newBuilder());
        switch (kind) {
            case DEAD_LETTERED -> page.setDeadLettered(page.getDeadLettered() + count);
            case DROPPED -> page.setDropped(page.getDropped() + count);
            case LOST -> page.setLost(page.getLost() + count);
            case PURGED -> page.setPurged(page.getPurged() + count);
            case SKIPPED -> page.setSkipped(page.getSkipped() + count);
            case UNREADABLE -> page.setUnreadable(page.getUnreadable() + count);
        }
    }

    /**
     * Counts every offset of a range that the next offset skips. A write can end only before its first or last page.
     */
    void addRange(Kind kind, long from, long to) {
        long lastPageStart = Math.max(from, to - to % SharePages.OFFSETS);
        add(kind, from, lastPageStart - from);
        add(kind, lastPageStart, to - lastPageStart);
    }

    /** Moves the counts of the pages below this number to the progress. */
    void drainTo(ShareProgress.Builder progress, long endPage) {
        Map<Long, ShareProgress.Builder> written = byPage.headMap(endPage);
        for (ShareProgress.Builder page : written.values()) {
            progress.setDeadLettered(progress.getDeadLettered() + page.getDeadLettered())
                    .setDropped(progress.getDropped() + page.getDropped())
                    .setLost(progress.getLost() + page.getLost())
                    .setPurged(progress.getPurged() + page.getPurged())
                    .setSkipped(progress.getSkipped() + page.getSkipped())
                    .setUnreadable(progress.getUnreadable() + page.getUnreadable());
        }
        written.clear();
    }
}
