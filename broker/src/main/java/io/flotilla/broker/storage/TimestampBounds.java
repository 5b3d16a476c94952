package io.flotilla.broker.storage;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.LogSettings;
import org.jspecify.annotations.Nullable;

/**
 * How far a producer's timestamps may lie before and after the leader's clock, both inclusive (KIP-937). Long.MAX_VALUE
 * means no limit.
 *
 * @param differenceMaxMs applies to each side that has no limit of its own, as in Kafka 3
 */
public record TimestampBounds(long beforeMaxMs, long afterMaxMs, long differenceMaxMs) {
    public static final TimestampBounds UNLIMITED = new TimestampBounds(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    /** These bounds with the topic's overrides. */
    public TimestampBounds with(LogSettings topic) {
        return new TimestampBounds(
                topic.timestampBeforeMaxMs().orElse(beforeMaxMs),
                topic.timestampAfterMaxMs().orElse(afterMaxMs),
                topic.timestampDifferenceMaxMs().orElse(differenceMaxMs));
    }

    /** INVALID_TIMESTAMP if the smallest or the largest timestamp of a request is out of bounds, else null. */
    public @Nullable FlotillaError check(long minMs, long maxMs, long nowMs) {
        if (limitMs(beforeMaxMs) != Long.MAX_VALUE && minMs < nowMs - limitMs(beforeMaxMs)) {
            return error(minMs, "before", beforeMaxMs, nowMs);
        }
        return maxMs > nowMs && maxMs - nowMs > limitMs(afterMaxMs) ? error(maxMs, "after", afterMaxMs, nowMs) : null;
    }

    private long limitMs(long sideMaxMs) {
        return sideMaxMs == Long.MAX_VALUE ? differenceMaxMs : sideMaxMs;
    }

    private FlotillaError error(long timestampMs, String side, long sideMaxMs, long nowMs) {
        long limitMs = limitMs(sideMaxMs);
        String key = "message.timestamp." + (limitMs == sideMaxMs ? side : "difference") + ".max.ms";
        return FlotillaError.notApplied(
                ErrorCode.INVALID_TIMESTAMP,
                "timestamp " + timestampMs + " is more than " + limitMs + " ms " + side + " the broker's time " + nowMs
                        + "; send milliseconds since the Unix epoch, or raise " + key);
    }
}
