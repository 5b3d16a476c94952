package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.TimestampBounds;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import org.jspecify.annotations.Nullable;

/** What a topic requires of each record at leader time {@code nowMs}. Immutable. */
public record RecordRules(boolean keyRequired, TimestampBounds timestamps, long nowMs) {
    private static final long NO_TIMESTAMP = -1;

    private static final FlotillaError MISSING_KEY = FlotillaError.notApplied(
            ErrorCode.INVALID_RECORD, "the record has no key, but the topic is compacted (cleanup.policy=compact)");

    /** INVALID_RECORD or INVALID_TIMESTAMP if the record breaks a rule, else null. */
    public @Nullable FlotillaError check(boolean hasKey, long timestampMs) {
        if (keyRequired && !hasKey) {
            return MISSING_KEY;
        }
        return timestampMs == NO_TIMESTAMP ? null : timestamps.check(timestampMs, timestampMs, nowMs);
    }
}
