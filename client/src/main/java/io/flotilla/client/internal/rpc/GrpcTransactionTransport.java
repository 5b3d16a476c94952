package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Call;
import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.client.internal.rpc.GrpcGroupTransport.Translated;
import io.flotilla.client.internal.transaction.TransactionSettings;
import io.flotilla.client.internal.transaction.TransactionTransport;
import io.flotilla.client.internal.transaction.TransactionTransport.NextEpoch;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Sends the requests of one transactional id over gRPC. Called by the producer's loop. */
public final class GrpcTransactionTransport implements TransactionTransport {
    private final GrpcGroupTransport groups;
    private final TransactionSettings settings;

    public GrpcTransactionTransport(BrokerChannels channels, Executor loop, TransactionSettings settings) {
        this.groups = new GrpcGroupTransport(channels, loop);
        this.settings = settings;
    }

    @Override
    public void init(Endpoint broker, @Nullable LockToken lock, long timeoutMs, ResponseListener<NextEpoch> listener) {
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(settings.id())
                .setTimeoutMs(settings.timeoutMs());
        UnaryCall.start(
                groups.target(broker, timeoutMs),
                TransactionServiceGrpc.getInitTransactionsMethod(),
                (lock == null ? request : request.setLock(lock)).build(),
                new Translated<>(
                        response -> nextEpoch(response.getProducer(), response.getCoordinatorEndpoint()), listener));
    }

    @Override
    public void end(
            Endpoint broker, Identity producer, boolean commit, long timeoutMs, ResponseListener<NextEpoch> listener) {
        UnaryCall.start(
                groups.target(broker, timeoutMs),
                TransactionServiceGrpc.getEndTransactionMethod(),
                EndTransactionRequest.newBuilder()
                        .setProducer(message(producer))
                        .setCommit(commit)
                        .build(),
                new Translated<>(
                        response -> nextEpoch(response.getProducer(), response.getCoordinatorEndpoint()), listener));
    }

    @Override
    public void findCoordinator(Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener) {
        groups.findCoordinator(broker, group, timeoutMs, listener);
    }

    @Override
    public void commitOffsets(
            Call call,
            Identity producer,
            Committer author,
            Map<GroupPartition, Committed> offsets,
            ResponseListener<CommitErrors> listener) {
        groups.commit(
                call, GroupMessages.commit(call.group(), author).setTransaction(message(producer)), offsets, listener);
    }

    private TransactionalProducer.Builder message(Identity producer) {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(settings.id())
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch());
    }

    private static NextEpoch nextEpoch(TransactionalProducer producer, String coordinator) {
        return new NextEpoch(new Identity(producer.getProducerId(), producer.getProducerEpoch()), coordinator);
    }
}
