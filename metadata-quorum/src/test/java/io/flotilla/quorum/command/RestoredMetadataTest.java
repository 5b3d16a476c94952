package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import io.flotilla.quorum.command.admin.RestoredBrokers;
import io.flotilla.quorum.command.admin.RestoredMetadata;
import io.flotilla.quorum.command.broker.RegisterBroker;
import io.flotilla.quorum.command.broker.UnfenceBroker;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoredMetadataTest {
    private static final UUID RESTORE = new UUID(9, 9);

    private final TestCluster original = TestCluster.of(3);
    private MetadataImage image = MetadataImage.EMPTY;

    @BeforeEach
    void restore() {
        TopicId orders = original.topic("orders", Map.of("durability", "replicated"), 1, 2, 3);
        original.lost(3, orders);
        image = RestoredMetadata.of(original.image(), RESTORE, 3, "h2");
    }

    @Test
    void onlyTheFilesOfTheRestoredBrokersHaveToAgree() {
        BrokerConfigsImage configs = original.image()
                .brokerConfigs()
                .with(BrokerConfigsImage.STATIC_CONTROLLER, "default.replication.factor", Optional.of("3"));
        for (int id = 1; id <= 3; id++) {
            configs = configs.with(BrokerConfigsImage.FILES, id + ".roles", Optional.of("broker,controller"));
        }

        MetadataImage fewer =
                RestoredBrokers.of(original.image().withBrokerConfigs(configs), new TreeSet<>(List.of(1, 7)));

        assertThat(StaticConfig.allIn(fewer)).extracting(StaticConfig::nodeId).containsExactly(1, 7);
        assertThat(StaticConfig.allIn(fewer))
                .extracting(StaticConfig::controller)
                .containsExactly(true, false);
        assertThat(ClusterSettings.configured(fewer)).containsEntry("default.replication.factor", "0");
    }

    @Test
    void replicasOfBrokersThatAreLeftOutMoveToTheLeastLoadedOthers() {
        var pair = original.newTopic("pair");
        pair.addAssignmentsBuilder().setPartition(0).addAllBrokerIds(List.of(2, 1));
        pair.addAssignmentsBuilder().setPartition(1).addAllBrokerIds(List.of(3, 2));
        original.accepted(TestCluster.create(pair));
        original.topic("moving", Map.of(), 1);
        Operations.reassigned(original, "moving", 3);

        MetadataImage moved = RestoredBrokers.of(original.image(), new TreeSet<>(List.of(1, 3, 7)));

        assertThat(moved.topics().byName().values())
                .flatMap(TopicImage::partitions)
                .map(PartitionState::replicaIds)
                .containsExactly(List.of(3), List.of(1, 3, 7), List.of(1, 7), List.of(3, 7));
        assertThat(RestoredBrokers.of(original.image(), new TreeSet<>(List.of(1, 7, 8)))
                        .topics()
                        .byName()
                        .values())
                .flatMap(TopicImage::partitions)
                .allSatisfy(state -> assertThat(state.replicaIds()).doesNotHaveDuplicates());
    }

    @Test
    void leastLoadedBrokerGetsNoSecondReplicaOfAPartition() {
        for (String name : List.of("a", "b", "c")) {
            original.topic(name, Map.of(), 3);
        }
        original.topic("pair", Map.of(), 1, 2);

        MetadataImage moved = RestoredBrokers.of(original.image(), new TreeSet<>(List.of(1, 3)));

        assertThat(moved.topics()
                        .named("pair")
                        .orElseThrow()
                        .partitions()
                        .getFirst()
                        .replicaIds())
                .containsExactly(1, 3);
    }

    @Test
    void onlyTheRestoredBrokersKeepTheirRegistrationsConfigsAndMarks() {
        for (int id : List.of(1, 2)) {
            original.accepted(TestCluster.register(
                    original.newIncarnation(id, true).setRack("a").setHeapBytes(1 << 30)));
            Operations.run(original, Operations.brokerConfig(id, "cordoned.log.dirs", "*"));
        }

        MetadataImage moved = RestoredBrokers.of(original.image(), new TreeSet<>(List.of(1, 7)));

        assertThat(moved.brokers().byId()).containsOnlyKeys(1, 7);
        assertThat(moved.brokers().broker(1))
                .isEqualTo(original.image().brokers().broker(1));
        assertThat(List.of(1, 2)).filteredOn(moved.brokerConfigs()::cordons).containsExactly(1);
        assertThat(BrokerMark.HEAP.all(moved)).containsOnlyKeys(1);
    }

    @ParameterizedTest
    @CsvSource({"2, 2, 2", "4, 3, 0", "5, 4, 4"})
    void replicationFactorIsLoweredOnlyIfTheBrokersAreTooFew(String factor, int brokers, String capped) {
        assertThat(RestoredBrokers.capped("default.replication.factor", factor, brokers))
                .isEqualTo(capped);
    }

    @Test
    void hasTheGenerationAndNoAddressOfTheOriginal() {
        assertThat(MetadataImage.recoveriesBefore(image.revision())).isEqualTo(3);
        assertThat(image.brokers().all())
                .hasSize(3)
                .allMatch(broker -> broker.fenced() && broker.listeners().isEmpty());
    }

    @Test
    void everyPartitionIsLeaderlessAndHasNoLostLog() {
        Operations.run(original, Operations.partitions("orders", 2));

        MetadataImage restored = RestoredMetadata.of(original.image(), RESTORE, 3, "h2");

        assertThat(restored.topics().named("orders").orElseThrow().partitions())
                .hasSize(2)
                .noneMatch(
                        state -> state.hasLeader() || state.replicas().stream().anyMatch(Replica::lost));
    }

    @Test
    void restoredReplicaIsElectedCleanlyEvenIfItWasOutOfSync() {
        original.putBack(3, new DirectoryId(RESTORE), new ArrayList<>(List.of(new IncarnationId(RESTORE))));
        assertThat(start(3).leader()).isEqualTo(3);
    }

    @Test
    void brokerWithEmptyOrOldDirectoriesDoesNotLead() {
        original.wipe(1);
        start(1);
        PartitionState state = start(2);
        assertThat(state.hasLeader()).isFalse();
        assertThat(state.elr()).containsExactly(3);
    }

    private PartitionState start(int broker) {
        apply(RegisterBroker.decide(image, original.newIncarnation(broker, true).build()));
        apply(UnfenceBroker.decide(
                image,
                UnfenceBrokerCommand.newBuilder()
                        .setBrokerId(broker)
                        .setBrokerEpoch(image.revision())
                        .build()));
        return image.topics().named("orders").orElseThrow().partitions().get(0);
    }

    private void apply(Decision decision) {
        var accepted = (Decision.Accepted) decision;
        assertThat(accepted.riskyElections()).isEmpty();
        image = accepted.next().withRevision(image.revision() + 1);
    }
}
