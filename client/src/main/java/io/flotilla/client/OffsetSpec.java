package io.flotilla.client;

import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.fetch.FetchTransport.OffsetQuestion;

/** The offset to look up in a partition. */
public sealed interface OffsetSpec {
    /** The log start offset. */
    static OffsetSpec earliest() {
        return new Bound(FetchTransport.OffsetSpec.EARLIEST);
    }

    /** The high watermark, which includes the records of open transactions. */
    static OffsetSpec latest() {
        return new Bound(FetchTransport.OffsetSpec.LATEST);
    }

    /** The record with the largest timestamp. */
    static OffsetSpec maxTimestamp() {
        return new Bound(FetchTransport.OffsetSpec.MAX_TIMESTAMP);
    }

    /** The first record at or after a timestamp, in milliseconds since the Unix epoch. */
    static OffsetSpec forTimestamp(long timestampMs) {
        return new AtTime(timestampMs);
    }

    /** A lookup that takes no timestamp. */
    record Bound(FetchTransport.OffsetSpec spec) implements OffsetSpec {}

    /** A lookup by timestamp. */
    record AtTime(long timestampMs) implements OffsetSpec {}

    /** Converts a spec to the client's internal query. */
    static OffsetQuestion question(OffsetSpec spec) {
        return spec instanceof AtTime time
                ? new OffsetQuestion(FetchTransport.OffsetSpec.TIMESTAMP, time.timestampMs())
                : new OffsetQuestion(((Bound) spec).spec(), 0);
    }
}
