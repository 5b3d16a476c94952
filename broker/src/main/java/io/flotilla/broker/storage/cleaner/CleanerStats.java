package io.flotilla.broker.storage.cleaner;

/**
 * The result of cleaning one log. Byte and record counts cover the rewritten segments.
 *
 * @param from first dirty offset before cleaning
 * @param upTo first dirty offset after cleaning
 * @param keyless records removed because they have no key
 * @param unreadable batches retained because their records cannot be parsed
 * @param keys entries in the offset map
 * @param keyBytes memory used by the offset map
 */
public record CleanerStats(
        Outcome end,
        long from,
        long upTo,
        long bytesBefore,
        long bytesAfter,
        long recordsBefore,
        long recordsAfter,
        long keyless,
        long unreadable,
        int keys,
        long keyBytes) {
    /** Why the cleaning ended. */
    public enum Outcome {
        /** The whole cleanable range was cleaned. */
        WHOLE,
        /** The offset map filled up; the next cleaning continues. */
        PART,
        /** The offset map is too small for the keys of a single batch. */
        KEYS_DO_NOT_FIT,
        /** Rewritten batches grew so much that the cleaned segment would exceed the maximum file size. */
        SEGMENT_TOO_LARGE,
        /** The log was truncated or deleted. */
        LOG_CHANGED,
        /** A segment is corrupt. */
        CORRUPT,
        /** There is no disk space for the cleaned segment. */
        NO_SPACE,
        /** The node is shutting down. */
        STOPPED
    }

    static CleanerStats aborted(Outcome end) {
        return new CleanerStats(end, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
    }

    /** Whether the first dirty offset advanced. */
    public boolean isProgress() {
        return end == Outcome.WHOLE || end == Outcome.PART;
    }
}
