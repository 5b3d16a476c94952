package io.flotilla.gateway.kv;

import com.google.common.base.Suppliers;
import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.kv.core.KvLimits;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvResponse;
import io.flotilla.proto.v1.DeleteRequest;
import io.flotilla.proto.v1.DeleteResponse;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.GetRequest;
import io.flotilla.proto.v1.GetResponse;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.KeyOperation;
import io.flotilla.proto.v1.ListRequest;
import io.flotilla.proto.v1.ListResponse;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.PutRequest;
import io.flotilla.proto.v1.PutResponse;
import io.flotilla.proto.v1.RevokeLeaseRequest;
import io.flotilla.proto.v1.RevokeLeaseResponse;
import io.flotilla.proto.v1.TxnBatchRequest;
import io.flotilla.proto.v1.TxnBatchResponse;
import io.flotilla.proto.v1.TxnRequest;
import io.flotilla.proto.v1.TxnResponse;
import io.flotilla.proto.v1.TxnResult;
import io.flotilla.proto.v1.UnlockRequest;
import io.flotilla.proto.v1.UnlockResponse;
import io.flotilla.proto.v1.WatchKeysRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The key-value store through any broker. Requests are retried while the store's leader fails over. An invalid request
 * may throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 */
public final class KvApi {
    /** How long a watch or a lock request waits at the leader before it is sent again. */
    public static final int POLL_MS = 5_000;

    public static final long MEMORY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A response up to this size never waits for memory. */
    private static final int SMALL_RESPONSE_BYTES = 8 << 10;

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A heap estimate per call, besides its request and its gRPC stream. */
    private static final int CALL_BYTES = 2 << 10;

    final KvStoreClient store;
    final KvAccess access;

    private final GatewayContext context;
    private final MemoryPool requests;

    /** For the responses of reads, which wait for it. */
    private final MemoryPool responses;

    private final AtomicInteger calls = new AtomicInteger();

    /** Starts the request ids that this broker makes up. */
    private final Supplier<String> idPrefix;

    private final AtomicLong ids = new AtomicLong();

    public KvApi(GatewayContext context, KvStoreClient store, Authorizer authorizer) {
        this.context = context;
        this.store = store;
        this.access = new KvAccess(authorizer);
        this.requests = new MemoryPool(context.budget().limitBytes() / 4, context.budget()::addPooled);
        this.responses = new MemoryPool(context.budget().limitBytes() / 8, context.budget()::addPooled);
        this.idPrefix =
                Suppliers.memoize(() -> Long.toHexString(context.uuids().get().getLeastSignificantBits()) + "-")::get;
    }

    public CompletableFuture<GetResponse> get(GetRequest request, CallContext caller) {
        KvLimits.checkKey(request.getKey());
        access.require(caller, AclOperation.READ, request.getKey());
        return charged(request, () -> read(KvRequest.newBuilder().setGet(request), KvLimits.VALUE_BYTES_MAX, caller))
                .thenApply(KvResponse::getGet);
    }

    public CompletableFuture<ListResponse> list(ListRequest request, CallContext caller) {
        KvLimits.check(request);
        access.requireAny(caller, AclOperation.READ, request.getPrefix());
        return charged(
                        request,
                        () -> read(
                                KvRequest.newBuilder().setList(request),
                                KvLimits.PAGE_BYTES + KvLimits.VALUE_BYTES_MAX,
                                caller))
                .thenApply(KvResponse::getList);
    }

    /** Throws unless the request is valid and the caller may watch its keys, or some of them. */
    public void check(WatchKeysRequest request, CallContext caller) {
        KvLimits.check(request);
        if (request.getPrefix()) {
            access.requireAny(caller, AclOperation.READ, request.getKey());
        } else {
            access.require(caller, AclOperation.READ, request.getKey());
        }
    }

    /** A read for a watch that has been {@link #check checked}, and has reserved the memory of the response. */
    public CompletableFuture<KvResponse> readForWatch(KvRequest.Builder request, CallContext caller) {
        return call(request, caller);
    }

