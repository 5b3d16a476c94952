package io.flotilla.broker.replication.verification;

import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** Reads a share coordinator's report of the offsets that a group has finished, for digests and for retention. */
public final class FinishedOffsetMessages {
    /** The most pages with unfinished records in one response. */
    public static final int PAGES_MAX = 16_384;

    private FinishedOffsetMessages() {}

    public static FinishedOffsets decode(FinishedShareOffsets response) {
        Map<Long, BitSet> pages = new HashMap<>();
        response.getPagesList()
                .forEach(page -> pages.put(
                        page.getBaseOffset(), BitSet.valueOf(page.getBits().toByteArray())));
        return new FinishedOffsets(response.getEndOffset(), pages);
    }
}
