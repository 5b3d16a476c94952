package io.flotilla.mirror.translate;

import com.google.common.hash.HashCode;
import org.jspecify.annotations.Nullable;

/** The committed records of a partition, newest first. */
interface ReverseLog {
    /**
     * @param digest covers the key, value, headers and timestamp
     * @param superseded the topic is compacted, and a later record has the same key
     * @param tombstone the topic is compacted, and the value is null
     */
    record Entry(long offset, long timestamp, HashCode digest, boolean superseded, boolean tombstone) {
        /** Whether the other cluster's log cleaner may have removed it. */
        boolean removable() {
            return superseded || tombstone;
        }
    }

    /** The log start offset, the last stable offset and the high watermark. */
    record Bounds(long start, long stable, long end) {}

    Bounds bounds();

    /** Returns null at the log start. */
    @Nullable
    Entry previous();
}
