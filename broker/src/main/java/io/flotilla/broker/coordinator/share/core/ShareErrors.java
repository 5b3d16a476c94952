package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.share.FailureReasons;
import java.util.Optional;

/** The errors of share groups. All have the outcome NOT_APPLIED. */
public final class ShareErrors {

    /** The longest reason of an acknowledgement, in UTF-8. */
    public static final int REASON_BYTES_MAX = FailureReasons.BYTES_MAX;

    static final FlotillaError RENEW_DISABLED = FlotillaError.notApplied(
            ErrorCode.INVALID_REQUEST, "the group does not allow renewals; set share.renew.acknowledge.enable=true");

    private static final long RETRY_AFTER_MS = 50;

    private ShareErrors() {}

    public static Optional<FlotillaError> checkFeatureLevel(int level) {
        return FeatureRange.check("share groups need", FeatureRange.SHARE_GROUPS, level);
    }

    static FlotillaError notLocked(long offset, String cause) {
        return FlotillaError.notApplied(
                ErrorCode.INVALID_RECORD_STATE, "the record at offset " + offset + " cannot be acknowledged: " + cause);
    }

    /** The leader has no usable state of a share partition. A retry loads it again, or finds the new leader. */
    public static FlotillaError unloaded(String cause) {
        return FlotillaError.notApplied(
                        ErrorCode.NOT_LEADER_OR_FOLLOWER,
                        "the share partition is not available on this broker: " + cause)
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    public static FlotillaError notFound(String group) {
        return FlotillaError.notApplied(
                ErrorCode.GROUP_ID_NOT_FOUND,
                "share group '" + group + "' does not exist, or has not read this partition");
    }

    static FlotillaError consumerGroup(String group) {
        return FlotillaError.notApplied(
                ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                "group '" + group + "' is not a share group; use another group id, or delete that group");
    }
}
