package io.flotilla.broker.group;

import io.flotilla.broker.group.classic.ClassicResponse;
import io.flotilla.model.error.FlotillaError;

/** An unsolicited message to a member, sent on the connection that it joined on. */
public sealed interface MemberNotification {
    /** The number that the shell gave with the hello. */
    long connection();

    /** What the member is to hold from now on. */
    record Assigned(long connection, Assignment assignment) implements MemberNotification {}

    /** The response to a parked request of a classic group, whose id takes the place of the connection. */
    record Responded(long connection, ClassicResponse response) implements MemberNotification {}

    /** The member is none any more, or has another stream; this one ends. */
    record Ended(long connection, FlotillaError error) implements MemberNotification {}
}
