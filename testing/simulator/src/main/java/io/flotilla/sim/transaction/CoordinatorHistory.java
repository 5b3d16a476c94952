package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.sim.check.CommittedLogs;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What the committed records of __transaction_state have said. */
final class CoordinatorHistory {
    private final CommittedLogs logs;
    private final Map<String, TransactionalIdState> states = new TreeMap<>();
    private final Map<Long, String> ids = new TreeMap<>();
    /** The participants of all transactions of each epoch. */
    private final Map<ProducerIdAndEpoch, Participants> enlisted = new HashMap<>();

    private final Map<TransactionRef, Boolean> decisions = new TreeMap<>();

    CoordinatorHistory(CommittedLogs logs) {
        this.logs = logs;
    }

    static TransactionRef ref(Transaction transaction) {
        return new TransactionRef(
                transaction.producer().id(), transaction.producer().epoch(), transaction.number());
    }

    void apply(TransactionalIdState state) {
        states.put(state.id(), state);
        ids.put(state.producer().id(), state.id());
        if (state.ongoing() != null) {
            enlisted.merge(state.ongoing().producer(), state.ongoing().participants(), Participants::plus);
        }
        if (state.ended() != null) {
            decisions.putIfAbsent(
                    ref(state.ended().transaction()), state.ended().committed());
        }
    }

    /** Whether this has seen every committed record of the producer's transactional id. */
    boolean isCurrent(long producerId) {
        String id = ids.get(producerId);
        return id != null && logs.isCurrent(InternalTopics.TRANSACTION_STATE, id);
    }

    /** True if the transaction was first decided as a commit; empty if it is undecided. */
    Optional<Boolean> decision(TransactionRef transaction) {
        return Optional.ofNullable(decisions.get(transaction));
    }

    Participants enlisted(ProducerIdAndEpoch producer) {
        return enlisted.getOrDefault(producer, Participants.NONE);
    }

    Map<String, TransactionalIdState> states() {
        return Collections.unmodifiableMap(states);
    }
}
