package io.flotilla.gateway.kv;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AcquireLock;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.LockToken;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One Lock call. It polls the leader for its turn, and leaves the queue when its wait ends or it is cancelled. */
final class PendingLock {

    private static final long WAIT_MS_MAX = TimeUnit.DAYS.toMillis(100 * 365);

    final CompletableFuture<LockResponse> result = new CompletableFuture<>();

    private final KvApi api;
    private final Clock clock;
    private final LockRequest request;
    private final CallContext caller;
    private final long waitEndNanos;

    PendingLock(KvApi api, Clock clock, LockRequest request, CallContext caller) {
        this.api = api;
        this.clock = clock;
        this.request = request;
        this.caller = caller;
        long nowNanos = clock.nanos();
        long waitMs = request.hasWaitMs() ? Math.min(WAIT_MS_MAX, request.getWaitMs()) : WAIT_MS_MAX;
        long deadlineMs = caller.deadlineNanos() == Long.MAX_VALUE
                ? Long.MAX_VALUE
                : TimeUnit.NANOSECONDS.toMillis(caller.deadlineNanos() - nowNanos);
        long marginMs = Math.min(KvApi.POLL_MS, deadlineMs / 5);
        this.waitEndNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, deadlineMs - marginMs));
    }

    void start() {
        var unused = result.whenComplete((response, failure) -> {
            if (failure != null) {
                leave();
            }
        });
        poll();
    }

    private void poll() {
        long leftMs = TimeUnit.NANOSECONDS.toMillis(waitEndNanos - clock.nanos());
        var unused = api.retry(caller, result::isDone, () -> {
                    long waitMs = Math.min(KvApi.POLL_MS, TimeUnit.NANOSECONDS.toMillis(waitEndNanos - clock.nanos()));
                    api.access.require(caller, AclOperation.WRITE, request.getName());
                    return api.store.call(
                            KvRequest.newBuilder()
                                    .setWaitMs((int) Math.max(0, waitMs))
                                    .setLock(AcquireLock.newBuilder()
                                            .setRequest(request)
                                            .setGiveUp(leftMs <= 0)),
                            caller);
                })
                .whenComplete(this::onPolled);
    }

    private void onPolled(KvResponse response, @Nullable Throwable failure) {
        if (result.isDone()) { // this poll may have joined the queue after the cancellation
            leave();
        } else if (failure != null) {
            result.completeExceptionally(StatusErrors.unwrap(failure));
        } else if (response.getLock().getHeld()) {
            result.complete(LockResponse.newBuilder()
                    .setLock(LockToken.newBuilder()
                            .setName(request.getName())
                            .setToken(response.getLock().getToken()))
                    .build());
        } else if (response.getLock().getEnded()) {
            result.complete(LockResponse.getDefaultInstance());
        } else {
            poll();
        }
    }

    /** Never releases the lock, since the client may have got it through another broker. */
    private void leave() {
        var leave = AcquireLock.newBuilder().setRequest(request).setGiveUp(true).setCheckOnly(true);
        var withoutDeadline = new CallContext(
                caller.principal(), caller.clientId(), caller.host(), caller.listener(), Long.MAX_VALUE, "");
        var unused = api.retry(
                withoutDeadline,
                () -> false,
                () -> api.store.call(KvRequest.newBuilder().setLock(leave), caller));
    }
}
