package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request for records.
 *
 * @param locked the records, all of one partition; null if there were none, or the request only waited
 * @param reservedBy the partition that ended the wait of a request for no records, and holds a record for it
 * @param errors of the partitions that failed before that
 */
public record AcquireResult(
        @Nullable Locked locked, @Nullable PartitionId reservedBy, Map<PartitionId, FlotillaError> errors) {

    /**
     * Records that the caller must deliver, or else {@link io.flotilla.broker.coordinator.share.core.LockAction#UNDO
     * undo}.
     */
    public record Locked(String topic, PartitionId partition, Acquisition acquisition, ShareLogReader reader) {}
}
