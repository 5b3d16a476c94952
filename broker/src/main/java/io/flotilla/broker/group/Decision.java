package io.flotilla.broker.group;

import io.flotilla.model.error.FlotillaError;
import java.util.List;

/**
 * What the groups make of one input. The records are part of the live state already: the shell appends them in order,
 * after those of earlier decisions. The answer and the pushes show this state, so they are given, in order, once the
 * records of this and of all earlier decisions are committed; also where this decision has none.
 *
 * @param records to append; none where nothing changes
 * @param result for whoever asked
 * @param notifications for members, in order
 * @param deletions what the records delete, for the broker's log
 */
public record Decision<R>(
        List<GroupRecord> records, Result<R> result, List<MemberNotification> notifications, List<Deletion> deletions) {
    public Decision {
        records = List.copyOf(records);
        notifications = List.copyOf(notifications);
        deletions = List.copyOf(deletions);
    }

    /**
     * @param offsets how many of the group's committed offsets are deleted
     * @param wholeGroup whether nothing of the group is left
     */
    public record Deletion(String group, int offsets, boolean wholeGroup) {}

    /** An answer, or why there is none. */
    public sealed interface Result<R> {}

    /** What was asked for. */
    public record Accepted<R>(R value) implements Result<R> {}

    /** The whole input is refused; its outcome is NOT_APPLIED. A refused hello, heartbeat or leave ends its stream. */
    public record Rejected<R>(FlotillaError error) implements Result<R> {}

    /** The answer to inputs that ask for nothing. */
    public enum Nothing {
        NOTHING
    }
}
