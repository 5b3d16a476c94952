package io.flotilla.client.internal.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.TxnBatchRequest;
import io.flotilla.proto.v1.TxnBatchResponse;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.TxnResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the transactions of concurrent threads in one call. One of the waiting threads makes that call. A transaction
 * that it does not settle is retried alone, with the same request id. Thread-safe.
 */
public final class TxnBatcher {
    private static final int TRANSACTIONS_MAX = 128;
    private static final int BYTES_MAX = 1 << 20;

    private final KvCalls calls;
    private final Clock clock;

    /** Guarded by this, as is {@link #sending}. */
    private final Deque<Pending> queue = new ArrayDeque<>();

    private boolean sending;

    /** @param turn completes with its result, or empty when its thread is to send the next batch, which it starts */
    private record Pending(TxnRequest request, CompletableFuture<Optional<TxnResult>> turn) {}

    public TxnBatcher(KvCalls calls, Clock clock) {
        this.calls = calls;
        this.clock = clock;
    }

    /**
     * As {@link KvCalls#call}. Waiting for a batch is not interruptible, and takes at most one attempt for each batch
     * ahead.
     */
    public TxnResponse commit(TxnRequest request, long deadlineNanos) {
        if (request.getSerializedSize() > BYTES_MAX) {
            throw FlotillaError.notApplied(
                            ErrorCode.MESSAGE_TOO_LARGE,
                            "the transaction has " + request.getSerializedSize() + " bytes, over the limit of "
                                    + BYTES_MAX + "; split it")
                    .exception();
        }
        var own = new Pending(request, new CompletableFuture<>());
        synchronized (this) {
            queue.add(own);
            if (!sending) {
                sending = true;
                own.turn().complete(Optional.empty());
            }
        }
        TxnResult result = own.turn().join().orElseGet(() -> sendBatch(deadlineNanos));
        if (result.hasResponse()) {
            return result.getResponse();
        }
        FlotillaError error = Errors.ofMessage(result.getError());
        return calls.retry(error, KvCalls.TXN, () -> request, KvCalls.ATTEMPT_NANOS, deadlineNanos);
    }

    /** Returns the result of the first transaction, which is the caller's. */
    private TxnResult sendBatch(long deadlineNanos) {
        List<Pending> batch = takeBatch();
        List<TxnResult> results = Collections.nCopies(
                batch.size(),
                TxnResult.newBuilder()
                        .setError(Errors.toMessage(
                                FlotillaError.unknown(ErrorCode.UNKNOWN_SERVER_ERROR, "the batch failed")))
                        .build());
        try {
            var request = TxnBatchRequest.newBuilder();
            batch.forEach(pending -> request.addTransactions(pending.request()));
            TxnBatchResponse response = calls.attempt(
                    KvCalls.TXN_BATCH, request.build(), Math.min(KvCalls.ATTEMPT_NANOS, deadlineNanos - clock.nanos()));
            results = response.getResultsList();
            calls.onLeader(response.getLeaderEndpoint());
        } catch (FlotillaException e) {
            results = Collections.nCopies(
                    batch.size(),
                    TxnResult.newBuilder().setError(Errors.toMessage(e.error())).build());
        } finally {
            for (int i = 1; i < batch.size(); i++) {
                batch.get(i).turn().complete(Optional.of(results.get(i)));
            }
            passTurn();
        }
        return results.get(0);
    }

    private synchronized List<Pending> takeBatch() {
        List<Pending> batch = new ArrayList<>();
        long bytes = 0;
        do {
            bytes += queue.element().request().getSerializedSize();
            batch.add(queue.remove());
        } while (!queue.isEmpty()
                && batch.size() < TRANSACTIONS_MAX
                && bytes + queue.element().request().getSerializedSize() <= BYTES_MAX);
        return batch;
    }

    private synchronized void passTurn() {
        sending = !queue.isEmpty();
        if (sending) {
            queue.element().turn().complete(Optional.empty());
        }
    }
}
