package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.transaction.Participants;
import io.flotilla.sim.invariant.Predicate;
import java.util.Set;

/** An invariant of transactions. {@link TransactionChecker} passes it the committed records and the clients' events. */
interface TransactionPredicate extends Predicate {
    /** A producer has a new epoch, which it uses for this one transaction. */
    default void began(Attempt attempt) {}

    /** A partition or group has acknowledged a write. */
    default void acknowledged(Attempt attempt, Participants participant) {}

    /** A request was rejected with an error that says that the transaction is over. */
    default void rejected(Attempt attempt, FlotillaError error) {}

    /** The attempt's status has changed. */
    default void reported(Attempt attempt) {}

    /** A Transact request was answered as a duplicate. */
    default void duplicate(String id, long sequence) {}

    /** A coordinator's decision is committed. */
    default void decided(TransactionRef transaction, boolean commit) {}

    /** A coordinator's marker is committed in a partition. */
    default void marked(PartitionId partition, TransactionMarker marker) {}

    /** A batch is committed in a partition, after a coordinator's marker for the same producer id. */
    default void appendedAfter(Attempt attempt, PartitionId partition, TransactionMarker marker) {}

    /** A pending offset is committed in the group's log; the group then had these members. */
    default void offsetPending(Attempt attempt, String member, Set<String> members) {}

    /** A committed log shows an outcome. {@link Attempt#committed} is still that of the earlier logs. */
    default void ended(Attempt attempt, boolean commit, String where) {}

    /** A marker has committed one of the attempt's records. {@link Attempt#missing} does not reflect it yet. */
    default void recordCommitted(Attempt attempt, long value) {}

    /** The attempt's offset has become the group's. {@link Attempt#offsetApplied} does not reflect it yet. */
    default void offsetCommitted(Attempt attempt) {}

    /**
     * FetchOffsets returned this attempt's offset; a commit of {@code serialMin} was acknowledged before the request.
     */
    default void offsetFetched(Attempt attempt, long serialMin) {}

    /** No transaction is open any longer. Called for each attempt of the run. */
    default void settled(Attempt attempt) {}
}
