package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.proto.internal.v1.TransactSequence;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import java.util.Optional;

/**
 * Runs the attempts of Transact requests as a broker does for a stub client. After a failed attempt it usually retries
 * the same sequence, and sometimes gives it up.
 */
final class TransactClient extends TransactionalClient {
    TransactClient(Setup setup) {
        super(setup);
    }

    private static TransactSequence sequence(long number) {
        return TransactSequence.newBuilder().setSequence(number).build();
    }

    @Override
    void begin() {
        long sequence = id.sequence;
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id.name)
                .setTimeoutMs(id.timeoutMs)
                .build();
        retry(
                calls.api(
                        Optional.empty(),
                        broker -> broker.transactionApi().beginAttempt(request, sequence(sequence), CALLER)),
                UNLIMITED,
                response -> response.map(TransactionSerde::producer)
                        .ifPresentOrElse(
                                producer -> {
                                    checker.onEpoch(id.name, producer);
                                    Attempt attempt = checker.begin(id.name, producer, sequence, true);
                                    if (random.nextInt(5)
                                            == 0) { // the broker that runs the attempt fails before it writes
                                        within(4_000, this::begin);
                                    } else {
                                        run(attempt);
                                    }
                                },
                                () -> {
                                    checker.onDuplicate(id.name, sequence);
                                    advancePast(sequence);
                                    begin();
                                }),
                error -> within(500, this::begin)); // another process has committed a later sequence
    }

    private long advancePast(long sequence) {
        id.sequence = Math.max(id.sequence, sequence + 1);
        return id.sequence;
    }

    /** One response in eight is lost on its way to the stub client, which then sends its request again. */
    @Override
    Call<?> end(Attempt attempt, boolean commit) {
        var request = EndTransactionRequest.newBuilder()
                .setProducer(TransactionSerde.message(id.name, attempt.producer))
                .setCommit(commit)
                .build();
        return calls.api(
                        Optional.empty(),
                        broker -> broker.transactionApi().endAttempt(request, sequence(attempt.sequence), CALLER))
                .map(ended -> commit && random.nextInt(8) > 0 ? advancePast(attempt.sequence) : id.sequence);
    }

    @Override
    int endTries() {
        return 1 + random.nextInt(3);
    }

    @Override
    void discardEpoch() {
        if (random.nextInt(4) == 0) {
            advancePast(id.sequence);
        }
    }
}
