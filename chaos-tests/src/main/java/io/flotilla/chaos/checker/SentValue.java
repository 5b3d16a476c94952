package io.flotilla.chaos.checker;

import io.flotilla.chaos.history.Mop.SendOutcome;
import java.util.List;

/** A value that a process sent to one partition, and its outcome. Owned by {@link PartitionHistory}. */
final class SentValue {
    private final int process;
    private final long value;
    private final long invokedAt;
    /** The partition's highest acknowledged offset when this send began; -1 if there was none. */
    private final long ackedBefore;

    private SendOutcome outcome = SendOutcome.UNKNOWN;
    /** The acknowledged offset; -1 without an acknowledgement. */
    private long offset = -1;

    private long endedAt = -1;

    SentValue(int process, long value, long invokedAt, long ackedBefore) {
        this.process = process;
        this.value = value;
        this.invokedAt = invokedAt;
        this.ackedBefore = ackedBefore;
    }

    void end(SendOutcome outcome, long offset, long endedAt) {
        this.outcome = outcome;
        this.offset = offset;
        this.endedAt = endedAt;
    }

    int process() {
        return process;
    }

    long value() {
        return value;
    }

    List<Long> ops() {
        return List.of(invokedAt, endedAt);
    }

    long ackedBefore() {
        return ackedBefore;
    }

    SendOutcome outcome() {
        return outcome;
    }

    boolean isAcked() {
        return outcome == SendOutcome.ACKED;
    }

    long offset() {
        return offset;
    }

    @Override
    public String toString() {
        return "value " + value + " (process " + process + ", op " + invokedAt
                + (endedAt < 0 ? ", never completed" : ", completed by op " + endedAt)
                + (isAcked() ? ", acknowledged at " + offset : ", " + outcome) + ")";
    }
}
