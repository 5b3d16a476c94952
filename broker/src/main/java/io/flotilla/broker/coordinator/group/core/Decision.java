package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.request.MemberNotification;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.List;

/**
 * The outcome of one input to {@link GroupCore}. Its records are already applied to the in-memory state. The runtime
 * appends them after those of earlier decisions. The result and the notifications reveal that state, so the runtime
 * sends them, in order, only once these and all earlier records are committed, even if this decision has none.
 *
 * @param records empty if no persistent state changes
 * @param result the response to the request
 * @param notifications messages to members, in order
 * @param deletions a summary of the deleted offsets and groups, for logging
 */
public record Decision<R>(
        List<CoordinatorRecord> records,
        Result<R> result,
        List<MemberNotification> notifications,
        List<Deletion> deletions) {
    public Decision {
        records = List.copyOf(records);
        notifications = List.copyOf(notifications);
        deletions = List.copyOf(deletions);
    }

    /**
     * @param offsets how many of the group's committed offsets are deleted
     * @param wholeGroup whether the group itself is deleted
     */
    public record Deletion(String group, int offsets, boolean wholeGroup) {}

    /** A response or an error. */
    public sealed interface Result<R> {}

    public record Accepted<R>(R value) implements Result<R> {}

    /** The whole request failed with the outcome NOT_APPLIED. A rejected join, heartbeat or leave ends its stream. */
    public record Rejected<R>(FlotillaError error) implements Result<R> {}

    /** The value of a result that carries no data. */
    public enum Nothing {
        NOTHING
    }
}
