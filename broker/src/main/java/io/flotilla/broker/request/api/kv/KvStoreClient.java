package io.flotilla.broker.request.api.kv;

import com.google.common.base.Ascii;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.LockToken;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends requests to the leader of the key-value store, without retries. The first one in a cluster creates the store's
 * topic. Futures fail with a FlotillaException. Thread-safe.
 */
public final class KvStoreClient {
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int CLIENT_ID_CHARS_MAX = 128;

    private final Router<KvRequest, KvResponse> router;
    private final Clock clock;
    private final AtomicLong knownRevision = new AtomicLong();
    private volatile long staleAtNanos;

    public KvStoreClient(Router<KvRequest, KvResponse> router, Clock clock) {
        this.clock = clock;
        this.staleAtNanos = clock.nanos();
        this.router = router;
    }

    /** A revision from the last second. Asks the leader if there has been no response since. */
    public CompletableFuture<Long> recentRevision(CallContext caller) {
        return clock.nanos() - staleAtNanos < 0
                ? CompletableFuture.completedFuture(knownRevision.get())
                : call(KvRequest.newBuilder().setDescribe(DescribeStoreRequest.getDefaultInstance()), caller)
                        .thenApply(KvResponse::getRevision);
    }

    public CompletableFuture<KvResponse> call(KvRequest.Builder request, CallContext caller) {
        if (request.hasGrant()) {
            request.setClientId(Ascii.truncate(caller.clientId(), CLIENT_ID_CHARS_MAX, "..."));
        }
        KvRequest message =
                request.setPrincipal(caller.principal()).setHost(caller.host()).build();
        CompletableFuture<KvResponse> call = router.ensureTopicExists()
                .thenCompose(created -> router.toShard(0, message, message.getWaitMs() + Router.TIMEOUT_MS));
        return call.handle((response, failure) -> {
            if (failure == null) {
                knownRevision.accumulateAndGet(response.getRevision(), Math::max);
                staleAtNanos = clock.nanos() + RECENT_NANOS;
                return response;
            }
            FlotillaError error = StatusErrors.ofFailure(failure);
            // Without the leader hint, which clients would take for that of their own coordinator.
            throw new FlotillaError(
                            error.code(), error.message(), error.outcome(), Optional.empty(), error.retryAfterMs())
                    .exception();
        });
    }

    /** Fails with PRODUCER_FENCED unless the token holds its lock. */
    public CompletableFuture<?> requireHolder(LockToken lock, CallContext caller) {
        return call(KvRequest.newBuilder().setHolds(lock), caller).thenAccept(response -> {
            if (!response.getHolds()) {
                throw FlotillaError.notApplied(
                                ErrorCode.PRODUCER_FENCED,
                                "token " + lock.getToken() + " does not hold lock '" + lock.getName()
                                        + "'; acquire the lock again before writing")
                        .exception();
            }
        });
    }

    /** The client endpoint of the store's leader; empty if it has none. */
    public String leaderEndpoint(CallContext caller) {
        return router.endpointOf("", caller); // the one partition stores every key
    }
}
