package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeOperation.OperationCase;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.BalanceLeadersCommand;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.Command.CommandCase;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.proto.internal.v1.LostReplica;
import io.flotilla.proto.internal.v1.NoopCommand;
import io.flotilla.proto.internal.v1.ReportLostReplicasCommand;
import io.flotilla.proto.internal.v1.SetStaticConfigsCommand;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A command with an unknown outcome may be retried at any time through any leader, after Raft's retry cache has
 * expired. So every command type must be idempotent, and a new type needs a case here.
 */
class IdempotenceTest {
    private final TestCluster cluster = TestCluster.of(3);
    private final TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

    @ParameterizedTest
    @EnumSource(value = CommandCase.class, mode = EnumSource.Mode.EXCLUDE, names = "COMMAND_NOT_SET")
    void retriedCommandChangesNothing(CommandCase kind) {
        Command.Builder command = command(kind);
        assertThat(command.getCommandCase()).isEqualTo(kind);
        CommandResult first = cluster.accepted(command);
        MetadataImage once = cluster.image();

        CommandResult again = cluster.run(command);

        switch (kind) {
            case ALLOCATE_PRODUCER_IDS -> {
                // Wastes a block, but allocates no id twice.
                assertThat(cluster.image().nextProducerId()).isEqualTo(once.nextProducerId() + 1000);
                assertThat(again.getAllocateProducerIds().getFirstProducerId())
                        .isNotEqualTo(first.getAllocateProducerIds().getFirstProducerId());
            }
            case ALTER_PARTITION -> {
                // Compare-and-set: the retry fails, and the leader gets the new state from the feed.
                assertThat(cluster.image()).isSameAs(once);
                assertThat(again.getAlterPartition().getResults(0).getError().getReason())
                        .isEqualTo("INVALID_UPDATE_VERSION");
            }
            default -> {
                assertThat(cluster.image()).isSameAs(once);
                assertThat(again).isEqualTo(first);
            }
        }
    }

    private Command.Builder unfence() {
        cluster.fence(1);
        Command.Builder unfence = Command.newBuilder();
        unfence.getUnfenceBrokerBuilder().setBrokerId(1).setBrokerEpoch(cluster.epoch(1));
        return unfence;
    }

    private static Command.Builder registerController(int id) {
        Command.Builder register = Command.newBuilder();
        register.getRegisterControllerBuilder()
                .setClusterId("c1")
                .getStaticConfigBuilder()
                .setNodeId(id)
                .setController(true)
                .putValues("num.partitions", "4");
        return register;
    }

    private Command.Builder unregisterController() {
        cluster.accepted(registerController(7));
        cluster.accepted(registerController(8));
        Command.Builder unregister = Command.newBuilder();
        unregister.getUnregisterControllersBuilder().addNodeIds(7);
        return unregister;
    }

