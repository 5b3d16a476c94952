package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CreateTopicsCommand;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.TopicPartitions;
import io.flotilla.quorum.command.TestCluster;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Small requests must not produce huge responses. */
class RequestBoundsTest {
    private static final int TOO_MANY = RequestBounds.ITEMS_MAX + 1;

    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void electionWithTooManyPartitionsIsRejected() {
        refused(elect(TopicPartitions.newBuilder()
                .setTopic("orders")
                .addAllPartitions(Collections.nCopies(TOO_MANY, 0))
                .build()));
    }

    @Test
    void electionWithAnOverlongTopicNameIsRejected() {
        refused(elect(TopicPartitions.newBuilder()
                .setTopic("x".repeat(250))
                .addPartitions(0)
                .build()));
    }

    @Test
    void electionMayRepeatAPartitionButNotAWholeTopic() {
        cluster.topic("orders", Map.of(), 1, 2, 3);
        TopicPartitions all = TopicPartitions.newBuilder().setTopic("orders").build();
        TopicPartitions first = all.toBuilder().addPartitions(0).build();
        refused(elect(all, all));
        cluster.accepted(elect(first, first, all));
    }

    @Test
    void duplicateConfigResourceIsRejected() {
        ConfigAlteration alteration = ConfigAlteration.newBuilder()
                .setResource(ConfigResource.newBuilder()
                        .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER)
                        .setName("1"))
                .build();
        refused(administer(AdministrativeOperation.newBuilder()
                .setAlterConfigs(AlterConfigsRequest.newBuilder().addAllAlterations(List.of(alteration, alteration)))));
    }

    @Test
    void creatingOrDeletingTooManyTopicsIsRejected() {
        refused(Command.newBuilder()
                .setCreateTopics(CreateTopicsCommand.newBuilder()
                        .addAllTopics(Collections.nCopies(TOO_MANY, TopicToCreate.getDefaultInstance()))));
        refused(Command.newBuilder()
                .setDeleteTopics(DeleteTopicsCommand.newBuilder()
                        .addAllTopics(Collections.nCopies(TOO_MANY, TopicToRemove.getDefaultInstance()))));
    }

    private static Command.Builder elect(TopicPartitions... topics) {
        return administer(AdministrativeOperation.newBuilder()
                .setElectLeaders(ElectLeadersRequest.newBuilder()
                        .setType(ElectionType.ELECTION_TYPE_PREFERRED)
                        .addAllTopics(List.of(topics))));
    }

    private static Command.Builder administer(AdministrativeOperation.Builder operation) {
        return Command.newBuilder().setAdminister(operation);
    }

    private void refused(Command.Builder command) {
        cluster.refused(ErrorCode.INVALID_REQUEST, command);
    }
}
