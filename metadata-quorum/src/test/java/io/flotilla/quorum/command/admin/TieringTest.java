package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

class TieringTest {
    private static final String ENABLE = "remote.storage.enable";

    private TestCluster cluster = TestCluster.of(3);

    @Test
    void tieringNeedsItsFeatureLevelAndAGeneration() {
        cluster = TestCluster.atLevel(14, 1);
        cluster.topic("orders", Map.of("local.retention.ms", "9", "retention.ms", "1"), 1);
        assertThat(alter("orders", ENABLE, "true")).contains("feature level 15");
        cluster.refused(ErrorCode.UNSUPPORTED_VERSION, Operations.command(begin("0-a")));

        Operations.run(cluster, Operations.upgrade(cluster));

        assertThat(alter("orders", ENABLE, "true")).contains("remote.storage.uri");
    }

    @Test
    void aUsersTopicWithTheReservedNameBlocksTheUpgrade() {
        cluster = TestCluster.atLevel(14, 1);
        cluster.topic(InternalTopics.REMOTE, Map.of(), 1);

        assertThat(Operations.run(cluster, Operations.upgrade(cluster)).toString())
                .contains("reserves its name");
        assertThat(cluster.image().featureLevel()).isEqualTo(14);
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, 'compact,delete', not supported",
        "local.retention.ms, 101, at most 100",
        "local.retention.ms, -1, at most 100",
        "retention.bytes, 9, at most 9",
        "remote.log.copy.disable, true, must equal"
    })
    void conflictingConfigsAreRefusedAtCreationAndLater(String key, String value, String error) {
        var valid = Map.of(
                ENABLE, "true", "retention.ms", "100", "local.retention.ms", "10", "local.retention.bytes", "10");
        tiered(valid);

        assertThat(alter("orders", key, value)).contains(error);
        assertThat(cluster.run(TestCluster.create(
                                cluster.newTopic("other").putAllConfigs(valid).putConfigs(key, value)))
                        .toString())
                .contains(error);
    }

    @Test
    void anInternalTopicCannotBeTiered() {
        tiered(Map.of());
        cluster.topic(InternalTopics.KV, InternalTopic.KV.configs(), 1);

        assertThat(alter(InternalTopics.KV, ENABLE, "true")).contains("internal");
    }

    @Test
    void onlyAUsersTopicCanOptOutOfTheBackupAndOnlyFromItsLevel() {
        cluster = TestCluster.atLevel(15, 1);
        cluster.topic("orders", Map.of(), 1);
        cluster.topic(InternalTopics.KV, InternalTopic.KV.configs(), 1);
        assertThat(alter("orders", "backup.enable", "false")).contains("feature level 16");

        Operations.run(cluster, Operations.upgrade(cluster));
        alter("orders", "backup.enable", "false");

        assertThat(cluster.image().topics().named("orders").orElseThrow().configs())
                .containsEntry("backup.enable", "false");
        assertThat(alter(InternalTopics.KV, "backup.enable", "false")).contains("is internal");
        var offsets = cluster.newTopic(InternalTopics.CONSUMER_OFFSETS).putConfigs("backup.enable", "false");
        assertThat(cluster.run(TestCluster.create(offsets)).toString()).contains("is internal");
    }

    @Test
    void disablingNeedsConfirmationAndEnablingAgainStartsANewRevision() {
        TopicId topic = tiered(Map.of());
        assertThat(cluster.topicImage(topic).tiering().revision())
                .isEqualTo(cluster.image().revision());
        assertThat(alter("orders", ENABLE, "false")).contains("remote.log.delete.on.disable=true");

        alter("orders", "remote.log.delete.on.disable", "true");
        Operations.run(cluster, Operations.deleting(Operations.topicConfig("orders", ENABLE, "")));
        assertThat(cluster.topicImage(topic).tiering()).isEqualTo(TopicTiering.NONE);

        cluster.accepted(cluster.config(topic, ENABLE, "true"));
        assertThat(cluster.topicImage(topic).tiering().revision())
                .isEqualTo(cluster.image().revision());
    }

    @Test
    void aTieredTopicNeverInheritsItsCleanupPolicy() {
        TopicId topic = tiered(Map.of());
        Operations.run(cluster, Operations.deleting(Operations.topicConfig("orders", "cleanup.policy", "")));

        assertThat(cluster.topicImage(topic).configs()).containsEntry("cleanup.policy", "delete");
    }

    @Test
    void onlyAnElectionThatMayLoseRecordsIsRecorded() {
        TopicId topic = tiered(Map.of("durability", "replicated"));
        cluster.fence(1);
        cluster.unfence(1);
        assertThat(cluster.topicImage(topic).tiering().uncleanEpochs()).isEmpty();

        cluster.restart(1, false);
        cluster.unfence(1);

        assertThat(cluster.topicImage(topic).tiering().uncleanEpochs())
                .isEqualTo(Map.of(0, cluster.partition(topic).leaderEpoch()));
    }

    @Test
    void lostManifestsRetireTheGenerationUntilItIsAdopted() {
        TopicId manifests = cluster.topic(InternalTopics.REMOTE, InternalTopic.REMOTE.configs(), 1);
        Operations.run(cluster, begin("0-a"));
        cluster.lost(1, manifests);
        Operations.run(cluster, Operations.elect(ElectionType.ELECTION_TYPE_UNCLEAN, InternalTopics.REMOTE));

        List.of("0-a", "0-b", "0-c").forEach(name -> Operations.run(cluster, begin(name)));
        assertThat(cluster.image().remote()).isEqualTo(new RemoteGenerations("0-b", List.of("0-a"), List.of()));

        Operations.run(cluster, operation(RemoteStorageOperation.newBuilder().setAdopt(true)));
        assertThat(cluster.image().remote()).isEqualTo(new RemoteGenerations("0-b", List.of(), List.of("0-a")));

        Operations.run(cluster, operation(RemoteStorageOperation.newBuilder().setForget("0-a")));
        assertThat(cluster.image().remote()).isEqualTo(new RemoteGenerations("0-b", List.of(), List.of()));
    }

    @Test
    void expiryAndAReadOnlyCopyAreHeldUntilTheOperatorEndsThat() {
        MetadataImage held = new ExpiryHold(Map.of()).addTo(cluster.image());
        held = held.withBrokerConfigs(held.brokerConfigs()
                .with(BrokerConfigsImage.MARKS, BrokerConfigsImage.READ_ONLY_MARK, Optional.of("true")));

        MetadataImage begun = Operations.applied(held, begin("0-a"));
        MetadataImage resumed = Operations.applied(
                held, operation(RemoteStorageOperation.newBuilder().setResumeExpiry(true)));
        MetadataImage adopted = Operations.applied(
                held, operation(RemoteStorageOperation.newBuilder().setAdopt(true)));

        assertThat(List.of(begun, resumed, adopted)).map(ExpiryHold::isIn).containsExactly(true, false, false);
        assertThat(List.of(begun, resumed, adopted))
                .map(image -> image.brokerConfigs().isReadOnlyCopy())
                .containsExactly(true, true, false);
    }

    @Test
    void aNewHistoryRetiresTheGenerationAndTrustsNoLeader() {
        TopicId topic = tiered(Map.of());

        MetadataImage next = NewHistory.of(cluster.image(), "h2");

        assertThat(next.remote()).isEqualTo(new RemoteGenerations("", List.of("0-a"), List.of()));
        assertThat(next.topics().withId(topic).orElseThrow().tiering().uncleanEpochs())
                .isEqualTo(Map.of(0, NewHistory.EPOCHS_SKIPPED));
    }

    @Test
    void onlyAPartitionThatIsAddedAfterARecoveryMayHaveLeftAManifest() {
        TopicId topic = tiered(Map.of());
        Operations.run(cluster, Operations.partitions("orders", 2));
        assertThat(cluster.topicImage(topic).tiering().uncleanEpochs()).isEmpty();

        MetadataImage next =
                Operations.applied(NewHistory.of(cluster.image(), "h2"), Operations.partitions("orders", 4));

        assertThat(next.topics().withId(topic).orElseThrow().tiering().uncleanEpochs())
                .containsOnlyKeys(0, 1, 2, 3);
    }

    private TopicId tiered(Map<String, String> configs) {
        Operations.run(cluster, begin("0-a"));
        return cluster.topic("orders", TreePMap.from(configs).plus(ENABLE, "true"), 1);
    }

    private String alter(String topic, String key, String value) {
        return Operations.run(cluster, Operations.topicConfig(topic, key, value))
                .getAlterConfigs()
                .getResults(0)
                .getError()
                .getMessage();
    }

    private static AdministrativeOperation.Builder begin(String name) {
        return operation(RemoteStorageOperation.newBuilder().setBegin(name));
    }

    private static AdministrativeOperation.Builder operation(RemoteStorageOperation.Builder operation) {
        return AdministrativeOperation.newBuilder().setRemoteStorage(operation);
    }
}
