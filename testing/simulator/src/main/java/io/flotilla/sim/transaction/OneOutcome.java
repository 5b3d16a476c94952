package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.transaction.Participants;
import io.flotilla.sim.check.CommittedLogs;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A transaction has one irreversible outcome, which covers all its records and offsets and is the one that its producer
 * was told. So a write is acknowledged only once its participant is durably enlisted, and a marker follows the durable
 * decision.
 */
final class OneOutcome implements TransactionPredicate {
    private final CommittedLogs logs;
    private final CoordinatorHistory coordinator;
    /** The last offset that each group has committed. */
    private final Map<String, Long> offsets = new TreeMap<>();

    OneOutcome(CommittedLogs logs, CoordinatorHistory coordinator) {
        this.logs = logs;
        this.coordinator = coordinator;
    }

    @Override
    public void acknowledged(Attempt attempt, Participants participant) {
        check(
                coordinator.enlisted(attempt.producer).containsAll(participant)
                        || !coordinator.isCurrent(attempt.producer.id()),
                "%s acknowledged a write of %s, but no committed record enlists it",
                participant,
                attempt);
    }

    @Override
    public void decided(TransactionRef transaction, boolean commit) {
        check(
                coordinator.decision(transaction).orElse(commit) == commit,
                "the coordinator reversed its decision on %s",
                transaction);
    }

    @Override
    public void marked(PartitionId partition, TransactionMarker marker) {
        Optional<Boolean> decision = coordinator.decision(
                new TransactionRef(marker.producerId(), marker.transactionEpoch(), marker.number()));
        check(
                decision.map(commit -> commit == marker.commit())
                        .orElseGet(() -> !coordinator.isCurrent(marker.producerId())),
                "%s has committed %s, but the committed decision is %s",
                partition,
                marker,
                decision);
    }

    @Override
    public void ended(Attempt attempt, boolean commit, String where) {
        boolean expected = commit ? attempt.mayCommit() : attempt.status != Attempt.Status.COMMITTED;
        check(
                expected && (attempt.committed == null || attempt.committed == commit),
                "%s is %s in %s; committed elsewhere: %s",
                attempt,
                commit ? "committed" : "aborted",
                where,
                attempt.committed);
    }

    @Override
    public void reported(Attempt attempt) {
        if (attempt.committed != null) {
            ended(attempt, attempt.committed, "a log");
        }
    }

    @Override
    public void recordCommitted(Attempt attempt, long value) {
        check(attempt.missing.containsKey(value), "value %d of %s is committed twice", value, attempt);
    }

    @Override
    public void offsetCommitted(Attempt attempt) {
        Long before = offsets.put(attempt.id, attempt.serial);
        check(
                before == null || before <= attempt.serial,
                "the offset of %s replaces that of transaction %s",
                attempt,
                before);
    }

    @Override
    public void settled(Attempt attempt) {
        if (attempt.isCommitted()) {
            attempt.missing.forEach((value, partition) -> check(
                    !logs.isCurrent(partition),
                    "%s is committed without its value %d in %s",
                    attempt,
                    value,
                    partition));
            check(
                    attempt.offsetApplied
                            || !attempt.hasOffset
                            || !logs.isCurrent(InternalTopics.CONSUMER_OFFSETS, attempt.id),
                    "%s is committed without its offset",
                    attempt);
        }
    }
}
