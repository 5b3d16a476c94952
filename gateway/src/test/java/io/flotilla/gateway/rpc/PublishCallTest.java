package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.publish.PublishSession;
import io.flotilla.gateway.publish.RawPublishRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PublishCallTest {
    private final List<CompletableFuture<PublishResponse>> pending = new ArrayList<>();
    private final List<PublishResponse> sent = new ArrayList<>();
    private final List<Status> closed = new ArrayList<>();
    private int requested;
    private int reservations;
    private long chargedBytes;
    private boolean ready = true;
    private boolean cancelled;
    private final PublishCall stream =
            new PublishCall(new RecordingCall(), new ManualSession(), Runnable::run, length -> 1);

    @Test
    void responsesKeepTheOrderOfRequestsAndPrecedeTheStatus() {
        stream.onMessage(List.of(request(1)));
        stream.onMessage(List.of(request(1)));
        stream.onHalfClose();

        pending.get(1).complete(response(1));
        assertThat(sent).isEmpty();
        assertThat(closed).isEmpty();

        pending.get(0).complete(response(0));
        assertThat(sent).containsExactly(response(0), response(1));
        assertThat(closed).containsExactly(Status.OK);
    }

    @Test
    void cancelledCallDoesNotEndWithOk() {
        stream.onMessage(List.of(request(1)));
        stream.onHalfClose();

        cancelled = true;
        pending.get(0).complete(response(0));

        assertThat(sent).isEmpty();
        assertThat(closed).isEmpty();
    }

    @Test
    void readingStopsAtTheByteLimitUntilAResponseIsSent() {
        stream.onMessage(List.of(request(PublishCall.BYTES_MAX / 2)));
        stream.onMessage(List.of(request(PublishCall.BYTES_MAX / 2)));
        assertThat(requested).isEqualTo(2);

        pending.get(0).complete(response(0));
        assertThat(requested).isEqualTo(3);
    }

    @Test
    void readingStopsAtTheRequestLimitIfTheClientDoesNotReadResponses() {
        ready = false;
        for (int i = 0; i < PublishCall.REQUESTS_MAX; i++) {
            stream.onMessage(List.of(request(1)));
            pending.get(i).complete(response(i));
        }
        assertThat(requested).isEqualTo(PublishCall.REQUESTS_MAX);
        assertThat(sent).isEmpty();

        ready = true;
        stream.onReady();
        assertThat(sent).hasSize(PublishCall.REQUESTS_MAX);
        assertThat(requested).isEqualTo(PublishCall.REQUESTS_MAX + 1);
    }

    @Test
    void requestsThatArriveTogetherArePublishedOnceAndCountSeparately() {
        Queue<Runnable> eventLoop = new ArrayDeque<>();
        requested = 0;
        var call = new PublishCall(new RecordingCall(), new ManualSession(), eventLoop::add, length -> 1);
        call.onMessage(List.of(request(1)));
        call.onMessage(List.of(request(1)));
        eventLoop.remove().run();
        assertThat(pending).hasSize(1);
        pending.get(0).complete(response(0).toBuilder().mergeFrom(response(1)).build());
        eventLoop.remove().run();
        assertThat(sent).containsExactly(response(0), response(1));

        for (int i = 0; i < PublishCall.REQUESTS_MAX; i++) {
            call.onMessage(List.of(request(1)));
        }

        assertThat(requested).isEqualTo(2 + PublishCall.REQUESTS_MAX);
    }

    @Test
    void joinedRequestsRespondSeparatelyAndTheLastReleasesTheirMemory() {
        stream.onMessage(List.of(request(1), request(2), request(3)));
        assertThat(chargedBytes).isEqualTo(3);

        pending.get(2).complete(response(2));
        pending.get(0).complete(response(0));
        assertThat(sent).containsExactly(response(0));
        assertThat(reservations).isOne();

        pending.get(1).complete(response(1));
        assertThat(sent).containsExactly(response(0), response(1), response(2));
        assertThat(reservations).isZero();
        assertThat(chargedBytes).isZero();
    }

    @Test
    void cancellationReachesTheSession() {
        stream.onMessage(List.of(request(1)));
        stream.onCancel();

        assertThat(pending.get(0)).isDone();
    }

    private static RawPublishRequest request(int bytes) {
        return RawPublishRequest.of(PublishRequest.newBuilder()
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])))
                .build());
    }

    private static PublishResponse response(long offset) {
        return PublishResponse.newBuilder()
                .addResults(PublishResult.newBuilder().setOffset(offset))
                .build();
    }

    private final class ManualSession implements PublishSession {
        @Override
        public CompletableFuture<PublishResponse> publish(RawPublishRequest request) {
            pending.add(new CompletableFuture<>());
            return pending.get(pending.size() - 1);
        }

        @Override
        public long overheadBytes(RawPublishRequest request) {
            return 1;
        }

        @Override
        public int sharedBytesMax(String topic) {
            return 1 << 20;
        }

        @Override
        public void cancel() {
            pending.forEach(response -> response.complete(PublishResponse.getDefaultInstance()));
        }
    }

    private final class RecordingCall extends ServerCall<List<RawPublishRequest>, PublishResponse>
            implements CallMemory {
        @Override
        public Attributes getAttributes() {
            return Attributes.newBuilder().set(CallMemory.ATTRIBUTE, this).build();
        }

        @Override
        public Runnable retainRequest() {
            reservations++;
            return () -> reservations--;
        }

        @Override
        public void charge(long bytes) {
            chargedBytes += bytes;
        }

        @Override
        public void release(long bytes) {
            chargedBytes -= bytes;
        }

        @Override
        public void request(int messages) {
            requested += messages;
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(PublishResponse message) {
            sent.add(message);
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closed.add(status);
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public MethodDescriptor<List<RawPublishRequest>, PublishResponse> getMethodDescriptor() {
            var method = StreamServiceGrpc.getPublishStreamMethod();
            return method.toBuilder(PublishCall.MARSHALLER, method.getResponseMarshaller())
                    .build();
        }
    }
}
