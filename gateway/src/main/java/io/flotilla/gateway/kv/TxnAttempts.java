package io.flotilla.gateway.kv;

import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.TxnRequest;
import java.util.concurrent.CompletableFuture;

/**
 * The attempts of one transaction, which is applied at most once. All have the same request id. Once one may have been
 * applied, they also keep its known revision, so that a leader that has forgotten the id rejects them. One at a time.
 */
final class TxnAttempts {
    private final KvStoreClient store;
    private final TxnRequest.Builder request;
    private final CallContext caller;

    private volatile boolean revisionFixed;

    TxnAttempts(KvStoreClient store, TxnRequest.Builder request, CallContext caller) {
        this.store = store;
        this.request = request;
        this.caller = caller;
        this.revisionFixed = request.hasKnownRevision();
    }

    CompletableFuture<KvResponse> next() {
        return revisionFixed
                ? send()
                : store.recentRevision(caller).thenCompose(revision -> {
                    request.setKnownRevision(revision);
                    return send();
                });
    }

    private CompletableFuture<KvResponse> send() {
        return store.call(KvRequest.newBuilder().setTxn(request), caller)
                .whenComplete((response, failure) -> {
                    if (failure != null && StatusErrors.ofFailure(failure).outcome() == Outcome.UNKNOWN) {
                        revisionFixed = true;
                    }
                })
                .thenApply(response -> {
                    if (response.getStale()) {
                        throw FlotillaError.notApplied(
                                        revisionFixed ? ErrorCode.REVISION_COMPACTED : ErrorCode.OVERLOADED,
                                        "the history no longer reaches back to revision " + request.getKnownRevision()
                                                + ", so the store cannot tell whether an earlier"
                                                + " attempt was applied; read the keys to find out")
                                .exception();
                    }
                    return response;
                });
    }
}
