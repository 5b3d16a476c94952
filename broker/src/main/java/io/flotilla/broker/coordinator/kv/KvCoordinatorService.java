package io.flotilla.broker.coordinator.kv;

import io.flotilla.broker.coordinator.kv.core.KeyRange;
import io.flotilla.broker.coordinator.kv.core.Keys;
import io.flotilla.broker.coordinator.kv.core.KvCaller;
import io.flotilla.broker.coordinator.kv.core.KvCore;
import io.flotilla.broker.coordinator.kv.core.KvSettings;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.CoordinatorShard;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.internal.v1.LockPlace;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.KeyOperation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the key-value store while this broker leads its partition. The broker that forwards a request has validated
 * and authorized it; this one only filters listings and watches, and authorizes renewals. Thread-safe; never blocks.
 */
public final class KvCoordinatorService implements Coordinator {

    private final CoordinatorRuntime.Ports ports;
    private final CoordinatorRuntime<KvStateMachine> runtime;
    private final KvAuthorizer authorizer;
    private final Supplier<KvSettings> settings;
    private final LongAdder expiredLeases = new LongAdder();

    /** @param waiting the watches and lock requests that wait for a change */
    public record Usage(DescribeStoreResponse store, int waiting) {}

    /** @param settings only its {@code bytesMax} may change */
    public KvCoordinatorService(
            CoordinatorRuntime.Ports ports, Supplier<KvSettings> settings, KvAuthorizer authorizer) {
        this.ports = ports;
        this.authorizer = authorizer;
        this.settings = settings;
        this.runtime = new CoordinatorRuntime<>(
                ports,
                log -> new KvStateMachine(
                        settings.get(),
                        log,
                        ports.clock(),
                        expiredLeases,
                        this::onDeadlineChanged,
                        () -> ports.locator().featureLevel()),
                change -> change.before().mirrors().size()
                        < change.after().mirrors().size());
    }

    private KvCore configured(KvStateMachine state) {
        state.core.setBytesMax(settings.get().bytesMax());
        return state.core;
    }

    private void onDeadlineChanged() {
        runtime.notifyShard("", CoordinatorShard::onDeadlineChanged);
    }

    @Override
    public CoordinatorRuntime<?> runtime() {
        return runtime;
    }

    /** Empty unless this broker has loaded the store. */
    public CompletableFuture<List<Usage>> usage() {
        return runtime.inspect(state -> List.of(new Usage(configured(state).describe(), state.waiting.size())));
    }

    public long expiredLeases() {
        return expiredLeases.sum();
    }

    /** Fails with a FlotillaException. A request that is cancelled before it runs has no effect. */
    public CompletableFuture<KvResponse> handle(KvRequest request) {
        var call = new Call(request);
        runtime.withPartition(0, shard -> call.submit(shard, request), call::onFailure);
        return call.response;
    }

    private final class Call implements ResultCallback<KvResponse> {
        final CompletableFuture<KvResponse> response = new CompletableFuture<>();

        private final KvCaller caller;
        private final long waitEndNanos;

        Call(KvRequest request) {
            var context = new CallContext(request.getPrincipal(), "", request.getHost(), "", Long.MAX_VALUE, "");
            this.caller = new KvCaller(
                    request.getPrincipal(),
                    ports.locator().ownerOf(request.getPrincipal()),
                    authorizer.isUnrestricted(request.getPrincipal()),
                    key -> authorizer.allows(context, AclOperation.READ, Resource.key(key)),
                    key -> key.isEmpty()
                            ? authorizer.allowsAny(context, AclOperation.WRITE, Resource.Type.KEY)
                            : authorizer
                                    .check(context, AclOperation.WRITE, Resource.key(key))
                                    .isEmpty());
            this.waitEndNanos = ports.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(request.getWaitMs());
        }

