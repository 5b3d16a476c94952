package io.flotilla.system.libraries;

import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.CreateProducerTokenResponse;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.Outcome;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.StubClient;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Forwards publish requests to a broker. It then reports a timeout for random partitions, although they have stored
 * their records, or loses the response. Only the broker's deduplication keeps a retry from storing them twice.
 */
final class StallingBroker implements AutoCloseable {
    private static final Error TIMEOUT = Error.newBuilder()
            .setReason("REQUEST_TIMED_OUT")
            .setMessage("some records failed; partition 0: not acknowledged in time")
            .setRetriable(true)
            .setOutcome(Outcome.OUTCOME_UNKNOWN)
            .build();

    private final AtomicInteger stalls = new AtomicInteger();
    private final Random random;
    private final StubClient broker;
    private final Server server;

    StallingBroker(String address) throws IOException {
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        random = new Random(seed);
        broker = new StubClient(address);
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new Streams())
                .addService(new Metadata())
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    int stalls() {
        return stalls.get();
    }

    private PublishResponse stall(PublishResponse stored) {
        if (random.nextInt(20) == 0) {
            throw Status.UNAVAILABLE.asRuntimeException();
        }
        Set<Integer> stalled = stored.getResultsList().stream()
                .map(result -> result.getPartition())
                .distinct()
                .filter(partition -> random.nextInt(4) == 0)
                .collect(Collectors.toSet());
        if (stalled.isEmpty() || stored.hasError()) {
            return stored;
        }
        stalls.incrementAndGet();
        PublishResponse.Builder response = stored.toBuilder().setError(TIMEOUT);
        response.getResultsBuilderList().stream()
                .filter(result -> stalled.contains(result.getPartition()))
                .forEach(result -> result.clearOffset().setError(TIMEOUT));
        return response.build();
    }

    private static <T> void respond(StreamObserver<T> call, Supplier<T> response) {
        try {
            call.onNext(response.get());
            call.onCompleted();
        } catch (StatusRuntimeException e) {
            call.onError(e);
        }
    }

    @Override
    public void close() {
        server.shutdownNow();
        broker.close();
    }

    private final class Streams extends StreamServiceGrpc.StreamServiceImplBase {
        @Override
        public void createProducerToken(
                CreateProducerTokenRequest request, StreamObserver<CreateProducerTokenResponse> call) {
            respond(call, () -> broker.streams().createProducerToken(request));
        }

        @Override
        public void publish(PublishRequest request, StreamObserver<PublishResponse> call) {
            respond(call, () -> stall(broker.streams().publish(request)));
        }
    }

    private final class Metadata extends MetadataServiceGrpc.MetadataServiceImplBase {
        @Override
        public void describe(
                MetadataServiceDescribeRequest request, StreamObserver<MetadataServiceDescribeResponse> call) {
            respond(call, () -> broker.metadata().describe(request));
        }
    }
}
