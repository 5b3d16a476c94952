package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.TransactionMarker;
import java.util.Set;

/**
 * A producer changes nothing once its transaction has ended or a successor has fenced it, and neither does a group
 * member that has expired. No other producer is told that its transaction is over.
 */
final class FencedWriters implements TransactionPredicate {
    private final CoordinatorHistory coordinator;

    FencedWriters(CoordinatorHistory coordinator) {
        this.coordinator = coordinator;
    }

    @Override
    public void appendedAfter(Attempt attempt, PartitionId partition, TransactionMarker marker) {
        check(
                attempt.producer.epoch() >= marker.producerEpoch()
                        && (attempt.number == 0 || attempt.number > marker.number()),
                "%s has a batch of %s after %s",
                partition,
                attempt,
                marker);
    }

    @Override
    public void offsetPending(Attempt attempt, String member, Set<String> members) {
        check(
                member.isEmpty() || members.contains(member),
                "%s stored an offset as member %s, but the members are %s",
                attempt,
                member,
                members);
    }

    @Override
    public void ended(Attempt attempt, boolean commit, String where) {
        check(!(commit && attempt.fenced), "%s is committed in %s, although a successor had fenced it", attempt, where);
    }

    @Override
    public void reported(Attempt attempt) {
        ended(attempt, attempt.status == Attempt.Status.COMMITTED, "a response");
    }

    @Override
    public void rejected(Attempt attempt, FlotillaError error) {
        TransactionalIdState state = coordinator.states().get(attempt.id);
        check(
                state == null
                        || !state.producer().equals(attempt.producer)
                        || !coordinator.isCurrent(attempt.producer.id()),
                "%s is not fenced, but got %s",
                attempt,
                error);
    }
}
