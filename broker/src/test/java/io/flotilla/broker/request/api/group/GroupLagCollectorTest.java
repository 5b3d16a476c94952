package io.flotilla.broker.request.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.assignor.UniformAssignor;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.ScriptedLog;
import io.flotilla.broker.loop.LoopSettings;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.membership.metadata.MetadataStage;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.partition.request.RecordingTransactionClient;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.broker.request.rpc.group.CoordinationService;
import io.flotilla.broker.request.rpc.replication.ReplicaAdmission;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.LagQuery;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.internal.v1.MeasureLagRequest;
import io.flotilla.proto.internal.v1.MeasureLagResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.v1.CommittedOffset;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.Error;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 coordinates all groups and leads orders-0 and orders-2. Broker 2 leads orders-1; orders-3 has no leader. */
class GroupLagCollectorTest {
    private static final long LOG_END = 10;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final PartitionLoop shardLoop = new PartitionLoop(LoopSettings.defaults(), loop);
    private final ScriptedLog log = new ScriptedLog();
    private final List<MetadataImage> image = new ArrayList<>(List.of(MetadataImage.EMPTY));
    private final CoordinatorLocator places = new CoordinatorLocator(
            InternalTopic.OFFSETS, this::image, (broker, listener) -> "client" + broker + ":9092");
    private final GroupCoordinatorService shards = new GroupCoordinatorService(
            new CoordinatorRuntime.Ports(1, List.of(shardLoop), loop, (partition, epoch) -> log, places),
            GroupSettings::defaults,
            List.of(new UniformAssignor()),
            GroupQuota.unlimited(),
            new RecordingTransactionClient());
    private final InFlightCalls calls = new InFlightCalls(this::image);
    private final MetadataStage stage = new MetadataStage(loop, shards, change -> {
        image.set(0, change.after());
        calls.onChange(change);
    });
    private final Leaders leaders = new Leaders();
    private final InProcessBroker internal = new InProcessBroker(
            leaders.bindService(),
            new CoordinationService(shards, new ReplicaAdmission(this::image, () -> 1)).bindService());
    private final GrpcChannels channels = new GrpcChannels(endpoint ->
            InProcessChannelBuilder.forName(internal.name()).directExecutor().build());
    private final GroupLagCollector lags = new GroupLagCollector(
            shards, new PartitionLagClient(new GrpcPeerClient(channels, this::image, loop), calls));

    /**
     * All logs end at 10. The oldest unread record of partition n is n + 1 seconds old. Partition 2 returns an error.
     */
    private static final class Leaders extends ReplicationServiceGrpc.ReplicationServiceImplBase {
        private final List<Integer> requested = new ArrayList<>();
        private boolean frozen;

        @Override
        public void measureLag(MeasureLagRequest request, StreamObserver<MeasureLagResponse> reply) {
            requested.add(request.getQueriesCount());
            if (frozen) {
                return;
            }
            reply.onNext(MeasureLagResponse.newBuilder()
                    .addAllResults(request.getQueriesList().stream()
                            .map(Leaders::result)
                            .toList())
                    .build());
            reply.onCompleted();
        }

        private static LagResult result(LagQuery query) {
            return query.getPartition() == 2
                    ? LagResult.newBuilder()
                            .setError(Error.newBuilder().setReason("OVERLOADED"))
                            .build()
                    : LagResult.newBuilder()
                            .setLogEndOffset(LOG_END)
                            .setAgeMs(query.getOffset() < LOG_END ? 1_000 * (query.getPartition() + 1) : 0)
                            .build();
        }
    }

    private MetadataImage image() {
        return image.get(0);
    }

    @BeforeEach
    void twoGroupsHaveCommitted() {
        stage.show(Cluster.threeBrokers());
        stage.show(Cluster.change(
                stage.applied().image(),
                Cluster.orders(
                        Cluster.led(1, 0, 0), Cluster.led(2, 0, 0), Cluster.led(1, 0, 0), Cluster.led(-1, 0, 0))));
        stage.show(Cluster.change(
                stage.applied().image(),
                Cluster.topic(InternalTopics.CONSUMER_OFFSETS, new TopicId(new UUID(7, 7)), Cluster.led(1, 5, 5))));
        settle();
        commit("billing", 3, 4, 5, 6);
        commit("shipping", 12, 10);
    }

