package io.flotilla.sim.transaction;

import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.TransactionalProducer;
import io.flotilla.sim.rpc.BrokerCalls.Call;
import java.util.Optional;

/** Uses TransactionService, through any broker, as the Java client does. */
final class GrpcClient extends TransactionalClient {
    private ProducerIdAndEpoch producer = ProducerIdAndEpoch.NONE;

    GrpcClient(Setup setup) {
        super(setup);
    }

    @Override
    void begin() {
        if (!producer.equals(ProducerIdAndEpoch.NONE)) {
            run(checker.begin(id.name, producer, 0, true));
            return;
        }
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id.name)
                .setTimeoutMs(id.timeoutMs)
                .build();
        retry(
                calls.rpc(Optional.empty(), TransactionServiceGrpc.getInitTransactionsMethod(), request),
                UNLIMITED,
                error -> error.code().mayPass() || error.code() == ErrorCode.UNSUPPORTED_VERSION, // until the upgrade
                response -> {
                    adopt(response.getProducer());
                    begin();
                },
                error -> {
                    throw error.exception();
                });
    }

    private ProducerIdAndEpoch adopt(TransactionalProducer next) {
        producer = TransactionSerde.producer(next);
        checker.onEpoch(id.name, producer);
        return producer;
    }

    @Override
    Call<?> end(Attempt attempt, boolean commit) {
        var request = EndTransactionRequest.newBuilder()
                .setProducer(TransactionSerde.message(id.name, attempt.producer))
                .setCommit(commit)
                .build();
        return calls.rpc(
                        random.nextBoolean() ? coordinator() : Optional.empty(),
                        TransactionServiceGrpc.getEndTransactionMethod(),
                        request)
                .map(response -> adopt(response.getProducer()));
    }

    @Override
    void discardEpoch() {
        producer = ProducerIdAndEpoch.NONE;
    }
}
