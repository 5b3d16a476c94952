package io.flotilla.server.http.api;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An API request that has passed authentication and the connection limits.
 *
 * @param resource the topic or group in the path
 * @param caller without a deadline; see {@link #callerWithin}
 */
record ApiCall(
        Exchange exchange,
        String resource,
        Map<String, String> parameters,
        CallContext caller,
        CallMemory memory,
        Backend backend,
        Executor workers,
        Clock clock) {
    private static final long LOOKUP_TIMEOUT_MS = 10_000;

    CallContext callerWithin(long timeoutMs) {
        return caller.until(clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }

    /** The caller, with the deadline for a metadata or group request. */
    CallContext lookup() {
        return callerWithin(LOOKUP_TIMEOUT_MS);
    }

    /** Runs a step on a worker thread, unless the client has disconnected. */
    void execute(Runnable step) {
        exchange.runOn(workers, () -> exchange.security().quotas().runTimed(caller, step));
    }

    /** Continues on a worker thread with the result, or responds with the failure. */
    <T> void then(CompletionStage<T> stage, Consumer<T> next) {
        var unused = stage.whenComplete((result, failure) ->
                execute(failure == null ? () -> next.accept(result) : () -> exchange.fail(failure)));
    }

    /** Like {@link #then}, for a task that blocks on an admin client with the caller's permissions. */
    <T> void withAdmin(AdminClients.Task<T> task, Consumer<T> next) {
        then(backend.clients().run(caller, task), next);
    }

    /** Like {@link #then}, and charges the result until the step has run. */
    <T> void thenCharged(CompletionStage<T> stage, Consumer<T> next) {
        then(stage.thenApply(this::charge), result -> {
            try {
                next.accept(result);
            } finally {
                release(result);
            }
        });
    }

    /**
     * Charges a result and its future JSON while it waits for a worker. Otherwise the budget would admit other
     * responses in its place, and then have to evict a connection.
     */
    <T> T charge(T result) {
        memory.charge(heapBytes(result));
        return result;
    }

    void release(Object result) {
        memory.release(heapBytes(result));
    }

    private static long heapBytes(Object result) {
        if (result instanceof ByteString json) {
            return json.size();
        }
        return result instanceof Message message ? 2L * message.getSerializedSize() : 0;
    }

    void respond(Json.Content fields) {
        exchange.respond(200, Json.CONTENT_TYPE, Map.of(), Json.object(fields));
    }

    /** Responds with the error's status and with fields that describe a partial result. */
    void respond(FlotillaError error, Json.Content fields) {
        HttpException failure = new HttpException(error);
        exchange.respond(failure.status(), Json.CONTENT_TYPE, failure.headers(), Json.object(fields));
    }

    /** Sends a request from a worker thread, and responds with the fields of its response. */
    void respondWith(Supplier<CompletionStage<? extends Message>> request) {
        execute(() -> then(request.get(), response -> respond(json -> ProtoJson.writeFields(json, response))));
    }

    /** Responds with a listing, and with the first error of the coordinators whose entries it lacks. */
    void respondPartial(List<io.flotilla.proto.v1.Error> errors, Json.Content fields) {
        if (errors.isEmpty()) {
            respond(fields);
            return;
        }
        FlotillaError error = Errors.ofMessage(errors.get(0));
        respond(error, json -> {
            Json.writeError(json, "error", error);
            fields.writeTo(json);
        });
    }

    /** For an optional part of a response, whose denial must not be audited. */
    boolean allows(AclOperation operation, Resource target) {
        return exchange.security().authorizer().allows(caller, operation, target);
    }

    void recordQuota(QuotaKey.Type type, long bytes) {
        exchange.security().quotas().record(caller, type, bytes);
    }

    boolean base64() {
        return choice("encoding", "text", "base64").equals("base64");
    }

    boolean decode() {
        return choice("decode", "false", "true").equals("true");
    }

    String choice(String name, String byDefault, String other) {
        String value = parameters.getOrDefault(name, byDefault);
        if (!value.equals(byDefault) && !value.equals(other)) {
            throw invalid(name, value, byDefault + " or " + other);
        }
        return value;
    }

    OptionalLong number(String name, long min, long max) {
        String value = parameters.get(name);
        if (value == null) {
            return OptionalLong.empty();
        }
        Long number = Longs.tryParse(value);
        if (number == null || number < min || number > max) {
            throw invalid(name, value, "an integer from " + min + " to " + max);
        }
        return OptionalLong.of(number);
    }

    private static HttpException invalid(String name, String value, String expected) {
        return HttpException.invalid(
                400, "query parameter " + name + " is " + HttpException.quote(value) + "; use " + expected);
    }
}
