package io.flotilla.sim.transaction;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.sim.check.CommittedLogs;
import java.util.HashMap;
import java.util.Map;

/**
 * A Transact sequence commits at most once, and is a duplicate only if it has. No two attempts share an epoch, or the
 * batches of one would be taken for the other's.
 */
final class SequenceOnce implements TransactionPredicate {
    private record Request(String id, long sequence) {}

    private final CommittedLogs logs;
    private final Map<ProducerIdAndEpoch, Attempt> byEpoch = new HashMap<>();
    private final Map<Request, Attempt> committed = new HashMap<>();

    SequenceOnce(CommittedLogs logs) {
        this.logs = logs;
    }

    @Override
    public void began(Attempt attempt) {
        Attempt earlier = byEpoch.put(attempt.producer, attempt);
        check(earlier == null, "%s got the epoch of %s", attempt, earlier);
    }

    @Override
    public void ended(Attempt attempt, boolean commit, String where) {
        if (commit && attempt.sequence > 0) {
            Attempt first = committed.computeIfAbsent(new Request(attempt.id, attempt.sequence), absent -> attempt);
            check(first == attempt, "%s and %s both commit sequence %d", first, attempt, attempt.sequence);
        }
    }

    @Override
    public void duplicate(String id, long sequence) {
        check(
                committed.containsKey(new Request(id, sequence))
                        || !logs.isCurrent(InternalTopics.TRANSACTION_STATE, id),
                "sequence %d of %s is answered as a duplicate, but has not committed",
                sequence,
                id);
    }
}
