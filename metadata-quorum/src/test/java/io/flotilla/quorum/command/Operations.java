package io.flotilla.quorum.command;

import static io.flotilla.model.security.AclOperation.READ;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.GrowOffsetsTopicOperation;
import io.flotilla.proto.internal.v1.SecurityOperation;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.PartitionReassignment;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.proto.v1.TopicPartitions;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.quorum.command.decision.Decision;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Builds and runs administrative operations. */
public final class Operations {
    private Operations() {}

    /** Runs the operation, expects it to be accepted, and returns its result. */
    public static AdministrativeResult run(TestCluster cluster, AdministrativeOperation.Builder operation) {
        CommandResult result = cluster.accepted(command(operation));
        assertThat(result.getAdminister().getRevision()).isEqualTo(result.getRevision());
        return result.getAdminister();
    }

    /** The image after an operation that must change it, for images that no {@link TestCluster} has. */
    public static MetadataImage applied(MetadataImage image, AdministrativeOperation.Builder operation) {
        Decision decision = Decisions.decide(image, command(operation).build(), TestCluster.TERM);
        return Objects.requireNonNull(((Decision.Accepted) decision).next());
    }

    public static Command.Builder command(AdministrativeOperation.Builder operation) {
        return Command.newBuilder().setSeed(11).setAdminister(operation);
    }

    /** No topics means every partition. */
    public static AdministrativeOperation.Builder elect(ElectionType type, String... topics) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().setType(type).setEveryPartition(topics.length == 0);
        for (String topic : topics) {
            request.addTopics(TopicPartitions.newBuilder().setTopic(topic).addPartitions(0));
        }
        return AdministrativeOperation.newBuilder().setElectLeaders(request);
    }

    /** An empty target cancels the reassignment. */
    public static AdministrativeOperation.Builder reassign(String topic, int partition, List<Integer> target) {
        return AdministrativeOperation.newBuilder()
                .setAlterPartitionReassignments(AlterPartitionReassignmentsRequest.newBuilder()
                        .addReassignments(PartitionReassignment.newBuilder()
                                .setTopic(topic)
                                .setPartition(partition)
                                .addAllTarget(target)));
    }

    /** Reassigns partition 0 and returns the error's reason, or an empty string on success. */
    public static String reassigned(TestCluster cluster, String topic, Integer... target) {
        Error error = run(cluster, reassign(topic, 0, List.of(target)))
                .getAlterPartitionReassignments()
                .getResults(0)
                .getError();
        return error.getReason();
    }

    public static AdministrativeOperation.Builder brokerConfig(int broker, String key, String value) {
        return config(
                ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER, broker < 0 ? "" : Integer.toString(broker), key, value);
    }

    public static AdministrativeOperation.Builder topicConfig(String topic, String key, String value) {
        return config(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, topic, key, value);
    }

    public static AdministrativeOperation.Builder groupConfig(String group, String key, String value) {
        return config(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP, group, key, value);
    }

    private static AdministrativeOperation.Builder config(
            ConfigResourceType type, String name, String key, String value) {
        return AdministrativeOperation.newBuilder()
                .setAlterConfigs(AlterConfigsRequest.newBuilder()
                        .addAlterations(ConfigAlteration.newBuilder()
                                .setResource(ConfigResource.newBuilder()
                                        .setType(type)
                                        .setName(name))
                                .addChanges(
                                        ConfigChange.newBuilder().setKey(key).setValue(value))));
    }

    public static AdministrativeOperation.Builder partitions(String topic, int count) {
        return AdministrativeOperation.newBuilder()
                .setCreatePartitions(CreatePartitionsRequest.newBuilder()
                        .addTopics(NewPartitions.newBuilder().setTopic(topic).setCount(count)));
    }

    /** Turns a config change into a deletion of the same key. */
    public static AdministrativeOperation.Builder deleting(AdministrativeOperation.Builder config) {
        config.getAlterConfigsBuilder()
                .getAlterationsBuilder(0)
                .getChangesBuilder(0)
                .clearValue();
        return config;
    }

    public static SecurityOperation.Builder createAcls(int from, int to) {
        var operation = SecurityOperation.newBuilder();
        IntStream.range(from, to).forEach(user -> operation.addCreateAcls(SecurityMessages.toMessage(acl(user))));
        return operation;
    }

    public static Acl acl(int user) {
        return new Acl(new ResourcePattern(Resource.Type.TOPIC, false, "orders"), "User:" + user, "*", READ, true);
    }

    public static AdministrativeOperation.Builder growOffsetsTopic() {
        return AdministrativeOperation.newBuilder().setGrowOffsetsTopic(GrowOffsetsTopicOperation.getDefaultInstance());
    }

    public static AdministrativeOperation.Builder rebalance(Integer... drained) {
        return AdministrativeOperation.newBuilder()
                .setRebalance(RebalanceRequest.newBuilder().addAllDrainBrokerIds(List.of(drained)));
    }

    public static AdministrativeOperation.Builder unregister(int broker) {
        return AdministrativeOperation.newBuilder()
                .setUnregisterBroker(UnregisterBrokerRequest.newBuilder().setBrokerId(broker));
    }

    /** To the highest level, with a bare file for each broker that is registered now. */
    public static AdministrativeOperation.Builder upgrade(TestCluster cluster) {
        var operation =
                AdministrativeOperation.newBuilder().setUpdateFeatures(UpdateFeaturesRequest.getDefaultInstance());
        cluster.image()
                .brokers()
                .all()
                .forEach(broker -> operation
                        .addCollectedConfigsBuilder()
                        .setIncarnation(Ids.bytes(broker.incarnation()))
                        .getConfigBuilder()
                        .setNodeId(broker.brokerId())
                        .setBroker(true));
        return operation;
    }
}
