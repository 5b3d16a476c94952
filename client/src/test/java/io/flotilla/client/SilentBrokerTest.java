package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.fake.FakeCluster;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.DescribeStoreResponse;
import io.flotilla.proto.v1.GrantLeaseRequest;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.LockRequest;
import io.flotilla.proto.v1.LockResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls without a deadline, on the only bootstrap server. It still answers pings, so only its fencing ends them. */
@Tag("system")
class SilentBrokerTest {
    private static final int SILENT = 1;

    /** The broker of each lock request or queue stream. */
    private final BlockingQueue<Integer> called = new LinkedBlockingQueue<>();

    private final BlockingQueue<StreamObserver<ReceiveStreamResponse>> streams = new LinkedBlockingQueue<>();
    private final BlockingQueue<Acknowledgement> acknowledgements = new LinkedBlockingQueue<>();

    private final FakeCluster cluster = new FakeCluster(3, id -> List.of(new Store(id), new Queues(id)));

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void lockRequestMovesOnceItsBrokerIsFenced() throws Exception {
        try (var kv = new Kv(Map.of("bootstrap.servers", cluster.endpoint(SILENT)))) {
            KvLease lease = kv.lease(Duration.ofHours(1));
            var lock = CompletableFuture.supplyAsync(() -> kv.lock("leader", lease));
            assertThat(nextCall()).isEqualTo(SILENT);

            cluster.freeze(SILENT);
            cluster.fence(SILENT);

            assertThat(lock.get(20, TimeUnit.SECONDS).token()).isEqualTo(7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost"})
    void queueStreamMovesOnceItsBrokerIsFenced(String bootstrapHost) throws Exception {
        cluster.topic("jobs", 1);
        String bootstrap = cluster.endpoint(SILENT).replace("127.0.0.1", bootstrapHost);
        try (var consumer = new QueueConsumer(Map.of("bootstrap.servers", bootstrap, "group.id", "jobs"))) {
            consumer.subscribe(List.of("jobs"));
            assertThat(consumer.poll(Duration.ZERO)).isEmpty();
            assertThat(nextCall()).isEqualTo(SILENT);

            cluster.freeze(SILENT);
            cluster.moveLeader("jobs", 0, 2);
            cluster.fence(SILENT);

            assertThat(nextCall()).isEqualTo(2);
        }
    }

    @Test
    void jobThatWasNotPolledWhenItsBrokerFailedLosesNoAttempt() throws Exception {
        cluster.topic("jobs", 1);
        try (var consumer = new QueueConsumer(Map.of("bootstrap.servers", cluster.bootstrap(), "group.id", "jobs"))) {
            consumer.subscribe(List.of("jobs"));
            assertThat(consumer.poll(Duration.ZERO)).isEmpty();
            var delivery = ReceiveStreamResponse.newBuilder();
            delivery.addRecordsBuilder()
                    .setReceipt("receipt")
                    .getRecordBuilder()
                    .setTopic("jobs");

            StreamObserver<ReceiveStreamResponse> stream = streams.take();
            stream.onNext(delivery.build());
            stream.onError(Status.UNAVAILABLE.asException());

            assertThat(acknowledgements.poll(20, TimeUnit.SECONDS).getType().name())
                    .isEqualTo("ACKNOWLEDGE_TYPE_POSTPONE");
        }
    }

    private Integer nextCall() throws InterruptedException {
        return called.poll(20, TimeUnit.SECONDS);
    }

    private static <R> void respond(StreamObserver<R> responses, R response) {
        responses.onNext(response);
        responses.onCompleted();
    }

    private final class Store extends KvServiceGrpc.KvServiceImplBase {
        private final int broker;

        Store(int broker) {
            this.broker = broker;
        }

        @Override
        public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> responses) {
            var endpoints = List.of(cluster.bootstrap().split(",", -1));
            respond(
                    responses,
                    DescribeStoreResponse.newBuilder()
                            .addAllBrokerEndpoints(endpoints)
                            .build());
        }

        @Override
        public void grantLease(GrantLeaseRequest request, StreamObserver<GrantLeaseResponse> responses) {
            respond(
                    responses,
                    GrantLeaseResponse.newBuilder().setTtlMs(request.getTtlMs()).build());
        }

        @Override
        public void lock(LockRequest request, StreamObserver<LockResponse> responses) {
            called.add(broker);
            if (broker != SILENT) {
                var token = LockToken.newBuilder().setName(request.getName()).setToken(7);
                respond(responses, LockResponse.newBuilder().setLock(token).build());
            }
        }
    }

    private final class Queues extends StreamServiceGrpc.StreamServiceImplBase {
        private final int broker;

        Queues(int broker) {
            this.broker = broker;
        }

        @Override
        public StreamObserver<ReceiveStreamRequest> receiveStream(StreamObserver<ReceiveStreamResponse> responses) {
            called.add(broker);
            streams.add(responses);
            return new StreamObserver<>() {
                private long requests = -1; // the subscription does not count

                @Override
                public void onNext(ReceiveStreamRequest request) {
                    acknowledgements.addAll(request.getAcknowledgementsList());
                    requests++;
                    if (request.getAcknowledgementsCount() > 0) {
                        responses.onNext(ReceiveStreamResponse.newBuilder()
                                .setConfirmedRequest(requests)
                                .addResults(AcknowledgeResult.getDefaultInstance())
                                .build());
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }
    }
}