    /** Whether the response fits the memory budget. If not, ask again after {@link #MEMORY_RETRY_NANOS}. */
    public boolean maySend(Message response) {
        int bytes = response.getSerializedSize();
        return bytes <= SMALL_RESPONSE_BYTES || context.budget().makeRoom(bytes);
    }

    public CompletableFuture<PutResponse> put(PutRequest request, CallContext caller) {
        return txn(KeyOperation.newBuilder().setPut(request), caller)
                .thenApply(response -> PutResponse.newBuilder()
                        .setKey(request.getSequential() ? response.getResults(0).getKey() : request.getKey())
                        .setRevision(response.getRevision())
                        .build());
    }

    public CompletableFuture<DeleteResponse> delete(DeleteRequest request, CallContext caller) {
        return txn(KeyOperation.newBuilder().setDelete(request), caller)
                .thenApply(response -> DeleteResponse.newBuilder()
                        .setDeleted(response.getResults(0).getExisted())
                        .setRevision(response.getRevision())
                        .build());
    }

    private CompletableFuture<TxnResponse> txn(KeyOperation.Builder operation, CallContext caller) {
        return txn(TxnRequest.newBuilder().addOperations(operation).build(), caller);
    }

    public CompletableFuture<TxnResponse> txn(TxnRequest request, CallContext caller) {
        KvLimits.check(request);
        access.require(caller, request);
        var attempts =
                new TxnAttempts(store, request.toBuilder().setRequestId(orNewId(request.getRequestId())), caller);
        return charged(request, () -> retry(caller, () -> false, attempts::next))
                .thenApply(KvResponse::getTxn);
    }

    public CompletableFuture<TxnBatchResponse> txnBatch(TxnBatchRequest request, CallContext caller) {
        KvLimits.check(request);
        List<CompletableFuture<TxnResult>> results = new ArrayList<>();
        for (TxnRequest txn : request.getTransactionsList()) {
            results.add(CompletableFuture.completedFuture(txn)
                    .thenCompose(same -> txn(same, caller))
                    .handle((response, failure) -> failure == null
                            ? TxnResult.newBuilder().setResponse(response).build()
                            : TxnResult.newBuilder()
                                    .setError(Errors.toMessage(StatusErrors.ofFailure(failure)))
                                    .build()));
        }
        return CompletableFutures.allAsList(results)
                .thenApply(all -> TxnBatchResponse.newBuilder()
                        .addAllResults(all)
                        .setLeaderEndpoint(store.leaderEndpoint(caller))
                        .build());
    }

    public CompletableFuture<GrantLeaseResponse> grant(GrantLeaseRequest request, CallContext caller) {
        KvLimits.check(request);
        access.requireAny(caller, AclOperation.WRITE, "");
        return charged(request, () -> call(KvRequest.newBuilder().setGrant(request), caller))
                .thenApply(KvResponse::getGrant);
    }

    /** Like the requests that release, it needs no memory from the pool, so that load cannot make a lease expire. */
    public CompletableFuture<KeepAliveResponse> keepAlive(KeepAliveRequest request, CallContext caller) {
        return call(
                        KvRequest.newBuilder()
                                .setKeepAlive(KeepAliveRequest.newBuilder().setLease(request.getLease())),
                        caller)
                .thenApply(KvResponse::getKeepAlive);
    }

    public CompletableFuture<RevokeLeaseResponse> revoke(RevokeLeaseRequest request, CallContext caller) {
        return call(
                        KvRequest.newBuilder()
                                .setRevoke(RevokeLeaseRequest.newBuilder().setLease(request.getLease())),
                        caller)
                .thenApply(response -> RevokeLeaseResponse.getDefaultInstance());
    }