    private Command.Builder command(CommandCase kind) {
        return switch (kind) {
            case BOOTSTRAP ->
                Command.newBuilder()
                        .setBootstrap(BootstrapCommand.newBuilder()
                                .setClusterId("c1")
                                .setHistoryId("h2")
                                .setFeatureLevel(1));
            case REGISTER_BROKER -> TestCluster.register(cluster.newIncarnation(2, false));
            case FENCE_BROKERS ->
                Command.newBuilder()
                        .setFenceBrokers(FenceBrokersCommand.newBuilder()
                                .addBrokers(BrokerToFence.newBuilder()
                                        .setBrokerId(1)
                                        .setBrokerEpoch(cluster.epoch(1))));
            case UNFENCE_BROKER -> unfence();
            case BEGIN_SHUTDOWN -> {
                Command.Builder shutdown = Command.newBuilder();
                shutdown.getBeginShutdownBuilder().setBrokerId(1).setBrokerEpoch(cluster.epoch(1));
                yield shutdown;
            }
            case ALTER_PARTITION -> cluster.alter(1, cluster.proposal(topic, 1, 2));
            case CREATE_TOPICS -> {
                Command.Builder create = TestCluster.create(cluster.newTopic("payments"));
                create.getCreateTopicsBuilder().setRequestId(TestCluster.requestId(1));
                yield create;
            }
            case DELETE_TOPICS ->
                Command.newBuilder()
                        .setDeleteTopics(DeleteTopicsCommand.newBuilder()
                                .setRequestId(TestCluster.requestId(2))
                                .addTopics(TopicToRemove.newBuilder().setName("orders")));
            case ALLOCATE_PRODUCER_IDS ->
                Command.newBuilder()
                        .setAllocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                                .setBrokerId(1)
                                .setBrokerEpoch(cluster.epoch(1)));
            case REPORT_LOST_REPLICAS ->
                Command.newBuilder()
                        .setReportLostReplicas(ReportLostReplicasCommand.newBuilder()
                                .setBrokerId(1)
                                .setBrokerEpoch(cluster.epoch(1))
                                .addReplicas(LostReplica.newBuilder()
                                        .setTopicId(Ids.bytes(topic))
                                        .setLogRevision(cluster.image().revision())));
            case ALTER_TOPIC_CONFIGS -> cluster.config(topic, "min.insync.replicas", "1");
            case REGISTER_CONTROLLER -> registerController(7);
            case UNREGISTER_CONTROLLERS -> unregisterController();
            case NOOP -> Command.newBuilder().setNoop(NoopCommand.getDefaultInstance());
            case COMPARE_IMAGES -> ImageDigest.comparison(cluster.image());
            case ADMINISTER ->
                Operations.command(operation(OperationCase.CREATE_PARTITIONS).setRequestId(TestCluster.requestId(5)));
            case SET_STATIC_CONFIGS -> setStaticConfigs();
            case REPLACE_LEADERS -> cluster.replaceLeader(topic, 2);
            case BALANCE_LEADERS -> balance();
            case MOVE_REPLICAS -> moveReplicas();
            case COMMAND_NOT_SET -> throw new AssertionError("not a command");
        };
    }

    @ParameterizedTest
    @EnumSource(value = OperationCase.class, mode = EnumSource.Mode.EXCLUDE, names = "OPERATION_NOT_SET")
    void retriedOperationGetsTheOriginalResponse(OperationCase kind) {
        Command.Builder command = Operations.command(operation(kind).setRequestId(TestCluster.requestId(3)));

        CommandResult first = cluster.accepted(command);
        MetadataImage once = cluster.image();
        CommandResult again = cluster.accepted(command);

        assertThat(first.getAdminister().getResultCase().getNumber()).isEqualTo(kind.getNumber());
        assertThat(once.revision()).isEqualTo(first.getRevision());
        assertThat(cluster.image()).isSameAs(once);
        assertThat(again).isEqualTo(first);
    }

    @Test
    void requestIdReusedForAnotherOperationIsRejected() {
        cluster.accepted(
                Operations.command(operation(OperationCase.CREATE_PARTITIONS).setRequestId(TestCluster.requestId(4))));

        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                Operations.command(operation(OperationCase.ALTER_CONFIGS).setRequestId(TestCluster.requestId(4))));
    }

    private AdministrativeOperation.Builder operation(OperationCase kind) {
        return switch (kind) {
            case ELECT_LEADERS -> {
                cluster.fence(1);
                cluster.unfence(1);
                cluster.shrinkOrExpand(topic, 1, 2, 3);
                yield Operations.elect(ElectionType.ELECTION_TYPE_PREFERRED, "orders");
            }
            case ALTER_CONFIGS -> Operations.topicConfig("orders", "min.insync.replicas", "1");
            case CREATE_PARTITIONS -> Operations.partitions("orders", 2);
            case ALTER_PARTITION_REASSIGNMENTS -> Operations.reassign("orders", 0, List.of(1, 2));
            case UPDATE_FEATURES ->
                AdministrativeOperation.newBuilder()
                        .setUpdateFeatures(UpdateFeaturesRequest.newBuilder().setLevel(2));
            case ALTER_SECURITY -> {
                cluster.accepted(Operations.command(AdministrativeOperation.newBuilder()
                        .setUpdateFeatures(UpdateFeaturesRequest.newBuilder().setLevel(7))));
                yield AdministrativeOperation.newBuilder().setAlterSecurity(Operations.createAcls(0, 1));
            }
            case GROW_OFFSETS_TOPIC -> {
                cluster.topic("__consumer_offsets", Map.of(), 1);
                yield Operations.growOffsetsTopic();
            }
            case REBALANCE -> Operations.rebalance();
            case UNREGISTER_BROKER -> Operations.unregister(3);
            case MIRROR -> {
                var operation = AdministrativeOperation.newBuilder();
                operation
                        .getMirrorBuilder()
                        .setName("old")
                        .setSourceClusterId("source")
                        .getCreateBuilder()
                        .setSourceBootstrapServers("127.0.0.1:9092");
                yield operation;
            }
            case REMOTE_STORAGE -> {
                var operation = AdministrativeOperation.newBuilder();
                operation.getRemoteStorageBuilder().setBegin("0-0123456789abcdef");
                yield operation;
            }
            case TOPIC_RESTORE -> {
                var operation = AdministrativeOperation.newBuilder();
                var create = operation
                        .getTopicRestoreBuilder()
                        .setTopicId(Ids.bytes(new TopicId(new UUID(77, 78))))
                        .getCreateBuilder();
                create.getTopicBuilder().setName("restored").setPartitions(1).setReplicationFactor(1);
                create.getSourceBuilder().setCheckpoint("0-a/1").setTopicId(Ids.bytes(topic));
                yield operation;
            }
            case OPERATION_NOT_SET -> throw new AssertionError("not an operation");
        };
    }

    private Command.Builder moveReplicas() {
        Command.Builder command = Command.newBuilder();
        command.getMoveReplicasBuilder()
                .addMovesBuilder()
                .setTopicId(Ids.bytes(topic))
                .addAllPlannedFrom(List.of(1, 2, 3))
                .addAllTarget(List.of(2, 1, 3));
        return command;
    }

    private Command.Builder balance() {
        cluster.fence(1);
        cluster.unfence(1);
        cluster.shrinkOrExpand(topic, 1, 2, 3);
        return Command.newBuilder()
                .setBalanceLeaders(BalanceLeadersCommand.newBuilder().setMovesMax(9));
    }

    private static Command.Builder setStaticConfigs() {
        return Command.newBuilder()
                .setSetStaticConfigs(SetStaticConfigsCommand.newBuilder().putConfigs("min.insync.replicas", "3"));
    }
}