        void submit(CoordinatorShard<KvStateMachine> shard, KvRequest request) {
            if (request.hasKeepAlive()) { // even if writes fill the queue, or they would expire every lease
                shard.submitUnchecked(state -> run(shard, state, request), shard.afterConfirmation(this));
            } else if (!response.isDone()) {
                spaceUse(request)
                        .flatMap(shard::checkSpace)
                        .ifPresentOrElse(
                                this::onFailure, () -> shard.submit(state -> run(shard, state, request), this));
            }
        }

        /** The commit of a change that came after the request confirms the leadership too. */
        private void resume(CoordinatorShard<KvStateMachine> shard, KvRequest request, boolean changed) {
            if (changed && !response.isDone()) {
                shard.submitUnchecked(loaded -> run(shard, loaded, request), this);
            } else {
                submit(shard, request);
            }
        }

        private CoordinatorResult<KvResponse> run(
                CoordinatorShard<KvStateMachine> shard, KvStateMachine state, KvRequest request) {
            long nowNanos = ports.clock().nanos();
            boolean mayWait = nowNanos < waitEndNanos;
            KvResponse result;
            try {
                authorizer.requireReady(caller.principal());
                if (mayWait && request.getWaitMs() > 0 && !state.waiting.hasRoomFor(caller.principal())) {
                    return CoordinatorResult.rejected(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            settings.get().waitingMax()
                                    + " watches and lock requests are waiting, which is the limit; retry later"));
                }
                result = configured(state)
                        .handle(request, caller, nowNanos, ports.clock().wallMs());
            } catch (FlotillaException e) {
                return CoordinatorResult.rejected(e.error());
            }
            KeyRange awaited = mayWait ? awaited(request, result) : null;
            if (awaited == null) {
                return CoordinatorResult.of(state.core.takeRecords(), withLeader(result));
            }
            // Resumes in a later task, so that the response waits for the commit of the change that woke it.
            state.waiting.add(
                    caller.principal(),
                    awaited,
                    waitEndNanos,
                    (revision, changed) ->
                            ports.loopOf(0).execute(() -> resume(shard, resumed(request, revision), changed)),
                    this::onFailure);
            return new CoordinatorResult<>(state.core.takeRecords(), laterResponse -> {});
        }

        @Override
        public void onResult(KvResponse result) {
            response.complete(result);
        }

        @Override
        public void onFailure(FlotillaError error) {
            response.completeExceptionally(error.exception());
        }
    }

    /** Empty for a read, and for the end of a lease or lock, which is written only once. */
    private static Optional<SpaceUse> spaceUse(KvRequest request) {
        if (request.getTxn().getOperationsList().stream().anyMatch(KeyOperation::hasPut)) {
            return Optional.of(SpaceUse.KV_PUT);
        }
        boolean locks = request.hasLock() && !request.getLock().getCheckOnly();
        return request.hasTxn() || request.hasGrant() || locks ? Optional.of(SpaceUse.KV_CHANGE) : Optional.empty();
    }

    /** What a poll without events or a queued lock request waits for; null for any other response. */
    private static @Nullable KeyRange awaited(KvRequest request, KvResponse response) {
        if (response.hasPoll()
                && response.getPoll().getEventsCount() == 0
                && !response.getPoll().getMore()) {
            return KeyRange.of(request.getPoll());
        }
        LockPlace place = response.getLock();
        return place.getToken() == 0 || place.getHeld()
                ? null
                : new KeyRange(Keys.lockKey(request.getLock().getRequest().getName(), place.getToken()), false);
    }

    /** A poll skips the changes that did not wake it, so that they cannot push it out of the history. */
    private static KvRequest resumed(KvRequest request, long unchangedUntil) {
        KvRequest.Builder next = request.toBuilder();
        if (request.hasPoll()) {
            next.getPollBuilder().setAfterRevision(unchangedUntil);
        } else {
            next.getLockBuilder().setCheckOnly(true);
        }
        return next.build();
    }

    private KvResponse withLeader(KvResponse response) {
        return response.hasDescribe()
                ? response.toBuilder()
                        .setDescribe(response.getDescribe().toBuilder().setLeaderId(ports.brokerId()))
                        .build()
                : response;
    }
}
