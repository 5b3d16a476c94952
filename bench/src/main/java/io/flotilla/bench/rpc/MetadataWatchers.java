package io.flotilla.bench.rpc;

import com.google.protobuf.Empty;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Many metadata watches of one topic on one broker. Used and closed by one thread. */
public final class MetadataWatchers implements AutoCloseable {
    private static final int WATCHES_PER_CHANNEL = 100;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private final int count;
    private volatile Expectation expectation;

    private record Expectation(String text, AtomicInteger watchers, CompletableFuture<Void> met) {
        Expectation(String text) {
            this(text, new AtomicInteger(), new CompletableFuture<>());
        }
    }

    /** Opens the watches, and expects their snapshots. */
    public MetadataWatchers(String broker, String topic, int count) {
        this.count = count;
        this.expectation = new Expectation(topic);
        // Empty keeps a response's fields undecoded. Decoding would cost more CPU than the broker's work.
        var watch = MetadataServiceGrpc.getWatchMethod();
        var method = watch.toBuilder(watch.getRequestMarshaller(), ProtoUtils.marshaller(Empty.getDefaultInstance()))
                .build();
        WatchRequest request = WatchRequest.newBuilder().addTopics(topic).build();
        for (int i = 0; i < count; i++) {
            if (i % WATCHES_PER_CHANNEL == 0) {
                channels.add(ManagedChannelBuilder.forTarget(broker)
                        .usePlaintext()
                        .directExecutor()
                        .build());
            }
            var call = channels.get(i / WATCHES_PER_CHANNEL).newCall(method, CallOptions.DEFAULT);
            ClientCalls.asyncServerStreamingCall(call, request, new Watcher());
        }
    }

    /** Expects a later response to contain the ASCII text. */
    public void expect(String text) {
        expectation = new Expectation(text);
    }

    /** Completes once every watch has received what is expected, and fails if one has ended. */
    public Future<?> received() {
        return CompletableFuture.anyOf(failure, expectation.met());
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    private final class Watcher implements StreamObserver<Empty> {
        private String seen = "";

        @Override
        public void onNext(Empty response) {
            Expectation expected = expectation;
            if (!seen.equals(expected.text())
                    && response.toByteString()
                            .toString(StandardCharsets.ISO_8859_1)
                            .contains(expected.text())) {
                seen = expected.text();
                if (expected.watchers().incrementAndGet() == count) {
                    expected.met().complete(null);
                }
            }
        }

        @Override
        public void onError(Throwable cause) {
            failure.completeExceptionally(cause);
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("the broker ended a watch"));
        }
    }
}
