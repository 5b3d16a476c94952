package io.flotilla.broker.coordinator.share.core;

import java.util.ArrayList;
import java.util.List;

/** Counts the records that a group's filter has left out of one scan, by page; see {@link RemovalCounts}. */
public final class SkippedRecords {
    final List<InPage> pages = new ArrayList<>();

    static final class InPage {
        long lastOffset;
        int count;
    }

    /** @param offset higher than all before */
    public void add(long offset) {
        InPage page = pages.isEmpty() ? null : pages.get(pages.size() - 1);
        if (page == null || page.lastOffset / SharePages.OFFSETS != offset / SharePages.OFFSETS) {
            page = new InPage();
            pages.add(page);
        }
        page.lastOffset = offset;
        page.count++;
    }

    public long count() {
        return pages.stream().mapToLong(page -> page.count).sum();
    }
}
