package io.flotilla.gateway.schema;

import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs the steps of the registry's requests: with retries, within memory limits, and off the loops. Thread-safe. */
final class RegistryCalls {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A heap estimate per call, besides its request. */
    private static final int CALL_BYTES = 2 << 10;

    /** A response up to this size never waits for memory. */
    private static final int SMALL_RESPONSE_BYTES = 8 << 10;

    final GatewayContext context;
    final Authorizer authorizer;
    final Executor workers;

    private final Function<SchemaStoreRequest.Builder, CompletableFuture<SchemaStoreResponse>> store;
    private final MemoryPool requests;
    private final AtomicInteger calls = new AtomicInteger();

    RegistryCalls(
            GatewayContext context,
            Function<SchemaStoreRequest.Builder, CompletableFuture<SchemaStoreResponse>> store,
            Authorizer authorizer,
            Executor workers) {
        this.context = context;
        this.store = store;
        this.authorizer = authorizer;
        this.workers = workers;
        this.requests = pool(8);
    }

    /** A share of the broker's memory budget. */
    MemoryPool pool(int divisor) {
        return new MemoryPool(context.budget().limitBytes() / divisor, context.budget()::addPooled);
    }

    /** One attempt, as the broker itself. */
    CompletableFuture<SchemaStoreResponse> send(SchemaStoreRequest.Builder request) {
        return store.apply(request);
    }

    /** One attempt of a read that the coordinator authorizes. */
    CompletableFuture<SchemaStoreResponse> send(SchemaStoreRequest.Builder request, CallContext caller) {
        return send(
                authorizer.isUnrestricted(caller.principal())
                        ? request
                        : request.setPrincipal(caller.principal()).setHost(caller.host()));
    }

    /** Like {@link #retry}, and holds the request's memory meanwhile. */
    <T extends Message> CompletableFuture<T> run(
            Message request, CallContext caller, Function<CallContext, CompletableFuture<T>> attempt) {
        return context.charged(
                requests,
                CALL_BYTES + 2L * request.getSerializedSize(),
                "schema requests may use 1/8",
                () -> retry(caller, attempt, this::refusal));
    }

    /** Repeats the attempt through a failover. It receives the caller with the deadline of all attempts. */
    <T> CompletableFuture<T> retry(CallContext caller, Function<CallContext, CompletableFuture<T>> attempt) {
        return retry(caller, attempt, result -> Optional.empty());
    }

    private <T> CompletableFuture<T> retry(
            CallContext caller,
            Function<CallContext, CompletableFuture<T>> attempt,
            Function<T, Optional<FlotillaError>> refusal) {
        long nowNanos = context.clock().nanos();
        long deadlineNanos = nowNanos
                + (caller.deadlineNanos() == Long.MAX_VALUE
                        ? TIMEOUT_NANOS
                        : Math.min(TIMEOUT_NANOS, (caller.deadlineNanos() - nowNanos) / 20 * 19));
        return new Retrier(
                        context,
                        context.loop(calls.getAndIncrement()),
                        deadlineNanos,
                        code -> context.controllerLost().getAsBoolean())
                .call("the schema registry", () -> attempt.apply(caller.until(deadlineNanos)), refusal);
    }

    /**
     * Fails an attempt while clients that do not read have filled the memory budget. An earlier step could not decide
     * that, because the budget sees a response only once it is sent.
     */
    private Optional<FlotillaError> refusal(Message response) {
        int bytes = response.getSerializedSize();
        return bytes <= SMALL_RESPONSE_BYTES || context.budget().makeRoom(bytes)
                ? Optional.empty()
                : Optional.of(FlotillaError.unknown(
                        ErrorCode.OVERLOADED,
                        "the broker has no memory for a response of " + bytes + " bytes; retry later"));
    }

    /** Waits for the memory, starts the step on a loop, and holds the memory until the step completes. */
    <T> CompletableFuture<T> leased(
            MemoryPool pool, long bytes, CallContext caller, Supplier<CompletableFuture<T>> step) {
        var granted = new CompletableFuture<Boolean>();
        MemoryPool.Lease lease = pool.acquire(bytes, () -> granted.complete(true));
        return granted.thenComposeAsync(
                        ready -> {
                            checkDeadline(caller);
                            return step.get();
                        },
                        context.loop(calls.getAndIncrement())::execute)
                .whenComplete((result, failure) -> lease.release());
    }

    /** Ends the work of a call that has timed out. */
    void checkDeadline(CallContext caller) {
        if (caller.expired(context.clock().nanos())) {
            throw Subjects.reject(ErrorCode.REQUEST_TIMED_OUT, "timed out waiting for the schema registry");
        }
    }

    /**
     * For a read of the schema that an earlier step of the attempt has found. If it was deleted since, the attempt must
     * start again, because the request may now mean another version.
     */
    static <T> CompletableFuture<T> retryIfDeleted(CompletableFuture<T> read) {
        return read.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                StatusErrors.ofFailure(failure).code() == ErrorCode.SCHEMA_NOT_FOUND
                        ? Subjects.reject(ErrorCode.OVERLOADED, "a schema was deleted during the request; retry it")
                        : failure));
    }

    /** Runs the step for one item after the other. Does not recurse, so there may be thousands. */
    static <T> CompletableFuture<?> inOrder(List<T> items, Function<T, CompletableFuture<?>> step) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(items);
        for (T item : items) {
            done = done.thenCompose(previous -> step.apply(item));
        }
        return done;
    }
}