    @AfterEach
    void close() {
        internal.close();
        channels.close();
    }

    private void settle() {
        do {
            loop.run();
        } while (shardLoop.runOne() > 0);
    }

    /** Commits the offsets for partitions 0, 1 and so on. */
    private void commit(String group, long... offsets) {
        List<OffsetCommit.Entry> entries = new ArrayList<>();
        for (int partition = 0; partition < offsets.length; partition++) {
            entries.add(new OffsetCommit.Entry(
                    new NamedTopic("orders", Optional.empty()),
                    partition,
                    OptionalLong.of(offsets[partition]),
                    OptionalInt.empty(),
                    ""));
        }
        CallbackFuture<List<OffsetResult>> reply = new CallbackFuture<>();
        shards.commit(new OffsetCommit(group, "", 0, entries), "User:test", reply);
        settle();
        assertThat(reply.future().join()).allMatch(result -> result.error().isEmpty());
    }

    private <T> T await(CompletableFuture<T> future) {
        settle();
        assertThat(future).isCompleted();
        return future.join();
    }

    @Test
    void sendsOneRequestPerLeaderAndOmitsPartlyMeasuredTopics() {
        commit("returns", 3, 4);

        assertThat(await(lags.measure()))
                .as("billing is omitted because two of its partitions cannot be measured")
                .containsExactly(
                        new GroupLag("returns", "orders", 0, 7, 1_000),
                        new GroupLag("returns", "orders", 1, 6, 2_000),
                        new GroupLag("shipping", "orders", 0, 0, 0),
                        new GroupLag("shipping", "orders", 1, 0, 0));
        assertThat(leaders.requested).containsExactly(3, 2);
    }

    @Test
    void asksTheNewLeadersOnceFrozenOnesAreReplaced() {
        leaders.frozen = true;
        var measured = lags.measure();
        settle();
        leaders.frozen = false;

        stage.show(Cluster.change(
                image(),
                Cluster.orders(
                        Cluster.led(3, 1, 1), Cluster.led(3, 1, 1), Cluster.led(3, 1, 1), Cluster.led(-1, 0, 0))));

        assertThat(await(measured)).contains(new GroupLag("shipping", "orders", 0, 0, 0));
    }

    @Test
    void brokerThatCoordinatesNoGroupSendsNoLagRequests() {
        stage.show(Cluster.change(
                stage.applied().image(),
                Cluster.topic(InternalTopics.CONSUMER_OFFSETS, new TopicId(new UUID(7, 7)), Cluster.led(2, 6, 6))));
        assertThat(await(lags.measure())).isEmpty();
        assertThat(leaders.requested).isEmpty();
    }

    @Test
    void describeIncludesLagOnlyIfRequested() {
        var peers = new GrpcPeerClient(channels, this::image, loop);
        var router = new GroupAdminClient(
                new Router<>(
                        places,
                        CompletableFuture::new,
                        calls,
                        peers.method(CoordinationServiceGrpc.getCoordinateMethod())),
                peers);
        DescribeGroupsRequest request =
                DescribeGroupsRequest.newBuilder().addGroups("billing").build();
        CallContext caller = CallContext.internal("test");

        assertThat(await(router.describe(request, caller)).getGroups(0).getOffsetsList())
                .hasSize(4)
                .noneMatch(CommittedOffset::hasLag);
        assertThat(leaders.requested).isEmpty();

        List<CommittedOffset> measured = await(
                        router.describe(request.toBuilder().setWithLag(true).build(), caller))
                .getGroups(0)
                .getOffsetsList();
        assertThat(measured).extracting(CommittedOffset::hasLag).containsExactly(true, true, false, false);
        assertThat(measured.get(0).getLag().getLogEndOffset()).isEqualTo(LOG_END);
        assertThat(measured.get(0).getLag().getRecords()).isEqualTo(7);
        assertThat(measured.get(1).getLag().getAgeMs()).isEqualTo(2_000);
    }
}
