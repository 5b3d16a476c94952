package io.flotilla.client.fake;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;

/** A fault injected into one produce request. */
public sealed interface Fault {
    /** No fault. */
    record Pass() implements Fault {}

    /** Rejected before the append. */
    record Reject(ErrorCode code) implements Fault {}

    /** Appended, then failed with an unknown outcome. */
    record AppendThenFail(ErrorCode code) implements Fault {
        Outcome outcome() {
            return Outcome.UNKNOWN;
        }
    }

    /** Not appended; the stream breaks. */
    record DropBefore() implements Fault {}

    /** Appended; the stream breaks before the response. */
    record DropAfter() implements Fault {}

    /** Not appended; no response is sent. */
    record Swallow() implements Fault {}

    /** Leadership moves first, so the request reaches a former leader. */
    record MoveLeader() implements Fault {}
}
