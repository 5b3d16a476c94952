package io.flotilla.client.internal.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.Broker;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Blocking admin calls, retried across brokers until they succeed or time out. All are idempotent. Thread-safe. */
public final class AdminCalls {
    /** A description of all topics or log directories grows with the cluster: this fits millions of replicas. */
    private static final int RESPONSE_BYTES_MAX = 256 << 20;

    private final BrokerChannels channels;
    private final List<Endpoint> bootstrap;
    private final Timeouts timeouts;
    private final Clock clock;
    private final RandomGenerator random;
    private volatile List<Endpoint> brokers;

    /**
     * Timeouts and backoff.
     *
     * @param callMs the timeout of a call, including retries
     * @param attemptMs the timeout of one attempt
     * @param pauses the backoff between attempts
     */
    public record Timeouts(long callMs, long attemptMs, Backoff.Limits pauses) {}

    public AdminCalls(
            BrokerChannels channels, List<Endpoint> bootstrap, Timeouts timeouts, Clock clock, RandomGenerator random) {
        this.channels = channels;
        this.bootstrap = List.copyOf(bootstrap);
        this.timeouts = timeouts;
        this.clock = clock;
        this.random = random;
        this.brokers = this.bootstrap;
    }

    /** Also remembers the brokers in the response for later calls. */
    public MetadataServiceDescribeResponse describe(MetadataServiceDescribeRequest request) {
        MetadataServiceDescribeResponse response = call(MetadataServiceGrpc.getDescribeMethod(), request);
        Set<Endpoint> known = new LinkedHashSet<>(brokers.subList(0, 1));
        for (Broker broker : response.getBrokersList()) {
            if (!broker.getFenced() && !broker.getEndpoint().isEmpty()) {
                known.add(Endpoint.parse(broker.getEndpoint()));
            }
        }
        known.addAll(bootstrap);
        brokers = List.copyOf(known);
        return response;
    }

    /** Makes a call, which must be idempotent. */
    public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return call(method, request, Optional.empty());
    }

    /** @param only the broker to call, if no other will do */
    public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, Optional<Endpoint> only) {
        return call(method, request, only, response -> Optional.empty());
    }

    /** @param errorIn finds an error inside a response, which is then retried or thrown like that of a failed call */
    public <Q, A> A call(
            MethodDescriptor<Q, A> method,
            Q request,
            Optional<Endpoint> only,
            Function<A, Optional<FlotillaError>> errorIn) {
        long deadline = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeouts.callMs());
        var retry = new RetryState(new Backoff(timeouts.pauses(), random::nextDouble), deadline);
        while (true) {
            Endpoint broker = only.orElseGet(() -> brokers.get(0));
            long leftMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(retry.remainingNanos(clock.nanos())));
            FlotillaError error;
            try {
                A response = attempt(method, request, broker, Math.min(leftMs, timeouts.attemptMs()));
                Optional<FlotillaError> embedded = errorIn.apply(response);
                if (embedded.isEmpty()) {
                    return retry.onResponse(response);
                }
                error = embedded.get();
            } catch (StatusRuntimeException e) {
                error = StatusErrors.ofFailure(e);
                channels.discardUnlessReady(broker);
            }
            retry.onFailure(error);
            if (!error.code().retriable() || isControllerDiskFull(method, error)) {
                throw retry.finalError(error).exception();
            }
            if (only.isEmpty()) {
                putLast(broker);
            }
            if (!retry.hasTimeToRetry(clock.nanos())) {
                throw timedOut(method, retry.finalError(error));
            }
            pause(retry.waitNanos(clock.nanos()));
        }
    }

    /** Every broker would report the same, until an operator frees space. */
    private static boolean isControllerDiskFull(MethodDescriptor<?, ?> method, FlotillaError error) {
        return error.code() == ErrorCode.KAFKA_STORAGE_ERROR
                && AdminServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    /** Makes one attempt, for a caller that chooses the broker of the next. */
    public <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request, Endpoint broker) {
        try {
            return attempt(method, request, broker, timeouts.attemptMs());
        } catch (StatusRuntimeException e) {
            channels.discardUnlessReady(broker);
            throw StatusErrors.ofFailure(e).exception();
        }
    }

    private <Q, A> A attempt(MethodDescriptor<Q, A> method, Q request, Endpoint broker, long timeoutMs) {
        CallOptions options = CallOptions.DEFAULT
                .withMaxInboundMessageSize(RESPONSE_BYTES_MAX)
                .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS);
        return ClientCalls.blockingUnaryCall(channels.to(broker), method, options, request);
    }

    private void putLast(Endpoint failed) {
        List<Endpoint> rotated = new ArrayList<>(brokers);
        rotated.remove(failed);
        rotated.add(failed);
        brokers = List.copyOf(rotated);
    }

    private FlotillaException timedOut(MethodDescriptor<?, ?> method, FlotillaError last) {
        return new FlotillaError(
                        last.code(),
                        method.getBareMethodName() + " did not succeed within default.api.timeout.ms "
                                + timeouts.callMs() + "; the last attempt failed with: " + last.message(),
                        last.outcome(),
                        last.leader(),
                        last.retryAfterMs())
                .exception();
    }

    private static void pause(long nanos) {
        try {
            TimeUnit.NANOSECONDS.sleep(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "interrupted between attempts")
                    .exception();
        }
    }
}
