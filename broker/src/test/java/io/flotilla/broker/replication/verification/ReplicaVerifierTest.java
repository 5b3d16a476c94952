package io.flotilla.broker.replication.verification;

import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static io.flotilla.broker.request.rpc.admin.AdminServiceTest.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.controller.GrpcControllerForwarder;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.membership.registration.ActiveController;
import io.flotilla.broker.membership.registration.GrpcControllerClient;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.admin.LogLevels;
import io.flotilla.broker.request.api.admin.StaticBrokerConfig;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.broker.request.rpc.admin.AdminService;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ReplicaDigest;
import io.flotilla.proto.v1.VerifyReplicasRequest;
import io.flotilla.proto.v1.VerifyReplicasResponse;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplicaVerifierTest {
    private final Queue<CompletableFuture<ShareResponse>> coordinator = new ArrayDeque<>();
    private MetadataImage image =
            change(threeBrokers(), orders(led(1, 0, 0), led(2, 0, 0))).after();
    private final SimulatedLoop loop = new SimulatedLoop();
    private final Map<Integer, Replica> replicas = new TreeMap<>();
    private final GrpcChannels channels = new GrpcChannels(endpoint -> replicas.entrySet().stream()
            .filter(replica -> node(replica.getKey()).equals(endpoint))
            .map(replica -> InProcessChannelBuilder.forName(
                            replica.getValue().host.name())
                    .directExecutor()
                    .build())
            .findFirst()
            .orElseGet(() -> InProcessChannelBuilder.forName("nobody").build()));
    private final InProcessBroker broker = new InProcessBroker(AdminService.definition(
            new AdminApi(
                    new GrpcControllerForwarder(
                            loop,
                            loop,
                            new GrpcControllerClient(channels, new ActiveController(List.of(node(1))), 1, 1_000)),
                    new RevisionWaiter(new MetadataStage(loop).applied(), loop, loop),
                    new GrpcPeerClient(channels, () -> image, loop),
                    new InFlightCalls(() -> image),
                    () -> image,
                    new StaticBrokerConfig(1, List.of(), List.of()),
                    LogLevels.NONE,
                    loop,
                    loop,
                    Authorizer.DISABLED,
                    new ClientQuotas(Optional::empty, loop),
                    group -> CompletableFuture.completedFuture(Set.of()),
                    request -> coordinator.remove(),
                    (group, source, filter, caller) -> CompletableFuture.completedFuture(Optional.empty()),
                    Optional.empty()),
            "CLIENT",
            loop));
    private final AdminServiceGrpc.AdminServiceFutureStub admin = AdminServiceGrpc.newFutureStub(broker.channel());

    /** A fake replica whose digest is its range plus a suffix. */
    private static final class Replica extends ReplicationServiceGrpc.ReplicationServiceImplBase {
        final InProcessBroker host = new InProcessBroker(bindService());
        final List<DigestReplicaRequest> requested = new ArrayList<>();
        final long start;
        final long end;
        String suffix = "same";
        /** The replica has removed records below this offset. */
        long cleanedEnd;

        boolean more;
        FlotillaError error;
        Executor disk = Runnable::run;

        Replica(long start, long end) {
            this.start = start;
            this.end = end;
        }

        @Override
        public void digestReplica(DigestReplicaRequest request, StreamObserver<DigestReplicaResponse> response) {
            requested.add(request);
            disk.execute(() -> respond(request, response));
        }

        private void respond(DigestReplicaRequest request, StreamObserver<DigestReplicaResponse> response) {
            if (error != null) {
                response.onError(StatusErrors.toStatus(error));
                return;
            }
            long from = request.getStartOffset() < 0 ? start : request.getStartOffset();
            long to = request.getEndOffset() < 0 ? end : request.getEndOffset();
            boolean cleaned = cleanedEnd
                    > (request.getFinishedCount() == 0
                            ? 0
                            : request.getFinished(0).getEndOffset());
            response.onNext(DigestReplicaResponse.newBuilder()
                    .setStartOffset(from)
                    .setEndOffset(to)
                    .setSha256(ByteString.copyFromUtf8(from + ".." + to + (cleaned ? "cleaned" : suffix)))
                    .setCleaned(cleaned)
                    .setMore(more && request.getBytesMax() > 0)
                    .build());
            response.onCompleted();
        }
    }

    @AfterEach
    void close() {
        replicas.values().forEach(replica -> replica.host.close());
        channels.close();
        broker.close();
    }

    @Test
    void replicasWithEqualRangesAreReadOnce() throws Exception {
        replicas(new Replica(0, 90), new Replica(0, 90), new Replica(0, 90));

        VerifyReplicasResponse response = verify(0).get();

        assertThat(response.getDigestsList())
                .extracting(ReplicaDigest::getBrokerId)
                .containsExactly(1, 2, 3);
        assertThat(response.getDigestsList())
                .extracting(digest -> digest.getSha256().toStringUtf8())
                .containsOnly("0..90same");
        assertThat(replicas.get(1).requested).singleElement().satisfies(request -> {
            assertThat(request.getClusterId()).isEqualTo("c1");
            assertThat(request.getStartOffset()).isEqualTo(-1);
        });
    }

    @Test
    void replicasWithDifferentRangesAreComparedOverTheirOverlap() throws Exception {
        replicas(new Replica(5, 90), new Replica(0, 80), new Replica(0, 90));
        replicas.get(3).suffix = "corrupt";

        VerifyReplicasResponse response = verify(0).get();

        assertThat(response.getDigestsList())
                .extracting(digest -> digest.getSha256().toStringUtf8())
                .containsExactly("5..80same", "5..80same", "5..80corrupt");
    }

    @Test
    void cancelledRequestStartsNoFurtherRound() {
        replicas(new Replica(5, 90), new Replica(0, 80), new Replica(0, 90));
        var responses = new ArrayDeque<Runnable>();
        replicas.get(1).disk = responses::add;

        verify(0).cancel(true);
        responses.remove().run();

        assertThat(replicas.get(2).requested).hasSize(1);
    }

    @Test
    void unreadableReplicaReturnsItsErrorAndTheOthersAreCompared() throws Exception {
        replicas(new Replica(0, 90), new Replica(0, 90), new Replica(0, 90));
        replicas.get(2).error = FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "bad sector");
        replicas.remove(3).host.close();

        VerifyReplicasResponse response = verify(0).get();

        assertThat(response.getDigests(0).getEndOffset()).isEqualTo(90);
        assertThat(Errors.ofMessage(response.getDigests(1).getError())).isEqualTo(replicas.get(2).error);
        assertThat(response.getDigests(2).getError().getReason()).isEqualTo("REQUEST_TIMED_OUT");
    }

    @Test
    void byteLimitOnOneReplicaShortensTheRangeForAllAndSetsMore() throws Exception {
        replicas(new Replica(0, 90), new Replica(0, 80), new Replica(0, 90));
        replicas.get(2).more = true;

        VerifyReplicasResponse response = admin.verifyReplicas(VerifyReplicasRequest.newBuilder()
                        .setTopic("orders")
                        .addPartitions(1)
                        .putStartOffsets(1, 40)
                        .setPartitionBytesMax(1_000)
                        .build())
                .get();

        assertThat(replicas.get(1).requested)
                .extracting(DigestReplicaRequest::getStartOffset, DigestReplicaRequest::getBytesMax)
                .containsExactly(tuple(40L, 1_000L), tuple(40L, 0L));
        assertThat(response.getDigestsList())
                .allMatch(ReplicaDigest::getMore)
                .extracting(digest -> digest.getSha256().toStringUtf8())
                .containsOnly("40..80same");
    }

    @Test
    void allPartitionsAreComparedByDefault() throws Exception {
        replicas(new Replica(0, 90), new Replica(0, 90), new Replica(0, 90));

        assertThat(verify().get().getDigestsList())
                .extracting(ReplicaDigest::getPartition)
                .containsExactly(0, 0, 0, 1, 1, 1);
    }

    @Test
    void unknownTopicOrPartitionIsRejected() {
        assertThat(failure(verify(2)).message()).isEqualTo("topic orders has partitions 0 to 1, not 2");
        ListenableFuture<?> absent = admin.verifyReplicas(
                VerifyReplicasRequest.newBuilder().setTopic("absent").build());
        assertThat(failure(absent).code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void queueIsComparedWithoutFinishedRecordsEvenIfMoreFinishMeanwhile() throws Exception {
        queueWithOneReplicaCleanedTo(50);
        replicas.values().forEach(replica -> replica.more = true);
        finish(40, 50);

        var request = VerifyReplicasRequest.newBuilder()
                .setTopic("orders")
                .addPartitions(0)
                .setPartitionBytesMax(1_000);

        assertThat(admin.verifyReplicas(request.build()).get().getDigestsList())
                .allMatch(ReplicaDigest::getMore)
                .extracting(digest -> digest.getSha256().toStringUtf8())
                .containsOnly("0..90same");
    }

    @Test
    void replicaOfAQueueThatLacksAnUnfinishedRecordDiffers() throws Exception {
        queueWithOneReplicaCleanedTo(50);
        finish(40, 40, 40);

        assertThat(verify(0).get().getDigestsList())
                .extracting(digest -> digest.getSha256().toStringUtf8())
                .containsExactly("0..90same", "0..90cleaned", "0..90same");
    }

    @Test
    void cleanedQueueWithoutACoordinatorReturnsTheError() throws Exception {
        queueWithOneReplicaCleanedTo(50);
        var error = FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "no leader");
        coordinator.add(CompletableFuture.failedFuture(error.exception()));

        assertThat(verify(0).get().getDigestsList())
                .extracting(digest -> Errors.ofMessage(digest.getError()))
                .containsOnly(error);
    }

    private void queueWithOneReplicaCleanedTo(long offset) {
        var topic = image.topics().named("orders").orElseThrow();
        image = image.withTopics(
                image.topics().with(topic.withConfig("retention.share.groups", Optional.of("orders"))));
        replicas(new Replica(0, 90), new Replica(0, 90), new Replica(0, 90));
        replicas.get(2).cleanedEnd = offset;
    }

    private void finish(long... ends) {
        for (long end : ends) {
            var response = ShareResponse.newBuilder();
            response.getFinishedBuilder().setEndOffset(end);
            coordinator.add(CompletableFuture.completedFuture(response.build()));
        }
    }

    private void replicas(Replica... inOrder) {
        for (int i = 0; i < inOrder.length; i++) {
            replicas.put(i + 1, inOrder[i]);
        }
    }

    private ListenableFuture<VerifyReplicasResponse> verify(Integer... partitions) {
        return admin.verifyReplicas(VerifyReplicasRequest.newBuilder()
                .setTopic("orders")
                .addAllPartitions(List.of(partitions))
                .build());
    }
}
