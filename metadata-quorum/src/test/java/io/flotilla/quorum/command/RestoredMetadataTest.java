package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import io.flotilla.quorum.command.admin.RestoredBrokers;
import io.flotilla.quorum.command.admin.RestoredMetadata;
import io.flotilla.quorum.command.broker.RegisterBroker;
import io.flotilla.quorum.command.broker.UnfenceBroker;
import io.flotilla.quorum.command.decision.Decision;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
            configs = configs.with(BrokerConfigsImage.FILES, id + ".roles", Optional.of("broker"));
        }

        MetadataImage fewer =
                RestoredBrokers.of(original.image().withBrokerConfigs(configs), new TreeSet<>(List.of(1, 7)));

        assertThat(StaticConfig.allIn(fewer)).extracting(StaticConfig::nodeId).containsExactly(1, 7);
        assertThat(ClusterSettings.configured(fewer)).containsEntry("default.replication.factor", "0");
    }

    @Test
    void hasTheGenerationAndNoAddressOfTheOriginal() {
        assertThat(MetadataImage.recoveriesBefore(image.revision())).isEqualTo(3);
        assertThat(image.brokers().all())
                .hasSize(3)
                .allMatch(broker -> broker.fenced() && broker.listeners().isEmpty());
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
