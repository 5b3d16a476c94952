package io.flotilla.gateway.publish;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.CreateProducerTokenResponse;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Publishes plain records to any partition. Thread-safe; never blocks. */
public final class PublishApi {
    private static final long TOKEN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final FlotillaError TOKEN_TIMED_OUT = FlotillaError.notApplied(
            ErrorCode.REQUEST_TIMED_OUT,
            "timed out waiting for the controller to create a producer token; retry, or check the quorum");

    /** The tag and length of an empty record. */
    static final int RECORD_BYTES_MIN = 2;

    private final GatewayContext context;
    private final JsonContext json;
    private final PublishRouter router;
    private final PublishRouter redrives;
    private final AtomicInteger sessions = new AtomicInteger();

    public PublishApi(GatewayContext context, JsonContext json) {
        this.json = json;
        this.context = context;
        this.router = new PublishRouter(context);
        this.redrives = new PublishRouter(context, Queues.REDRIVE_CLIENT_ID);
    }

    /** Fails with a FlotillaException. Cancel the result to stop waiting for the controller. */
    public CompletableFuture<CreateProducerTokenResponse> createToken(
            CreateProducerTokenRequest request, CallContext caller) {
        try {
            PublishValidator.checkWritable(request.getTopic(), context.image().get());
            context.topics().authorize(request.getTopic(), AclOperation.WRITE, caller); // before allocating an id
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
        CompletableFuture<Long> producerId = context.producerIds().next();
        CompletableFuture<CreateProducerTokenResponse> response = context.topics()
                .resolve(request.getTopic(), 0, AclOperation.WRITE, caller)
                .thenCompose(topic -> producerId.thenApply(id -> router.newToken(id, topic)))
                .thenApply(token -> CreateProducerTokenResponse.newBuilder()
                        .setProducerToken(token.encode())
                        .build());
        long nowNanos = context.clock().nanos();
        long timeoutNanos = caller.until(nowNanos + TOKEN_TIMEOUT_NANOS).deadlineNanos() - nowNanos;
        ControlLoop.Timer timer = context.loop(0)
                .after(Math.max(0, timeoutNanos), () -> response.completeExceptionally(TOKEN_TIMED_OUT.exception()));
        var unused = response.whenComplete((result, failure) -> {
            timer.cancel();
            producerId.cancel(false);
        });
        return response;
    }

    /** A session for one call. It needs no closing. */
    public PublishSession open(CallContext caller) {
        return open(caller, Runnable::run);
    }

    /**
     * @param afterRead runs a task once the calling thread has published all requests that it has received, so that
     *     they wake the loop once
     */
    public PublishSession open(CallContext caller, Executor afterRead) {
        return new OrderedSession(context, json, router, caller, sessions.getAndIncrement(), afterRead);
    }

    /** Publishes as the broker. Completes on a gateway loop, where the caller may take long to build a retry. */
    CompletableFuture<PublishResponse> publishInternal(PublishRequest request, String clientId) {
        ControlLoop loop = context.loop(request.getTopic().hashCode());
        return open(CallContext.internal(clientId))
                .publish(RawPublishRequest.of(request))
                .thenApplyAsync(response -> response, loop);
    }

    /**
     * Publishes records that the topic has held before, and so compresses those that are too large without. They cannot
     * reach another topic that has taken its name. Errors are in the response.
     *
     * @param caller has a deadline
     */
    public CompletableFuture<PublishResponse> republish(
            TopicImage topic, List<PublishRecord> records, CallContext caller) {
        var request = RawPublishRequest.of(PublishRequest.newBuilder()
                .setTopic(topic.name())
                .addAllRecords(records)
                .build());
        var pending = new PendingPublish(new AbortSignal(), 0, false, caller.deadlineNanos());
        try {
            PublishValidator.checkFields(request, context.image().get());
            context.topics().authorize(topic.name(), AclOperation.WRITE, caller);
            redrives.routeCompressing(request, topic, caller.principal(), sessions.getAndIncrement(), pending);
        } catch (FlotillaException e) {
            pending.reject(e.error());
        }
        return pending.response();
    }

    /** {@link PublishSession#overheadBytes} of any request with at most this many records. */
    public long overheadBytes(String topic, long records) {
        return OrderedSession.overheadBytes(context, topic, records);
    }

    /** An upper bound on {@link PublishSession#overheadBytes} for a request of this size to any existing topic. */
    public long overheadBytesMax(long requestBytes) {
        int partitions = context.image().get().topics().partitionsPerTopicMax();
        long records = Math.min(requestBytes / RECORD_BYTES_MIN, PublishValidator.RECORDS_MAX);
        return OrderedSession.overheadBytes(Math.min(records, partitions), records);
    }

    /** The error with which to fail a unary call; empty unless all records failed with the same outcome. */
    public static Optional<FlotillaError> callError(PublishResponse response) {
        boolean uniform = response.hasError()
                && response.getResultsList().stream()
                        .allMatch(result -> result.hasError()
                                && result.getError().getOutcome()
                                        == response.getError().getOutcome());
        return uniform ? Optional.of(Errors.ofMessage(response.getError())) : Optional.empty();
    }
}
