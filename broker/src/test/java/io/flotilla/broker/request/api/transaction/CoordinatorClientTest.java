package io.flotilla.broker.request.api.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Callbacks that throw. All calls run on the test's thread. */
class CoordinatorClientTest implements TransactionCoordinationServiceGrpc.AsyncService {
    private static final Enlistment ENLISTMENT =
            new Enlistment("id", new ProducerIdAndEpoch(1, 0), Participants.ofGroup("g"), false);

    private final String name = InProcessServerBuilder.generateName();
    private final GrpcChannels channels = new GrpcChannels(
            endpoint -> InProcessChannelBuilder.forName(name).directExecutor().build());
    private final PartitionLoop loop = new PartitionLoop(LoopSettings.defaults(), new SystemClock());
    private final Server coordinator;
    private final CoordinatorClient client;

    CoordinatorClientTest() throws IOException {
        coordinator = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(TransactionCoordinationServiceGrpc.bindService(this))
                .build()
                .start();
        var topic = TopicImage.empty("__transaction_state", new TopicId(new UUID(1, 1)))
                .withPartition(0, new PartitionState(List.of(), List.of(), List.of(), 1, 0, 0, -1, PartitionPlan.NONE));
        MetadataImage image = MetadataImage.EMPTY
                .withFeatureLevel(FeatureRange.TRANSACTIONS)
                .withBrokers(BrokersImage.EMPTY.with(Cluster.broker(1, 1)))
                .withTopics(MetadataImage.EMPTY.topics().with(topic));
        var peers = new GrpcPeerClient(channels, () -> image, new SystemClock());
        var router = new Router<>(
                new CoordinatorLocator(InternalTopic.TRANSACTION_STATE, () -> image, (broker, listener) -> ""),
                CompletableFuture::new,
                new InFlightCalls(() -> image),
                peers.method(TransactionCoordinationServiceGrpc.getResolveMethod()));
        client = new CoordinatorClient(router, peers, loop);
    }

    @AfterEach
    void close() {
        channels.close();
        coordinator.shutdownNow();
    }

    @Test
    void exceptionsAreLoggedAndOtherCallersGetTheResult() {
        client.enlist(ENLISTMENT, this::throwOn, ResultCallback.of(this::throwOn, error -> {}));
        CompletableFuture<Long> other = CallbackFuture.of(reply -> client.enlist(ENLISTMENT, number -> {}, reply));

        List<String> logged = CapturedLog.during(CoordinatorClient.class, loop::runOne);

        assertThat(other).isCompletedWithValue(5L);
        assertThat(logged).hasSize(2).allMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void failedCallIsLoggedOnlyForTheCallbackThatThrows() {
        channels.close();
        client.enlist(ENLISTMENT, number -> {}, ResultCallback.of(number -> {}, this::throwOn));
        CompletableFuture<Long> other = CallbackFuture.of(reply -> client.enlist(ENLISTMENT, number -> {}, reply));

        assertThat(CapturedLog.during(CoordinatorClient.class, loop::runOne)).hasSize(1);
        assertThat(other).isCompletedExceptionally();
    }

    private void throwOn(Object argument) {
        throw new IllegalStateException("thrown by the test on " + argument);
    }

    @Override
    public void enlist(EnlistRequest request, StreamObserver<EnlistResponse> responses) {
        var response = EnlistResponse.newBuilder().setTransactionNumber(5);
        responses.onNext(response.build());
        responses.onNext(response.setConfirmed(true).build());
        responses.onCompleted();
    }
}
