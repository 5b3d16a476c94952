package io.flotilla.broker.coordinator.group;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.model.error.FlotillaError;

/**
 * The coordinator's side of a member's stream. Called on the shard's loop, or on the caller's thread if the loop's
 * queue is full. Must not block: an implementation closes the stream of a member that reads too slowly.
 */
public interface MemberStream {
    /** Sends the response to the join, with the current assignment. Always the first message. */
    void onJoined(Assignment assignment);

    /** Sends a new assignment. */
    void assign(Assignment assignment);

    void onHeartbeatAccepted(int memberEpoch);

    /** Confirms a leave request, and closes the stream. */
    void onLeft();

    /** Closes the stream with an error, for example because the member was fenced or the coordinator moved. */
    void end(FlotillaError error);
}
