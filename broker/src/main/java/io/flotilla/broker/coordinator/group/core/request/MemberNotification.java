package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.model.error.FlotillaError;

/** An unsolicited message to a member, sent on the connection that it joined on. */
public sealed interface MemberNotification {
    /** The connection id that the member joined with. */
    long connection();

    /** The member's new assignment. */
    record Assigned(long connection, Assignment assignment) implements MemberNotification {}

    /** The response to a parked JoinGroup or SyncGroup request; {@code connection} holds the request id. */
    record Responded(long connection, ClassicResponse response) implements MemberNotification {}

    /** Ends the stream, because the member was removed or has opened a newer stream. */
    record Ended(long connection, FlotillaError error) implements MemberNotification {}
}
