package io.flotilla.model.image;

/**
 * One replica of a partition, and the state of its log.
 *
 * @param assignmentRevision metadata revision that assigned it; it changes if the replica is removed and re-added (R8)
 * @param logRevision identifies its current log: the revision of the assignment, or of the last recorded log loss. Loss
 *     reports with a lower revision are ignored
 * @param lost set when its log is lost or a reassignment adds it; cleared when it joins the ISR
 */
public record Replica(int brokerId, long assignmentRevision, long logRevision, boolean lost) {
    /** A replica of a new partition. */
    public Replica(int brokerId, long assignmentRevision) {
        this(brokerId, assignmentRevision, assignmentRevision, false);
    }

    /** A replica added to an existing partition, which still has to fetch the log. */
    public static Replica empty(int brokerId, long assignmentRevision) {
        return new Replica(brokerId, assignmentRevision, assignmentRevision, true);
    }

    /** The same replica once its log is known to be lost. */
    public Replica withLostLog(long revision) {
        return new Replica(brokerId, assignmentRevision, revision, true);
    }

    /** The same replica once it is in sync. */
    public Replica inSync() {
        return lost ? new Replica(brokerId, assignmentRevision, logRevision, false) : this;
    }
}
