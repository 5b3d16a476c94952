package io.flotilla.broker.request.api.transaction;

import io.flotilla.model.call.CallContext;
import io.flotilla.proto.internal.v1.TransactSequence;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The coordinator requests of a Transact call. Futures complete on any thread, or fail with a FlotillaException. */
public interface TransactAttempts {
    /** Starts an attempt of a Transact request, and aborts any earlier attempt. Empty if the request has committed. */
    CompletableFuture<Optional<TransactionalProducer>> beginAttempt(
            InitTransactionsRequest request, TransactSequence sequence, CallContext caller);

    /** Commits or aborts an attempt that {@link #beginAttempt} started. */
    CompletableFuture<?> endAttempt(EndTransactionRequest request, TransactSequence sequence, CallContext caller);
}
