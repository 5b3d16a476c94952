package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AllocateProducerIdsResponse;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.NoopCommand;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.quorum.command.Decisions;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.broker.AllocateProducerIds;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Topic configs and their effect on the ELR (R7), producer ids, and cluster bootstrap. */
class ConfigsAndIdsTest {
    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void changingMinIsrClearsTheElrInTheSameRevision() {
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "3"), 1, 2, 3);
        cluster.shrinkOrExpand(topic, 1);
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
        long revision = cluster.image().revision();

        cluster.accepted(cluster.config(topic, "min.insync.replicas", "2"));

        assertThat(cluster.image().revision()).isEqualTo(revision + 1);
        assertThat(cluster.topicImage(topic).settings().minInsyncReplicas()).isEqualTo(2);
        assertThat(cluster.partition(topic).isr()).containsExactly(1);
        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void changingMinIsrKeepsTheElrIfTheIsrIsEmpty() {
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "2"), 1, 2, 3);
        cluster.fence(1, 2, 3);
        assertThat(cluster.partition(topic).elr()).containsExactly(1, 2, 3);

        cluster.accepted(cluster.config(topic, "min.insync.replicas", "3"));

        assertThat(cluster.partition(topic).elr()).containsExactly(1, 2, 3);
    }

    @ParameterizedTest
    @CsvSource({"16, false", "17, true"})
    void raisingMinIsrAboveTheReplicationFactorKeepsTheElrDuringAReassignment(int level, boolean kept) {
        TestCluster cluster = TestCluster.atLevel(level, 3);
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "2"), 1, 3);
        cluster.shrinkOrExpand(topic, 1);
        assertThat(Operations.reassigned(cluster, "orders", 1, 2)).isEmpty();

        cluster.accepted(cluster.config(topic, "min.insync.replicas", "3"));

        assertThat(cluster.partition(topic).elr().contains(3)).isEqualTo(kept);
    }

    @Test
    void otherConfigsLeaveTheElrAlone() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.shrinkOrExpand(topic, 1);

        cluster.accepted(cluster.config(topic, "max.message.bytes", "2048"));

        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
    }

    @Test
    void retentionConfigsAreValidatedAndApplied() {
        TopicId topic = cluster.topic("orders", Map.of("segment.bytes", "1048576"), 1);

        cluster.accepted(cluster.config(topic, "retention.ms", "-1"));
        cluster.accepted(cluster.config(topic, "retention.bytes", "5000000000"));
        for (Map.Entry<String, String> bad : Map.of(
                        "retention.ms", "-2",
                        "retention.bytes", "many",
                        "segment.bytes", "1048575",
                        "segment.ms", "0",
                        "file.delete.delay.ms", "-1")
                .entrySet()) {
            cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, bad.getKey(), bad.getValue()));
        }

        LogSettings log =
                cluster.image().topics().withId(topic).orElseThrow().settings().log();
        assertThat(log.segmentBytes()).hasValue(1 << 20);
        assertThat(log.retentionMs()).hasValue(-1);
        assertThat(log.retentionBytes()).hasValue(5_000_000_000L);
        assertThat(log.segmentMs()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "flush.ms, 1000",
        "compression.type, lz4",
        "min.insync.replicas, 32768",
        "max.message.bytes, 1023",
        "segment.bytes, 1073741825",
        "retention.bytes, -2",
        "file.delete.delay.ms, 2147483648",
        "cleanup.policy, ''"
    })
    void valuesThatOlderVotersRejectNeedTheirFeatureLevel(String key, String value) {
        TestCluster old = TestCluster.atLevel(FeatureRange.SECURITY, 1);

        old.refused(ErrorCode.INVALID_CONFIG, old.config(old.topic("orders", Map.of(), 1), key, value));
        cluster.accepted(cluster.config(cluster.topic("orders", Map.of(), 1), key, value));
    }

    @Test
    void valuesBeyondWhatALogSupportsAreClamped() {
        Map<String, String> configs = Map.of(
                "segment.bytes", "2147483647",
                "retention.bytes", "-2",
                "file.delete.delay.ms", "9223372036854775807",
                "cleanup.policy", "");
        TopicId topic = cluster.topic("orders", configs, 1);

        LogSettings log =
                cluster.image().topics().withId(topic).orElseThrow().settings().log();
        assertThat(log.segmentBytes()).hasValue(1 << 30);
        assertThat(log.retentionBytes()).hasValue(-1);
        assertThat(log.fileDeleteDelayMs()).hasValue(Integer.MAX_VALUE);
        assertThat(log.compaction().policy()).hasValue(new CleanupPolicy(false, false));
    }

    @Test
    void aTopicThatDoesNotFsyncEveryBatchRefusesAFlushInterval() {
        TopicId topic = cluster.topic("orders", Map.of("durability", "replicated"), 1);

        cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, "flush.messages", "1"));
        cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, "flush.ms", "1000"));
        cluster.accepted(cluster.config(topic, "flush.ms", Long.toString(Long.MAX_VALUE)));
    }

    @Test
    void invalidConfigsAndDurabilityChangesAreRejected() {
        TopicId topic = cluster.topic("orders", Map.of(), 1);

        cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, "min.insync.replica", "2"));
        cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, "min.insync.replicas", "0"));
        cluster.refused(ErrorCode.INVALID_CONFIG, cluster.config(topic, "durability", "replicated"));
    }

    @Test
    void producerIdZeroStaysValidWhereAnEarlierFeatureLevelAllocatedIt() {
        MetadataImage old = cluster.image().withFeatureLevel(FeatureRange.OPERATIONS);
        var request = AllocateProducerIdsRequest.newBuilder()
                .setBrokerId(1)
                .setBrokerEpoch(cluster.epoch(1))
                .build();
        var block = ((Decision.Accepted) AllocateProducerIds.decide(old, request))
                .response()
                .get()
                .getAllocateProducerIds();
        MetadataImage upgraded = cluster.image().withNextProducerId(block.getCount());

        assertThat(block.getFirstProducerId()).isZero();
        assertThat(old.mayUseProducerIdZero()).isTrue();
        assertThat(upgraded.mayUseProducerIdZero()).isTrue();
        assertThat(NewHistory.of(upgraded, "h2").mayUseProducerIdZero()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "message.timestamp.before.max.ms, 3",
        "message.timestamp.after.max.ms, 3",
        "message.timestamp.difference.max.ms, 16"
    })
    void timestampBoundsNeedTheirFeatureLevel(String key, int level) {
        var bounded = cluster.topicImage(cluster.topic("bounded", Map.of(key, "1"), 1));
        MetadataImage old = cluster.image().withFeatureLevel(FeatureRange.OPERATIONS);
        var create = cluster.newTopic("another").putConfigs(key, "1").build();
        var delete = ConfigChange.newBuilder().setKey(key).build();

        assertThat(List.of(
                        new NewTopic(old, create, TopicDefaults.getDefaultInstance()).validate(),
                        AlterTopicConfigs.alter(new Draft(old), bounded, List.of(delete))))
                .allSatisfy(
                        error -> assertThat(error.orElseThrow().message()).contains("needs feature level " + level));
    }

    @Test
    void noTwoBrokersGetTheSameProducerIds() {
        AllocateProducerIdsResponse first = allocate(1);
        AllocateProducerIdsResponse second = allocate(2);

        assertThat(first.getFirstProducerId()).isBetween(1L << 30, 1L << 31);
        assertThat(first.getCount()).isEqualTo(1000);
        assertThat(second.getFirstProducerId()).isEqualTo(first.getFirstProducerId() + 1000);
        assertThat(cluster.image().mayUseProducerIdZero()).isFalse();
        assertThat(NewHistory.of(cluster.image(), "h2").mayUseProducerIdZero()).isFalse();
        cluster.refused(
                ErrorCode.STALE_BROKER_EPOCH,
                Command.newBuilder()
                        .setAllocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                                .setBrokerId(1)
                                .setBrokerEpoch(999)));
    }

    @Test
    void secondBootstrapCannotChangeTheClusterId() {
        long revision = cluster.image().revision();

        cluster.accepted(bootstrap("c1", "h2"));
        cluster.refused(ErrorCode.INCONSISTENT_CLUSTER_ID, bootstrap("c2", "h2"));

        assertThat(cluster.image().historyId()).isEqualTo("h1");
        assertThat(cluster.image().revision()).isEqualTo(revision);
    }

    @Test
    void commandsAreRejectedBeforeBootstrap() {
        Command allocate = Command.newBuilder()
                .setAllocateProducerIds(AllocateProducerIdsRequest.getDefaultInstance())
                .build();

        Decision decision = Decisions.decide(MetadataImage.EMPTY, allocate, 1);

        assertThat(decision)
                .isInstanceOfSatisfying(
                        Decision.Rejected.class,
                        rejected -> assertThat(rejected.error().code()).isEqualTo(ErrorCode.NOT_CONTROLLER));
    }

    @Test
    void noOpCreatesNoRevision() {
        long revision = cluster.image().revision();

        CommandResult result = cluster.accepted(Command.newBuilder().setNoop(NoopCommand.getDefaultInstance()));

        assertThat(result.getRevision()).isEqualTo(revision);
        assertThat(cluster.history).hasSize((int) revision);
    }

    @Test
    void malformedCommandIsRejectedWithoutAnException() throws Exception {
        CommandResult unreadable = CommandResult.parseFrom(cluster.state()
                .apply(new byte[] {(byte) 0xff, 1, 2}, TestCluster.TERM, 1000)
                .get());
        assertThat(unreadable.getError().getReason()).isEqualTo(ErrorCode.INVALID_REQUEST.name());

        cluster.refused(ErrorCode.INVALID_REQUEST, Command.newBuilder());
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                TestCluster.register(cluster.newIncarnation(1, true)
                        .setIncarnation(com.google.protobuf.ByteString.copyFromUtf8("short"))));
    }

    private AllocateProducerIdsResponse allocate(int broker) {
        return cluster.accepted(Command.newBuilder()
                        .setAllocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                                .setBrokerId(broker)
                                .setBrokerEpoch(cluster.epoch(broker))))
                .getAllocateProducerIds();
    }

    private static Command.Builder bootstrap(String clusterId, String historyId) {
        return Command.newBuilder()
                .setBootstrap(BootstrapCommand.newBuilder()
                        .setClusterId(clusterId)
                        .setHistoryId(historyId)
                        .setFeatureLevel(1));
    }
}
