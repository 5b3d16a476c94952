package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.fake.FakeCluster;
import io.flotilla.client.fake.Fault;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.FetchResponse;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients back off from an overloaded broker, and keep reading responses so that flow control never blocks it. */
@Timeout(60)
@Tag("system")
class OverloadTest {
    private static final String TOPIC = "songs";
    private static final long RETRY_AFTER_MS = 200;
    private static final FlotillaError OVERLOADED =
            FlotillaError.notApplied(ErrorCode.OVERLOADED, "at the limit").withRetryAfterMs(RETRY_AFTER_MS);

    @Test
    void rejectedCallsAreRetriedAfterTheBrokersRetryDelay() {
        assertRetries(StatusErrors.toStatus(OVERLOADED), RETRY_AFTER_MS);
    }

    @Test
    void aStatusWithoutDetailsIsRetriedWithBackoff() {
        assertRetries(Status.RESOURCE_EXHAUSTED.asRuntimeException(new Metadata()), 32); // 2 * 20 ms, less jitter
    }

    /** Rejects the first two calls of every method. */
    private static void assertRetries(StatusRuntimeException rejection, long secondPauseMsMin) {
        Map<String, List<Long>> calls = new ConcurrentHashMap<>();
        ServerInterceptor limit = new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                List<Long> nanos = calls.computeIfAbsent(
                        call.getMethodDescriptor().getBareMethodName(), name -> new CopyOnWriteArrayList<>());
                nanos.add(System.nanoTime());
                if (nanos.size() > 2) {
                    return next.startCall(call, headers);
                }
                Metadata trailers = new Metadata();
                trailers.merge(rejection.getTrailers());
                call.close(rejection.getStatus(), trailers);
                return new ServerCall.Listener<>() {};
            }
        };
        try (FakeCluster cluster = new FakeCluster(1, limit).topic(TOPIC, 1)) {
            assertRoundTrip(cluster);
        }

        calls.remove("Describe"); // a liveness probe, which is not retried
        assertThat(calls)
                .containsKeys("Produce", "Fetch", "Watch", "Join", "InitProducer", "ListOffsets", "CommitOffsets")
                .allSatisfy((method, nanos) -> assertThat(TimeUnit.NANOSECONDS.toMillis(nanos.get(2) - nanos.get(1)))
                        .as(method)
                        .isGreaterThanOrEqualTo(secondPauseMsMin));
    }

    @Test
    void requestsRejectedOnAnOpenStreamAreRetried() {
        AtomicInteger fetches = new AtomicInteger();
        ServerInterceptor limit = onFetchResponse((call, response) -> fetches.incrementAndGet() > 2
                ? response
                : response.toBuilder()
                        .clearBatches()
                        .setError(Errors.toMessage(OVERLOADED))
                        .build());
        try (FakeCluster cluster = new FakeCluster(1, limit).topic(TOPIC, 1)) {
            assertRoundTrip(cluster.fault(TOPIC, 0, new Fault.Reject(ErrorCode.OVERLOADED)));
        }
    }

    private static void assertRoundTrip(FakeCluster cluster) {
        try (Producer producer = producer(cluster);
                Consumer consumer = consumer(cluster)) {
            producer.send(ProducerRecord.of(TOPIC, null, "value")).join();
            consumer.subscribe(List.of(TOPIC));
            assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
        }
        assertThat(cluster.committed("billing", TOPIC, 0)).isEqualTo(1);
    }

    /** The responses are more than twice the client's flow control window. */
    @Test
    void responsesAreReadAlthoughTheApplicationDoesNotPoll() {
        int count = 20;
        List<ServerCall<?, ?>> responded = new CopyOnWriteArrayList<>();
        ServerInterceptor observer = onFetchResponse((call, response) -> {
            if (response.getBatchesCount() > 0) {
                responded.add(call);
            }
            return response;
        });
        try (FakeCluster cluster = new FakeCluster(1, observer).topic(TOPIC, count);
                Producer producer = producer(cluster);
                Consumer consumer = consumer(cluster)) {
            List<TopicPartition> partitions = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord(TOPIC, i, null, null, new byte[1_000_000], List.of()))
                        .join();
                partitions.add(new TopicPartition(TOPIC, i));
            }

            consumer.assign(partitions);

            while (responded.size() < count || !responded.stream().allMatch(ServerCall::isReady)) {
                assertThat(Thread.interrupted())
                        .as("timed out with unread responses")
                        .isFalse();
                LockSupport.parkNanos(1_000_000);
            }
            assertThat(responded).hasSize(count);
        }
    }

    private static ServerInterceptor onFetchResponse(BiFunction<ServerCall<?, ?>, FetchResponse, FetchResponse> map) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                ServerCall<Q, A> mapped = new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked")
                    public void sendMessage(A message) {
                        super.sendMessage(
                                message instanceof FetchResponse fetch ? (A) map.apply(call, fetch) : message);
                    }
                };
                return next.startCall(mapped, headers);
            }
        };
    }

    private static Producer producer(FakeCluster cluster) {
        return new Producer(Map.of("bootstrap.servers", cluster.bootstrap()));
    }

    private static Consumer consumer(FakeCluster cluster) {
        return new Consumer(Map.of(
                "bootstrap.servers", cluster.bootstrap(), "group.id", "billing", "auto.offset.reset", "earliest"));
    }
}
