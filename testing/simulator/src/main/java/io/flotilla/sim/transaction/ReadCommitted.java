package io.flotilla.sim.transaction;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.RunObserver;

/** A read_committed consumer receives every committed record and offset, and no marker, open record or aborted one. */
final class ReadCommitted implements TransactionPredicate, RunObserver {
    private final CommittedLogs logs;

    ReadCommitted(CommittedLogs logs) {
        this.logs = logs;
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        if (logs.isIntact(partition)) {
            PartitionHistory history = logs.history(partition);
            check(
                    !history.isHidden(offset),
                    "broker %d serves offset %d of %s, a marker or an aborted record",
                    server,
                    offset,
                    partition);
            check(
                    !history.isOpen(offset) || !logs.isCurrent(partition),
                    "broker %d serves offset %d of %s, whose transaction is open",
                    server,
                    offset,
                    partition);
        }
    }

    @Override
    public void skipped(PartitionId partition, int server, long from, long to) {
        if (logs.isCurrent(partition)) {
            PartitionHistory history = logs.history(partition);
            for (long offset = Math.max(from, history.logStart()); offset < to; offset++) {
                check(
                        history.isHidden(offset) || history.isSuperseded(offset),
                        "broker %d hides offset %d of %s, which holds %s",
                        server,
                        offset,
                        partition,
                        history.committedAt(offset));
            }
        }
    }

    @Override
    public void offsetFetched(Attempt attempt, long serialMin) {
        check(
                attempt.mayCommit() && !Boolean.FALSE.equals(attempt.committed),
                "FetchOffsets returns the offset of %s, which is not committed",
                attempt);
        check(
                attempt.serial >= serialMin,
                "FetchOffsets returns the offset of %s after transaction %d has committed",
                attempt,
                serialMin);
    }
}
