package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.kv.core.KvLimits;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.broker.request.api.metadata.IsolationDetector;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.TransactSequence;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.EndTransactionResponse;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.InitTransactionsResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The transaction requests of gRPC clients, which any broker forwards to the coordinator. Each needs WRITE on the
 * transactional id. Futures fail with a FlotillaException. Thread-safe; never blocks.
 */
public final class TransactionApi implements TransactAttempts {
    private final Router<ForwardTransactionRequest, ForwardTransactionResponse> router;
    private final KvStoreClient locks;
    private final IsolationDetector isolation;
    private final Authorizer authorizer;

    public TransactionApi(
            Router<ForwardTransactionRequest, ForwardTransactionResponse> router,
            KvStoreClient locks,
            IsolationDetector isolation,
            Authorizer authorizer) {
        this.isolation = isolation;
        this.router = router;
        this.locks = locks;
        this.authorizer = authorizer;
    }

    public CompletionStage<InitTransactionsResponse> init(InitTransactionsRequest request, CallContext caller) {
        String id = request.getTransactionalId();
        return forwardIfReachable(
                        id,
                        ForwardTransactionRequest.newBuilder().setInit(request).setPrincipal(caller.principal()),
                        caller)
                .thenApply(response -> InitTransactionsResponse.newBuilder()
                        .setProducer(response.getProducer())
                        .setCoordinatorEndpoint(router.endpointOf(id, caller))
                        .build());
    }

    public CompletionStage<EndTransactionResponse> end(EndTransactionRequest request, CallContext caller) {
        String id = request.getProducer().getTransactionalId();
        return forwardIfReachable(id, ForwardTransactionRequest.newBuilder().setEnd(request), caller)
                .thenApply(response -> EndTransactionResponse.newBuilder()
                        .setProducer(response.getProducer())
                        .setCoordinatorEndpoint(router.endpointOf(id, caller))
                        .build());
    }

    @Override
    public CompletableFuture<Optional<TransactionalProducer>> beginAttempt(
            InitTransactionsRequest request, TransactSequence sequence, CallContext caller) {
        return forward(
                        request.getTransactionalId(),
                        ForwardTransactionRequest.newBuilder()
                                .setInit(request)
                                .setPrincipal(caller.principal())
                                .setSequence(sequence),
                        caller)
                .thenApply(response -> response.hasProducer() ? Optional.of(response.getProducer()) : Optional.empty());
    }

    @Override
    public CompletableFuture<?> endAttempt(
            EndTransactionRequest request, TransactSequence sequence, CallContext caller) {
        return forward(
                request.getProducer().getTransactionalId(),
                ForwardTransactionRequest.newBuilder().setEnd(request).setSequence(sequence),
                caller);
    }

    /** A broker that is cut off names the coordinator instead, so that the client does not wait for a timeout. */
    private CompletableFuture<ForwardTransactionResponse> forwardIfReachable(
            String id, ForwardTransactionRequest.Builder request, CallContext caller) {
        Optional<Integer> coordinator = router.coordinatorOf(id);
        if (coordinator.filter(isolation::isCutOffFrom).isEmpty()) {
            return forward(id, request, caller)
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                            router.coordinatorOf(id).equals(coordinator) ? failure : withSuccessor(id, failure)));
        }
        return authorizer.ifAllowed(
                caller,
                AclOperation.WRITE,
                Resource.transactionalId(id),
                () -> CompletableFuture.failedFuture(
                        router.locator().notCoordinator(id).exception()));
    }

    /** Without the hint, a producer that has no metadata yet could try the silent former coordinator next. */
    private Throwable withSuccessor(String id, Throwable failure) {
        FlotillaError error = StatusErrors.ofFailure(failure);
        return router.locator()
                .notCoordinator(id)
                .leader()
                .filter(hint -> error.code().mayPass())
                .<Throwable>map(hint -> error.withLeader(hint).exception())
                .orElse(failure);
    }

    private CompletableFuture<ForwardTransactionResponse> forward(
            String id, ForwardTransactionRequest.Builder request, CallContext caller) {
        return authorizer.ifAllowed(
                caller,
                AclOperation.WRITE,
                Resource.transactionalId(id),
                () -> request.getInit().hasLock()
                        ? requireHolder(request.getInit().getLock(), caller).thenCompose(held -> send(id, request))
                        : send(id, request));
    }

    private CompletableFuture<ForwardTransactionResponse> send(String id, ForwardTransactionRequest.Builder request) {
        return TransactionErrors.checkId(id)
                .map(error -> CompletableFuture.<ForwardTransactionResponse>failedFuture(error.exception()))
                .orElseGet(() -> router.toCoordinator(id, request.build()));
    }

    private CompletableFuture<?> requireHolder(LockToken lock, CallContext caller) {
        return CompletableFuture.completedFuture(lock).thenCompose(same -> {
            KvLimits.check(lock);
            authorizer.require(caller, AclOperation.WRITE, Resource.key(lock.getName()));
            return locks.requireHolder(lock, caller);
        });
    }
}
