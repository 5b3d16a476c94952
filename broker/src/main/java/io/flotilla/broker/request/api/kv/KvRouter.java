package io.flotilla.broker.request.api.kv;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.LockToken;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Sends requests to the leader of the key-value store, without retries. The first one in a cluster creates the store's
 * topic. Futures fail with a FlotillaException. Thread-safe.
 */
public final class KvRouter implements MetadataListener {
    private static final long TIMEOUT_MS = 5_000;
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Supplier<CompletionStage<?>> ensureTopicExists;
    private final CoordinatorLocator locator;
    private final Peers peers;
    private final Clock clock;
    private final AtomicLong knownRevision = new AtomicLong();
    private volatile long staleAtNanos;

    /** Guarded by itself. */
    private final Set<Call> inFlight = new LinkedHashSet<>();

    private record Call(CompletableFuture<KvResponse> response, int leaderEpoch) {}

    /** Calls a broker, which may be this one. Cancelling the result cancels the call. */
    public interface Peers {
        CompletableFuture<KvResponse> call(int brokerId, KvRequest.Builder request, long timeoutMs);
    }

    public KvRouter(
            Supplier<CompletionStage<?>> ensureTopicExists, CoordinatorLocator locator, Peers peers, Clock clock) {
        this.clock = clock;
        this.staleAtNanos = clock.nanos();
        this.ensureTopicExists = ensureTopicExists;
        this.locator = locator;
        this.peers = peers;
    }

    /** A revision from the last second. Asks the leader if there has been no response since. */
    public CompletableFuture<Long> recentRevision(CallContext caller) {
        return clock.nanos() - staleAtNanos < 0
                ? CompletableFuture.completedFuture(knownRevision.get())
                : call(KvRequest.newBuilder().setDescribe(DescribeStoreRequest.getDefaultInstance()), caller)
                        .thenApply(KvResponse::getRevision);
    }

    public CompletableFuture<KvResponse> call(KvRequest.Builder request, CallContext caller) {
        int level = locator.featureLevel();
        if (level < FeatureRange.KV) {
            FlotillaError error = level == 0
                    ? unavailable("this broker has no metadata yet")
                    : FlotillaError.notApplied(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "the key-value store needs feature level " + FeatureRange.KV + ", and the cluster is at "
                                    + level + "; upgrade all nodes, then run flotilla features upgrade");
            return CompletableFuture.failedFuture(error.exception());
        }
        request.setPrincipal(caller.principal()).setHost(caller.host());
        return ensureTopicExists.get().thenCompose(image -> send(request)).toCompletableFuture();
    }

    private CompletableFuture<KvResponse> send(KvRequest.Builder request) {
        PartitionState partition = ledPartition()
                .orElseThrow(() -> unavailable("the key-value store has no leader at the moment")
                        .exception());
        CompletableFuture<KvResponse> call = peers.call(partition.leader(), request, request.getWaitMs() + TIMEOUT_MS);
        var sent = new Call(call, partition.leaderEpoch());
        synchronized (inFlight) {
            inFlight.add(sent);
        }
        return call.handle((response, failure) -> {
            synchronized (inFlight) {
                inFlight.remove(sent);
            }
            if (failure == null) {
                knownRevision.accumulateAndGet(response.getRevision(), Math::max);
                staleAtNanos = clock.nanos() + RECENT_NANOS;
                return response;
            }
            FlotillaError error = call.isCancelled()
                    ? FlotillaError.unknown(ErrorCode.NOT_COORDINATOR, "the store's leader changed before it responded")
                    : StatusErrors.ofFailure(failure);
            // Without the leader hint, which clients would take for that of their own coordinator.
            throw new FlotillaError(
                            error.code(), error.message(), error.outcome(), Optional.empty(), error.retryAfterMs())
                    .exception();
        });
    }

    /** Ends the calls to a deposed leader, which may never respond. */
    @Override
    public void onChange(MetadataChange change) {
        int epoch = InternalTopic.KV
                .in(change.after())
                .map(found -> found.partitions().get(0).leaderEpoch())
                .orElse(0);
        List<Call> stale;
        synchronized (inFlight) {
            stale = inFlight.stream().filter(call -> call.leaderEpoch() < epoch).toList();
        }
        stale.forEach(call -> call.response().cancel(false));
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
        return ledPartition()
                .map(state -> locator.clientEndpoint(state.leader(), caller))
                .orElse("");
    }

    private Optional<PartitionState> ledPartition() {
        return locator.locatePartition(0)
                .map(CoordinatorLocator.Location::state)
                .filter(PartitionState::hasLeader);
    }

    private static FlotillaError unavailable(String message) {
        return FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, message);
    }
}
