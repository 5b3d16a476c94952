package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AssignedPartitions;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.testkit.internal.Await;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** A Consume call on a generated stub that keeps its responses. Closing it cancels the call. */
final class ConsumeStream implements StreamObserver<ConsumeResponse>, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<ConsumeResponse> responses = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Optional<FlotillaError>> end = new CompletableFuture<>();
    private final ClientCallStreamObserver<ConsumeRequest> requests;

    ConsumeStream(Channel channel, Subscribe.Builder subscribe) {
        this(StreamServiceGrpc.newStub(channel), subscribe);
    }

    ConsumeStream(StreamServiceGrpc.StreamServiceStub stub, Subscribe.Builder subscribe) {
        requests = (ClientCallStreamObserver<ConsumeRequest>) stub.consume(this);
        send(ConsumeRequest.newBuilder().setSubscribe(subscribe));
    }

    void send(ConsumeRequest.Builder request) {
        requests.onNext(request.build());
    }

    void ackAll() {
        long last = responses.stream()
                .mapToLong(ConsumeResponse::getDeliveryId)
                .max()
                .orElse(0);
        send(ConsumeRequest.newBuilder().setAck(last));
    }

    List<ConsumedRecord> records() {
        return responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }

    List<ConsumedRecord> awaitRecords(int count) {
        Await.until(count + " records", TIMEOUT, () -> records().size() >= count || end.isDone());
        assertThat(records())
                .as("records before %s", end.getNow(Optional.empty()))
                .hasSize(count);
        return records();
    }

    /** The responses that have records. */
    List<ConsumeResponse> deliveries() {
        return responses.stream()
                .filter(response -> response.getDeliveryId() > 0)
                .toList();
    }

    /** The number of partitions in the last assignment; -1 before the first. */
    int assigned() {
        return responses.stream()
                .filter(ConsumeResponse::hasAssignment)
                .mapToInt(response -> response.getAssignment().getTopicsList().stream()
                        .mapToInt(AssignedPartitions::getPartitionsCount)
                        .sum())
                .reduce(-1, (earlier, later) -> later);
    }

    void leave() {
        requests.onCompleted();
        Await.until("the stream ends", TIMEOUT, end::isDone);
        assertThat(end.join()).isEmpty();
    }

    FlotillaError awaitError() {
        Await.until("the stream fails", TIMEOUT, end::isDone);
        return end.join().orElseThrow();
    }

    @Override
    public void onNext(ConsumeResponse response) {
        responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
        end.complete(Optional.of(StatusErrors.ofFailure(failure)));
    }

    @Override
    public void onCompleted() {
        end.complete(Optional.empty());
    }

    @Override
    public void close() {
        requests.cancel("the test closed the stream", null);
    }
}
