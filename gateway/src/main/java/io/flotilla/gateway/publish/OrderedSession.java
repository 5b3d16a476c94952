package io.flotilla.gateway.publish;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.PublishResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes the requests of one call in order. That happens on the calling thread, unless a request has to wait: for
 * metadata, for the encoding of its JSON, for another producer's requests to the same topic, or for an earlier waiting
 * request. It is then held serialized and routed on a loop. The mutable fields belong to the calling thread.
 */
final class OrderedSession implements PublishSession {
    private static final int TIMEOUT_MS_DEFAULT = 30_000;
    /** Requests time out early by 10% of the call's time, at most by this, so that the response beats the deadline. */
    private static final long DEADLINE_MARGIN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** Heap estimates for the bookkeeping of a request or a batch, and for the index or result of a record. */
    private static final int BATCH_OVERHEAD_BYTES = 640;

    private static final int RECORD_OVERHEAD_BYTES = 64;

    private static final CompletableFuture<Void> DONE = CompletableFuture.allOf();

    /** The producer of the last request to a topic, and the completion of all requests to that topic. */
    private record TopicWrites(long producerId, CompletableFuture<Void> done) {}

    private final GatewayContext context;
    private final JsonContext json;
    private final PublishRouter router;
    private final CallContext caller;
    private final int number;
    private final Executor afterRead;
    private final AbortSignal abort = new AbortSignal();
    private final Map<String, TopicWrites> writes = new LinkedHashMap<>();
    /** Completes once no request is waiting. */
    private CompletableFuture<Void> allRouted = DONE;

    private long requests;

    /** @param number distinguishes the sessions of this broker */
    OrderedSession(
            GatewayContext context,
            JsonContext json,
            PublishRouter router,
            CallContext caller,
            int number,
            Executor afterRead) {
        this.context = context;
        this.json = json;
        this.router = router;
        this.caller = withMargin(caller, context.clock().nanos());
        this.number = number;
        this.afterRead = afterRead;
    }

    static CallContext withMargin(CallContext caller, long nowNanos) {
        long deadlineNanos = caller.deadlineNanos();
        return deadlineNanos == Long.MAX_VALUE
                ? caller
                : caller.until(deadlineNanos - Math.min(DEADLINE_MARGIN_NANOS_MAX, (deadlineNanos - nowNanos) / 10));
    }