    /** Cancel the result to leave the queue. */
    public CompletableFuture<LockResponse> lock(LockRequest request, CallContext caller) {
        KvLimits.check(request);
        access.require(caller, AclOperation.WRITE, request.getName());
        return charged(request, () -> {
            var pending = new PendingLock(
                    this,
                    context.clock(),
                    request.toBuilder()
                            .setRequestId(orNewId(request.getRequestId()))
                            .build(),
                    caller);
            pending.start();
            return pending.result;
        });
    }

    public CompletableFuture<UnlockResponse> unlock(UnlockRequest request, CallContext caller) {
        LockToken lock = request.getLock();
        KvLimits.check(lock);
        access.require(caller, AclOperation.WRITE, lock.getName());
        return call(
                        KvRequest.newBuilder()
                                .setUnlock(LockToken.newBuilder()
                                        .setName(lock.getName())
                                        .setToken(lock.getToken())),
                        caller)
                .thenApply(response -> UnlockResponse.getDefaultInstance());
    }

    public CompletableFuture<DescribeStoreResponse> describe(CallContext caller) {
        access.requireReadOrWrite(caller);
        return call(KvRequest.newBuilder().setDescribe(DescribeStoreRequest.getDefaultInstance()), caller)
                .thenApply(response -> response.getDescribe().toBuilder()
                        .setLeaderEndpoint(store.leaderEndpoint(caller))
                        .addAllBrokerEndpoints(brokerEndpoints(caller))
                        .build());
    }

    private List<String> brokerEndpoints(CallContext caller) {
        return context.image().get().brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .flatMap(broker -> broker.clientEndpoint(caller.clientListener()).stream())
                .map(Endpoint::toString)
                .toList();
    }

    private String orNewId(String given) {
        return given.isEmpty() ? idPrefix.get() + ids.incrementAndGet() : given;
    }

    private CompletableFuture<KvResponse> call(KvRequest.Builder request, CallContext caller) {
        return retry(caller, () -> false, () -> store.call(request, caller));
    }

    /** Waits for the memory of the largest response, and holds it until the response is sent. */
    private CompletableFuture<KvResponse> read(KvRequest.Builder request, int responseBytesMax, CallContext caller) {
        var granted = new CompletableFuture<Boolean>();
        MemoryPool.Lease lease = responses.acquire(
                responseBytesMax, () -> context.loop(calls.get()).execute(() -> granted.complete(true)));
        var result = new CompletableFuture<KvResponse>();
        var unused = retry(caller, () -> false, () -> granted.thenCompose(ready -> store.call(request, caller)))
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        completeWhenItFits(result, response, lease);
                    } else {
                        lease.release();
                        result.completeExceptionally(failure);
                    }
                });
        return result;
    }

    private void completeWhenItFits(CompletableFuture<KvResponse> result, KvResponse response, MemoryPool.Lease lease) {
        if (maySend(response)) {
            result.complete(response);
            lease.release();
        } else {
            context.loop(calls.get()).after(MEMORY_RETRY_NANOS, () -> completeWhenItFits(result, response, lease));
        }
    }

    /** Stops early if this broker has lost the controller, since it would not learn of a new leader. */
    CompletableFuture<KvResponse> retry(
            CallContext caller, BooleanSupplier cancelled, Supplier<CompletableFuture<KvResponse>> attempt) {
        long nowNanos = context.clock().nanos();
        long leftNanos = caller.deadlineNanos() == Long.MAX_VALUE
                ? TIMEOUT_NANOS
                : Math.min(TIMEOUT_NANOS, (caller.deadlineNanos() - nowNanos) / 20 * 19);
        return new Retrier(
                        context,
                        context.loop(calls.getAndIncrement()),
                        nowNanos + leftNanos,
                        code -> cancelled.getAsBoolean()
                                || context.controllerLost().getAsBoolean())
                .call("the key-value store", attempt);
    }

    private <T> CompletableFuture<T> charged(Message request, Supplier<CompletableFuture<T>> call) {
        return context.charged(
                requests, CALL_BYTES + 2L * request.getSerializedSize(), "key-value requests may use 1/4", call);
    }
}
