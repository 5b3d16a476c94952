package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord.PromotedTopicDeleted;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.MirrorResult;
import io.flotilla.proto.internal.v1.SourceTopic;
import io.flotilla.proto.internal.v1.SyncMirrorTopics;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.v1.MirrorFinding;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.quorum.command.MirrorOperations;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Collections;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AlterMirrorTest {
    private static final MirrorOperations OLD = new MirrorOperations("old", "kafka");
    private static final MirrorOperations OTHER = new MirrorOperations("other", "kafka");

    private final TestCluster cluster = TestCluster.of(4);
    private TopicId orders;

    @BeforeEach
    void mirrorOneTopic() {
        assertThat(run(OLD.create()).getCreated()).isTrue();
        run(OLD.sync(source("orders", 2, Map.of("retention.ms", "1000"))));
        orders = topic("orders").id();
    }

    @Test
    void promotionPassesTheLeaderEpochsOfAPromotedAndRestoredSource() {
        int sourceEpoch = LeaderEpochs.PROMOTED + MetadataImage.EPOCHS_PER_RECOVERY + 7;
        unchanged(OLD.follow(orders, LeaderEpochs.PROMOTED - 1));
        run(OLD.follow(orders, sourceEpoch));
        unchanged(OLD.follow(orders, sourceEpoch + 1));

        run(OLD.promote(orders, -1, true));

        assertThat(topic("orders").partitions()).allMatch(state -> state.leaderEpoch() > sourceEpoch + 1_000);
        unchanged(OLD.follow(orders, Integer.MAX_VALUE));
    }

    @Test
    void mirrorsNeedTheirFeatureLevel() {
        TestCluster.atLevel(FeatureRange.MIRRORS - 1, 1).refused(ErrorCode.UNSUPPORTED_VERSION, OLD.create());
    }

    @Test
    void creationCanBeRepeatedOnlyWithTheSameSettingsAndSource() {
        assertThat(unchanged(OLD.create()).getCreated()).isFalse();
        cluster.refused(ErrorCode.INVALID_REQUEST, OLD.create(settings().setSourceBootstrapServers("[::1]:1")));
        cluster.refused(ErrorCode.INCONSISTENT_CLUSTER_ID, new MirrorOperations("old", "another").create());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "host", "host:0", "host:65536", "host:1,", "a b:1", "SSL://host:1", "u:secret@host:1"})
    void invalidAddressesAreRejected(String addresses) {
        MirrorSettings.Builder settings = settings().setSourceBootstrapServers(addresses);

        cluster.refused(ErrorCode.INVALID_REQUEST, OLD.alter(settings));
        assertThat(cluster.run(OTHER.create(settings)).getError().getMessage())
                .contains("source address")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "host:8081",
                "ftp://host",
                "http://",
                "http://a,http://b",
                "http://host:65536",
                "http://host/a b",
                "http://u:secret@host",
                "http://host?token=secret"
            })
    void invalidRegistriesAreRejected(String url) {
        cluster.refused(ErrorCode.INVALID_REQUEST, OLD.alter(settings().setSourceRegistry(url)));
        assertThat(cluster.run(OTHER.create(
                                settings().setSourceBootstrapServers("host:1").setSourceRegistry(url)))
                        .getError()
                        .getMessage())
                .contains("registry")
                .doesNotContain("secret");
    }

    @Test
    void registryNeedsItsFeatureLevelAndCanBeRemoved() {
        var registry = settings().setSourceBootstrapServers("host:1").setSourceRegistry("https://[::1]:8081/apis/v7");
        TestCluster older = TestCluster.atLevel(FeatureRange.SCHEMAS - 1, 1);
        older.refused(ErrorCode.UNSUPPORTED_VERSION, OLD.create(registry));
        older.run(OLD.create());
        older.refused(ErrorCode.UNSUPPORTED_VERSION, OLD.alter(registry));

        run(OLD.alter(registry));
        run(OLD.pause(true));
        assertThat(cluster.image().mirrors().get("old").copiesSchemas()).isTrue();
        run(OLD.alter(settings().setSourceRegistry("")));
        assertThat(cluster.image().mirrors().get("old").copiesSchemas()).isFalse();
    }

    @Test
    void namesSettingsOperationsAndMirrorsAreBounded() {
        cluster.refused(ErrorCode.INVALID_REQUEST, new MirrorOperations("../old", "kafka").create());
        cluster.refused(ErrorCode.INVALID_REQUEST, OLD.alter(settings().setThrottleBytesPerSecond(-1)));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                OLD.alter(settings().setGroups("g".repeat(MirrorRules.SETTING_LENGTH_MAX + 1))));
        cluster.refused(
                ErrorCode.INVALID_REQUEST, OLD.stop(orders, "", new int[MirrorRules.STOPPED_PARTITIONS_MAX + 1]));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                OLD.sync(IntStream.rangeClosed(0, MirrorRules.SYNCED_TOPICS_MAX)
                        .mapToObj(i -> source("t" + i, 1))
                        .toArray(SourceTopic.Builder[]::new)));
        cluster.refused(ErrorCode.INVALID_REQUEST, over(MirrorRules.SYNCED_TOPICS_MAX, OLD.missedTombstones(orders)));
        cluster.refused(ErrorCode.INVALID_REQUEST, over(MirrorRules.SYNCED_TOPICS_MAX, OLD.follow(orders, 0)));
        cluster.refused(
                ErrorCode.INVALID_REQUEST, over(MirrorRules.PROMOTED_TOPICS_MAX, OLD.promote(orders, 0, false)));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                new MirrorOperations("new", "c".repeat(MirrorRules.SETTING_LENGTH_MAX + 1)).create());
        for (int i = 1; i < MirrorRules.MIRRORS_MAX; i++) {
            run(new MirrorOperations("m" + i, "kafka").create());
        }
        cluster.refused(ErrorCode.POLICY_VIOLATION, OTHER.create());
        unchanged(OLD.create());
    }

    @Test
    void alterKeepsTheSettingsThatItDoesNotName() {
        run(OLD.alter(settings().setSourceBootstrapServers("[::1]:9092, localhost:9093")));
        run(OLD.pause(true));

        assertThat(cluster.image().mirrors().get("old").settings())
                .isEqualTo(new Mirror.Settings("[::1]:9092, localhost:9093", ".*", "", ".*", false, 0, true, ""));
    }

    @Test
    void aNewTopicTakesTheLocalDefaults() {
        run(OLD.sync(source("logs", 3))
                .setTopicDefaults(
                        TopicDefaults.newBuilder().setReplicationFactor(2).putConfigs("durability", "replicated")));

        assertThat(topic("logs").isMirrored()).isTrue();
        assertThat(topic("logs").configs()).containsEntry("durability", "replicated");
        assertThat(topic("logs").partitions()).hasSize(3).allMatch(state -> state.replicationFactor() == 2);
    }

    @Test
    void syncAddsPartitionsAndReplacesOnlyTheCopiedConfigs() {
        run(cluster.config(orders, "min.insync.replicas", "3"));
        Map<String, String> configs = Map.of("cleanup.policy", "compact", "min.insync.replicas", "1");

        run(OLD.sync(source("orders", 5, configs)));

        assertThat(topic("orders").partitions()).hasSize(5);
        assertThat(topic("orders").configs())
                .isEqualTo(Map.of("cleanup.policy", "compact", "min.insync.replicas", "3", "durability", "synced"));
        assertThat(unchanged(OLD.sync(source("orders", 4, configs))).getFindingsList())
                .isEmpty();
    }

    @Test
    void syncNeverTakesOverAnotherTopic() {
        cluster.topic("local", Map.of(), 1);
        run(OTHER.create());
        run(OTHER.sync(source("theirs", 1)));
        SourceTopic.Builder recreated = MirrorOperations.source(cluster, "orders", 9, 2);

        MirrorResult result = unchanged(
                OLD.sync(source("local", 9), source("theirs", 9), recreated, source("__consumer_offsets", 9)));

        assertThat(result.getFindingsList())
                .allMatch(MirrorFinding::getBlocking)
                .extracting(MirrorFinding::getProblem)
                .containsExactly(
                        "it already exists in this cluster",
                        "it belongs to mirror 'other'",
                        "it was deleted and re-created in the source",
                        "the name is reserved for an internal topic");
        unchanged(OTHER.stop(orders, "diverged", 0));
        cluster.refused(ErrorCode.POLICY_VIOLATION, OTHER.promote(orders, -1, false));
    }

    @Test
    void theSourceIdIsPinnedOnceTheSourceHasOne() {
        run(OLD.sync(source("logs", 1).clearSourceTopicId()));
        assertThat(run(OLD.sync(source("logs", 1))).getFindingsList()).isEmpty();

        assertThat(unchanged(OLD.sync(MirrorOperations.source(cluster, "logs", 2, 2)))
                        .getFindingsList())
                .hasSize(1);
    }

    @Test
    void rejectedTopicsAndConfigsDoNotFailTheOthers() {
        Operations.run(cluster, Operations.brokerConfig(BrokerConfigsImage.ALL, "max.partitions", "6"));

        MirrorResult result =
                run(OLD.sync(source("orders", 4, Map.of("retention.ms", "x")), source("large", 3), source("small", 2)));

        assertThat(result.getFindingsList())
                .extracting(MirrorFinding::getResource)
                .containsExactly("topic orders", "topic large");
        assertThat(topic("orders").partitions()).hasSize(4);
        assertThat(cluster.image().topics().byName()).containsOnlyKeys("orders", "small");
        assertThat(unchanged(OLD.sync(source("small", 3))).getFindingsList())
                .singleElement()
                .matches(
                        finding -> finding.getBlocking() && finding.getProblem().contains("max.partitions=6"));
        cluster.refused(ErrorCode.INVALID_REQUEST, OLD.sync(source("small", 2), source("small", 2)));
    }

    @Test
    void staleOperationsChangeNothingAfterAPausePromotionOrDeletion() {
        Command.Builder stale = OLD.sync(source("orders", 9), source("logs", 1));
        run(OLD.pause(true));
        unchanged(stale);

        run(OLD.pause(false));
        run(OLD.promote(orders, 7, false));
        unchanged(OLD.sync(source("orders", 9)));
        unchanged(OLD.stop(orders, 1, "diverged", 0));

        run(OLD.promote(orders, 7, true));
        run(OLD.pause(false));
        unchanged(stale);

        run(OLD.delete(false));
        cluster.refused(ErrorCode.RESOURCE_NOT_FOUND, stale);
    }

    @Test
    void aPartitionKeepsItsFirstReasonUntilTheMirrorIsResumed() {
        run(OLD.stop(orders, "truncated", 1));
        unchanged(OLD.stop(orders, "again", 1, 2, -1));
        run(OLD.alter(settings().setThrottleBytesPerSecond(1)));
        assertThat(state().stopped()).isEqualTo(Map.of(1, "truncated"));

        run(OLD.pause(false));
        assertThat(state().stopped()).isEmpty();
    }

    @Test
    void aStopFromBeforeTheResumeIsIgnored() {
        Command.Builder delayed = OLD.stop(orders, "truncated", 1);
        run(delayed);
        run(OLD.pause(false));

        unchanged(delayed);
        assertThat(topic("orders").partitions())
                .extracting(PartitionState::leaderEpoch)
                .containsExactly(0, 1);
        run(OLD.stop(orders, 1, "again", 1));
        assertThat(state().stopped()).isEqualTo(Map.of(1, "again"));
    }

    @Test
    void configsAreLocalWhileAPartitionIsStopped() {
        Command.Builder sync = OLD.sync(source("orders", 2, Map.of("retention.ms", "1000")));
        run(OLD.stop(orders, "truncated", 1));

        run(cluster.config(orders, "retention.ms", "-1"));
        unchanged(sync);
        assertThat(topic("orders").configs()).containsEntry("retention.ms", "-1");

        run(OLD.pause(false));
        run(sync);
        assertThat(topic("orders").configs()).containsEntry("retention.ms", "1000");
    }

    @Test
    void storedReasonsAreBounded() {
        String longest = "x".repeat(MirrorRules.REASON_LENGTH_MAX - 1) + Character.toString(0x1F600);
        run(OLD.sync(source("orders", 40)));

        run(OLD.stop(orders, longest + "more", IntStream.range(0, 40).toArray()));

        assertThat(state().stopped().values())
                .hasSize(40)
                .filteredOn(longest::equals)
                .hasSize(AlterMirror.REASONS_MAX);
    }

    @Test
    void promotionBumpsTheLeaderEpochOnceAndKeepsALeaderThatIsNotPreferred() {
        run(cluster.replaceLeader(orders, cluster.partition(orders).replicaIds().get(1)));
        cluster.shrinkOrExpand(orders, cluster.partition(orders).replicaIds().toArray(Integer[]::new));
        PartitionState before = cluster.partition(orders);

        run(OLD.promote(orders, 7, true));
        unchanged(OLD.promote(orders, 9, true));

        assertThat(state().promotedEndOffsetSum()).hasValue(7);
        assertThat(cluster.partition(orders).leader())
                .isEqualTo(before.replicaIds().get(1));
        assertThat(cluster.partition(orders).leaderEpoch()).isEqualTo(before.leaderEpoch() + LeaderEpochs.PROMOTED);
    }

    @Test
    void promotionLeavesNoTopicBehindAndNeedsForceAfterAStop() {
        run(OLD.sync(source("logs", 1)));
        cluster.refused(ErrorCode.POLICY_VIOLATION, OLD.promote(orders, 7, true));
        run(OLD.stop(orders, "truncated", 0));
        cluster.refused(ErrorCode.POLICY_VIOLATION, OLD.promote(orders, 7, false));
        cluster.refused(ErrorCode.POLICY_VIOLATION, OLD.promote(orders, 0, false));

        run(OLD.promote(orders, -1, false));

        assertThat(topic("orders").isMirrored()).isFalse();
        assertThat(state().stopped()).isEmpty();
    }

    @Test
    void deletionNeedsForceWhileATopicIsMirroredAndKeepsTheTopic() {
        cluster.refused(ErrorCode.POLICY_VIOLATION, OLD.delete(false));

        run(OLD.delete(true));

        assertThat(cluster.image().mirrors()).isEmpty();
        assertThat(topic("orders").mirror()).isEmpty();
        assertThat(topic("orders").partitions()).allMatch(state -> state.leaderEpoch() == LeaderEpochs.PROMOTED);
    }

    @Test
    void usersChangeWhatIsCopiedOnlyAfterThePromotion() {
        cluster.refused(ErrorCode.POLICY_VIOLATION, cluster.config(orders, "retention.ms", "5"));
        unchanged(cluster.config(orders, "retention.ms", "1000"));
        unchanged(Operations.command(Operations.deleting(Operations.topicConfig("orders", "retention.ms", ""))));
        assertThat(Operations.run(cluster, Operations.partitions("orders", 3))
                        .getCreatePartitions()
                        .getResults(0)
                        .getError()
                        .getMessage())
                .contains("mirror 'old' copies the partition count");

        run(OLD.promote(orders, 0, false));
        run(cluster.config(orders, "retention.ms", "5"));
        Operations.run(cluster, Operations.partitions("orders", 3));
        assertThat(topic("orders").partitions()).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({"16, INVALID_CONFIG", "17, POLICY_VIOLATION"})
    void aNewerKeyIsCopiedFromItsFeatureLevel(int level, ErrorCode refusal) {
        String key = "max.decompressed.message.bytes";
        TestCluster at = TestCluster.atLevel(level, 3);
        at.accepted(OLD.create());
        at.accepted(OLD.sync(source("logs", 1)));
        at.accepted(OLD.sync(source("logs", 1, Map.of(key, "7"))));
        TopicImage logs = at.image().topics().named("logs").orElseThrow();

        assertThat(logs.configs().containsKey(key)).isEqualTo(level == 17);
        at.refused(refusal, at.config(logs.id(), key, "8"));
    }

    @Test
    void aMirroredTopicCanBeReassignedAndIsCopiedAgainAfterItsDeletion() {
        assertThat(Operations.reassigned(cluster, "orders", 1, 2, 3, 4)).isEmpty();
        run(deletion("orders"));

        run(OLD.sync(MirrorOperations.source(cluster, "orders", 1, 2)));

        assertThat(topic("orders").id()).isNotEqualTo(orders);
        assertThat(topic("orders").isMirrored()).isTrue();
        unchanged(OLD.stop(orders, "re-created", 0));
    }

    @Test
    void promotionStoresAnEndOffsetAndTheLastMirroredEpochOfEachPartition() {
        run(OLD.stop(orders, "truncated", 1));
        run(OLD.pause(false));

        run(OLD.promote(orders, -1, false, 7L));
        unchanged(OLD.promote(orders, 17, false, 8L, 9L));

        assertThat(state().promotedEndOffsets()).containsExactly(7L, -1L);
        assertThat(state().lastMirroredEpochs()).containsExactly(0, 1);
    }

    @Test
    void missedTombstonesAreStoredUntilTheTopicIsCopiedAgain() {
        run(OLD.missedTombstones(orders));
        run(deletion("orders"));
        run(OLD.sync(source("orders", 1).clearSourceTopicId()));
        unchanged(OLD.missedTombstones(orders));
        assertThat(state().mayLackTombstones()).isFalse();

        run(OLD.missedTombstones(topic("orders").id()));
        run(OLD.sync(source("orders", 1)));
        run(OLD.pause(false));
        run(OLD.promote(topic("orders").id(), 0, true));
        assertThat(state().mayLackTombstones()).isTrue();
    }

    @Test
    void aDeletedPromotedTopicIsNeitherCreatedNorReportedUntilTheMirrorIsDeleted() {
        run(OLD.promote(orders, 0, false));
        run(deletion("orders"));
        run(OLD.alter(settings().setThrottleBytesPerSecond(1)));
        unchanged(OLD.pause(false));

        assertThat(unchanged(OLD.sync(source("orders", 2))).getFindingsList()).isEmpty();
        cluster.topic("orders", Map.of(), 1);
        assertThat(unchanged(OLD.sync(source("orders", 2))).getFindingsList()).isEmpty();

        run(OLD.delete(false));
        run(OLD.create());
        assertThat(cluster.image().mirrors().get("old").deletedTopics()).isEmpty();
    }

    @Test
    void aMirrorWithTooManyDeletedTopicsCreatesNoMore() {
        var draft = new Draft(cluster.image());
        IntStream.range(0, MirrorRules.DELETED_TOPICS_MAX)
                .forEach(i -> draft.add(new PromotedTopicDeleted("old", "t" + i)));
        var sync = new SyncMirror(draft, draft.image().mirrors().get("old"), TopicDefaults.getDefaultInstance(), 0, 0);

        assertThat(sync.decide(SyncMirrorTopics.newBuilder()
                        .addTopics(source("orders", 2))
                        .addTopics(source("logs", 1))
                        .build()))
                .singleElement()
                .matches(finding -> finding.getResource().equals("topic logs"))
                .matches(finding -> finding.getProblem().contains("limit of 10000"));
    }

    @Test
    void alteringTheSelectionReopensAPromotedMirror() {
        run(OLD.promote(orders, 0, true));

        run(OLD.alter(settings().setExcludeTopics("tmp")));
        run(OLD.sync(source("orders", 2), source("logs", 1)));

        assertThat(topic("logs").isMirrored()).isTrue();
        assertThat(topic("orders").isMirrored()).isFalse();
    }

    @Test
    void anEarlierFeatureLevelStoresNoHistory() {
        TestCluster old = TestCluster.atLevel(FeatureRange.MIRROR_HISTORY - 1, 3);
        old.accepted(OLD.create());
        old.accepted(OLD.sync(source("logs", 1)).setNowMs(1));
        TopicImage logs = old.image().topics().named("logs").orElseThrow();
        assertThat(logs.mirror().orElseThrow().createdMs()).isZero();

        old.refused(ErrorCode.INVALID_REQUEST, OLD.missedTombstones(logs.id()));
        old.accepted(OLD.promote(logs.id(), 7, true, 7L));
        assertThat(old.image().topics().named("logs").flatMap(TopicImage::mirror))
                .isEqualTo(logs.mirror().map(state -> state.promotedAt(7)));
        old.accepted(deletion("logs"));
        old.accepted(OLD.alter(settings().setTopics("other")));
        assertThat(old.image().mirrors().get("old"))
                .matches(mirror -> mirror.promoted() && mirror.deletedTopics().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"15, false", "16, true"})
    void historyAndPromotedEpochsStartAtFeatureLevelSixteen(int level, boolean started) {
        TestCluster at = TestCluster.atLevel(level, 3);
        at.accepted(OLD.create());
        at.accepted(OLD.sync(source("logs", 1)).setNowMs(7));
        TopicImage logs = at.image().topics().named("logs").orElseThrow();

        at.accepted(OLD.promote(logs.id(), 0, true));

        assertThat(logs.mirror().orElseThrow().createdMs()).isEqualTo(started ? 7 : 0);
        assertThat(at.partition(logs.id()).leaderEpoch()).isEqualTo(started ? LeaderEpochs.PROMOTED : 1);
        assertThat(at.run(OLD.missedTombstones(logs.id())).hasError()).isEqualTo(!started);
        at.accepted(deletion("logs"));
        assertThat(at.image().mirrors().get("old").deletedTopics().contains("logs"))
                .isEqualTo(started);
    }

    /** Repeats the one item of the command until it has one more than the limit. */
    private static Command.Builder over(int limit, Command.Builder command) {
        Collections.nCopies(limit, command.build()).forEach(command::mergeFrom);
        return command;
    }

    private static Command.Builder deletion(String topic) {
        Command.Builder delete = Command.newBuilder();
        delete.getDeleteTopicsBuilder().addTopicsBuilder().setName(topic);
        return delete;
    }

    private static MirrorSettings.Builder settings() {
        return MirrorSettings.newBuilder();
    }

    private SourceTopic.Builder source(String name, int partitions) {
        return source(name, partitions, Map.of());
    }

    private SourceTopic.Builder source(String name, int partitions, Map<String, String> configs) {
        SourceTopic.Builder source = MirrorOperations.source(cluster, name, partitions, 1);
        source.getTopicBuilder().putAllConfigs(configs);
        return source;
    }

    private MirrorResult run(Command.Builder command) {
        return cluster.accepted(command).getAdminister().getMirror();
    }

    private MirrorResult unchanged(Command.Builder command) {
        long revision = cluster.image().revision();
        MirrorResult result = run(command);
        assertThat(cluster.image().revision()).isEqualTo(revision);
        return result;
    }

    private TopicImage topic(String name) {
        return cluster.image().topics().named(name).orElseThrow();
    }

    private TopicMirror state() {
        return topic("orders").mirror().orElseThrow();
    }
}
