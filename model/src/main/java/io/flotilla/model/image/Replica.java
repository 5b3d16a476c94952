package io.flotilla.model.image;

/**
 * One replica of a partition, and the state of its log.
 *
 * @param assignmentRevision revision at which it was assigned; removing and adding again gives another (R8)
 * @param logRevision the revision from which its current log is valid: that of the assignment, or of the last recorded
 *     loss. Reports about an earlier log are ignored
 * @param lost whether its log was lost or it was added to an existing partition, and it has not been in sync since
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
