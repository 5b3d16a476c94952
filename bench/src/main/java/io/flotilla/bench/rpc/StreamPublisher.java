package io.flotilla.bench.rpc;

import io.flotilla.bench.load.LoadPublisher;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends on one PublishStream through a generated asynchronous stub. Responses are handled on the network thread, like
 * the callbacks of Kafka's producer; gRPC's default executor takes two thread hand-offs for each. Used by one thread.
 */
public final class StreamPublisher implements LoadPublisher {
    private final int messagesMax;
    private final Semaphore window;
    private final ManagedChannel channel;
    private final StreamObserver<PublishRequest> requests;
    private final String topic;
    private volatile @Nullable Throwable failure;

    /** @param messagesMax how many may be unacknowledged */
    public StreamPublisher(String broker, String topic, int messagesMax) {
        this.messagesMax = messagesMax;
        this.window = new Semaphore(messagesMax);
        this.channel = Stubs.channel(broker).directExecutor().build();
        this.topic = topic;
        this.requests = StreamServiceGrpc.newStub(channel).withWaitForReady().publishStream(new Responses());
    }

    @Override
    public void publish(List<byte[]> values) throws InterruptedException {
        acquire(1);
        requests.onNext(UnaryPublisher.request(topic, values));
    }

    @Override
    public void flush() throws InterruptedException {
        acquire(messagesMax);
        window.release(messagesMax);
    }

    private void acquire(int permits) throws InterruptedException {
        if (!window.tryAcquire(permits, 1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("PublishStream did not respond within 60 s");
        }
        if (failure != null) {
            throw new IllegalStateException("PublishStream failed: " + failure, failure);
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    private final class Responses implements StreamObserver<PublishResponse> {
        @Override
        public void onNext(PublishResponse response) {
            if (response.hasError()) {
                failure = new IllegalStateException(response.getError().toString());
            }
            window.release();
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
            window.release(messagesMax);
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("the broker ended the stream"));
        }
    }
}
