package io.flotilla.broker.storage.trash;

import io.flotilla.proto.v1.TrashCause;

/**
 * The last advance of a log's start that was no ordinary expiry. Followers cannot tell the two apart, so the leader
 * sends it with its log start offset.
 *
 * @param end the log start offset after that advance
 */
public record TrashMark(long end, TrashCause cause) {
    public static final TrashMark NONE = new TrashMark(0, TrashCause.TRASH_CAUSE_UNSPECIFIED);
}