    @Override
    public CompletableFuture<PublishResponse> publish(RawPublishRequest request) {
        int timeoutMs = request.timeoutMs() == 0 ? TIMEOUT_MS_DEFAULT : request.timeoutMs();
        long nowNanos = context.clock().nanos();
        CallContext limited = caller.until(nowNanos + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        boolean hasToken = !request.producerToken().isEmpty();
        PendingPublish pending = new PendingPublish(abort, requests++, hasToken, limited.deadlineNanos());
        try {
            PublishValidator.checkFields(request, context.image().get());
            checkActive(pending, nowNanos);
            admit(request, hasToken ? ProducerToken.parse(request.producerToken()) : null, limited, pending);
        } catch (FlotillaException e) {
            pending.reject(e.error());
        }
        return pending.response();
    }

    @Override
    public long overheadBytes(RawPublishRequest request) {
        return overheadBytes(context, request.topic(), request.recordCount());
    }

    static long overheadBytes(GatewayContext context, String name, long recordCount) {
        long records = Math.min(recordCount, PublishValidator.RECORDS_MAX);
        long batches = context.image()
                .get()
                .topics()
                .named(name)
                .map(topic -> Math.min(records, topic.partitions().size()))
                .orElse(records);
        return overheadBytes(batches, records);
    }

    static long overheadBytes(long batches, long records) {
        return (1 + batches) * BATCH_OVERHEAD_BYTES + records * RECORD_OVERHEAD_BYTES;
    }

    @Override
    public int sharedBytesMax(String topic) {
        return context.image()
                .get()
                .topics()
                .named(topic)
                .filter(found -> SchemaValidation.of(found.configs()).equals(SchemaValidation.NONE))
                .map(router::batchBytesMax)
                .orElse(0);
    }

    @Override
    public void cancel() {
        abort.cancel();
    }

    private static void checkActive(PendingPublish pending, long nowNanos) {
        FlotillaError reason = pending.abortReason();
        if (reason != null) {
            throw reason.exception();
        }
        if (pending.remainingNanos(nowNanos) <= 0) {
            throw expired().exception();
        }
    }

    private static FlotillaError expired() {
        return FlotillaError.notApplied(
                ErrorCode.REQUEST_TIMED_OUT,
                "the request timed out before it was sent to a leader; raise timeout_ms or the call's deadline");
    }

    private void admit(
            RawPublishRequest request, @Nullable ProducerToken token, CallContext limited, PendingPublish pending) {
        String name = request.topic();
        CompletableFuture<TopicImage> lookup =
                context.topics().resolve(name, requiredPartition(request, token), AclOperation.WRITE, limited);
        if (lookup.isCompletedExceptionally()) {
            topic(context, name, lookup); // throws for an invalid name, which may be too long to keep
        }
        Consumer<RawPublishRequest> route = admitted -> router.route(
                admitted, token, topic(context, name, lookup), caller.principal(), number, pending, afterRead);
        CompletableFuture<Void> otherProducer =
                register(name, token == null ? BatchLayout.NO_PRODUCER_ID : token.producerId(), pending);
        if (allRouted.isDone() && lookup.isDone() && otherProducer.isDone() && !request.hasAnyJson()) {
            route.accept(request);
        } else {
            CompletableFuture<Void> ready = CompletableFuture.allOf(allRouted, lookup, otherProducer);
            var waiting = new WaitingRequest(request, pending, route);
            allRouted = waiting.routeAfter(request.hasAnyJson() ? waiting.encodeAfter(ready, lookup, limited) : ready);
        }
    }

    /** The highest partition that the request needs. If the topic lacks it, this broker's metadata may be stale. */
    private int requiredPartition(RawPublishRequest request, @Nullable ProducerToken token) {
        if (token != null
                && context.image().get().topics().withId(token.topic()).isEmpty()) {
            return Integer.MAX_VALUE; // forces a metadata refresh: the topic may have been recreated
        }
        int highest = token == null ? 0 : token.partitions() - 1;
        for (int i = 0; i < request.recordCount(); i++) {
            highest = Math.max(highest, request.partition(i));
        }
        return highest;
    }

    /** Returns the topic even if the lookup failed for a missing partition, so that validation can name the record. */
    static TopicImage topic(GatewayContext context, String name, CompletableFuture<TopicImage> lookup) {
        try {
            return lookup.join();
        } catch (CompletionException e) {
            FlotillaError error = e.getCause() instanceof FlotillaException known
                    ? known.error()
                    : FlotillaError.notApplied(ErrorCode.UNKNOWN_SERVER_ERROR, "topic lookup failed: " + e.getCause());
            return context.image()
                    .get()
                    .topics()
                    .named(name)
                    .filter(topic -> error.code() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
                    .orElseThrow(error::exception);
        }
    }

    /** Returns a future that the request must wait for, because leaders order only the batches of one producer. */
    private CompletableFuture<Void> register(String topic, long producerId, PendingPublish pending) {
        TopicWrites earlier = writes.get(topic);
        if (earlier == null) {
            writes.values().removeIf(other -> other.done().isDone());
            earlier = new TopicWrites(producerId, DONE);
        }
        writes.put(topic, new TopicWrites(producerId, CompletableFuture.allOf(earlier.done(), pending.response())));
        return earlier.producerId() == producerId ? DONE : earlier.done();
    }

    /** Confined to the session's loop once it waits. */
    private final class WaitingRequest {
        private final PendingPublish pending;
        private final Consumer<RawPublishRequest> route;
        /** Null once routed or timed out. */
        private @Nullable RawPublishRequest serialized;

        WaitingRequest(RawPublishRequest serialized, PendingPublish pending, Consumer<RawPublishRequest> route) {
            this.serialized = serialized;
            this.pending = pending;
            this.route = route;
        }

        /** Earlier requests are routed first: this one could otherwise hold the memory that they wait for. */
        CompletableFuture<Void> encodeAfter(
                CompletableFuture<Void> ready, CompletableFuture<TopicImage> lookup, CallContext limited) {
            ControlLoop loop = context.loop(number);
            return ready.exceptionally(reportedByTopic -> null)
                    .thenComposeAsync(
                            none -> {
                                checkActive(pending, context.clock().nanos());
                                RawPublishRequest request = Objects.requireNonNull(serialized);
                                topic(context, request.topic(), lookup);
                                return new JsonEncoder(json, List.of(request), false, limited)
                                        .encode(pending.response());
                            },
                            loop)
                    .handleAsync(
                            (encoded, failure) -> {
                                if (serialized != null && failure != null) {
                                    serialized = null;
                                    FlotillaError error = StatusErrors.ofFailure(failure);
                                    pending.reject(FlotillaError.notApplied(error.code(), error.message()));
                                } else if (serialized != null) {
                                    serialized = encoded.get(0);
                                }
                                return null;
                            },
                            loop);
        }

        /** The result completes after {@code ready} even on a timeout, so that later requests keep their order. */
        CompletableFuture<Void> routeAfter(CompletableFuture<Void> ready) {
            ControlLoop loop = context.loop(number);
            ControlLoop.Timer timer = loop.after(
                    Math.max(0, pending.remainingNanos(context.clock().nanos())), () -> {
                        serialized = null;
                        pending.reject(expired());
                    });
            return ready.exceptionally(reportedByRoute -> null)
                    .thenRunAsync(
                            () -> {
                                timer.cancel();
                                resume();
                            },
                            loop);
        }

        private void resume() {
            try {
                if (serialized != null) {
                    RawPublishRequest request = serialized;
                    serialized = null;
                    checkActive(pending, context.clock().nanos());
                    route.accept(request);
                }
            } catch (FlotillaException e) {
                pending.reject(e.error());
            } catch (RuntimeException e) {
                pending.reject(
                        FlotillaError.notApplied(ErrorCode.UNKNOWN_SERVER_ERROR, "failed to route the request: " + e));
            }
        }
    }
}
