package io.flotilla.broker.request.rpc;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lets a test use a generated stub's bidirectional stream with blocking calls. */
public final class StubStream<Q, A> {
    private static final int PATIENCE_SECONDS = 30;

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private volatile @Nullable Throwable failure;
    private StreamObserver<Q> requests;
    private ClientCallStreamObserver<Q> call;

    private StubStream() {}

    public static <Q, A> StubStream<Q, A> open(Function<StreamObserver<A>, StreamObserver<Q>> method) {
        StubStream<Q, A> stream = new StubStream<>();
        stream.requests = method.apply(stream.new Responses());
        return stream;
    }

    public void send(Q request) {
        requests.onNext(request);
    }

    public void finish() {
        requests.onCompleted();
    }

    public void cancel() {
        call.cancel("the test cancels", null);
    }

    /** The next response; fails if the stream ends or times out. */
    @SuppressWarnings("unchecked")
    public // every element other than a Status is a response
    A next() {
        Object next = take();
        if (next instanceof Status status) {
            throw new AssertionError("the stream ended: " + status);
        }
        return (A) next;
    }

    /** The stream's final status; fails if a response arrives instead. */
    public Status end() {
        Object next = take();
        if (next instanceof Status status) {
            return status;
        }
        throw new AssertionError("expected the end of the stream, but got " + next);
    }

    /** What the stub reported when the stream ended with an error. */
    public Throwable failure() {
        return Objects.requireNonNull(failure);
    }

    private Object take() {
        try {
            Object next = received.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
            if (next == null) {
                throw new AssertionError("nothing received for " + PATIENCE_SECONDS + " s");
            }
            return next;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    private final class Responses implements ClientResponseObserver<Q, A> {
        @Override
        public void beforeStart(ClientCallStreamObserver<Q> started) {
            call = started;
        }

        @Override
        public void onNext(A response) {
            received.add(response);
        }

        @Override
        public void onError(Throwable ended) {
            failure = ended;
            received.add(Status.fromThrowable(ended));
        }

        @Override
        public void onCompleted() {
            received.add(Status.OK);
        }
    }
}
