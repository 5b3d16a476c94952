package io.flotilla.broker.storage.trash;

import io.flotilla.proto.v1.TrashCause;

/** Why a replica lost records, as the metrics count them. */
public enum DeletionCause {
    RETENTION,
    DELETE_RECORDS,
    TOPIC_DELETION,
    COMPACTION;

    /** The cause of an advance of the log start offset. */
    public static DeletionCause of(TrashCause cause) {
        return cause == TrashCause.TRASH_CAUSE_DELETE_RECORDS ? DELETE_RECORDS : RETENTION;
    }
}
