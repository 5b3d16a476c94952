package io.flotilla.quorum.command.admin;

import static io.flotilla.quorum.command.Operations.deleting;
import static io.flotilla.quorum.command.Operations.groupConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.v1.Error;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The controller's decisions on group configs. */
class GroupConfigsTest {
    private static final String ORDERING = "share.ordering";
    private static final String FILTER = "share.filter";
    private static final String RETAINED = "retention.share.groups";

    private final TestCluster cluster = TestCluster.of(1);

    @Test
    void groupIsRemovedWithItsLastConfig() {
        alter(groupConfig("workers", ORDERING, "key"));
        assertThat(cluster.image().shareGroupConfig("workers").orderedByKey()).isTrue();
        assertThat(cluster.image().shareGroupConfig("others")).isEqualTo(ShareGroupConfig.DEFAULT);

        alter(deleting(groupConfig("workers", ORDERING, "")));

        assertThat(cluster.image().groupConfigs()).isEmpty();
    }

    @Test
    void deadLetterPrincipalNeedsItsFeatureLevelAndEndsWithTheTopic() {
        var principal = groupConfig("workers", DeadLetterPrincipal.KEY, "192.0.2.1 User:CN=a b");
        assertThat(error(TestCluster.atLevel(FeatureRange.QUEUES - 1, 1), principal)
                        .getMessage())
                .contains("unknown group config");
        assertThat(error(TestCluster.atLevel(FeatureRange.QUEUES, 1), principal).getMessage())
                .isEmpty();

        alter(groupConfig("workers", "errors.deadletterqueue.topic.name", "failed"));
        alter(principal);
        assertThat(DeadLetterPrincipal.of(cluster.image(), "workers")
                        .orElseThrow()
                        .principal())
                .isEqualTo("User:CN=a b");

        alter(deleting(groupConfig("workers", "errors.deadletterqueue.topic.name", "")));
        assertThat(cluster.image().groupConfigs()).isEmpty();
    }

    @Test
    void snapshotRestoresTheConfigs() {
        alter(groupConfig("workers", ORDERING, "key"));
        alter(groupConfig("workers", "share.record.ttl.ms", "5"));
        List<MetadataRecord> records = new ArrayList<>();

        Snapshot.records(
                cluster.image(), record -> records.add(MetadataRecords.ofMessage(MetadataRecords.toMessage(record))));

        assertThat(Replay.all(MetadataImage.EMPTY, records).groupOverrides("workers"))
                .isEqualTo(Map.of(ORDERING, "key", "share.record.ttl.ms", "5"));
    }

    @ParameterizedTest
    @CsvSource({
        "share.record.lock.duration.ms, 43200000, 43200001",
        "share.record.lock.duration.ms, 1000, 999",
        "share.delivery.count.limit, 1, 0",
        "share.retry.backoff.ms, 315360000000, 315360000001",
        "share.delivery.delay.ms, -1, -2",
        "share.auto.offset.reset, earliest, none",
        "share.auto.offset.reset, by_duration:PT0S, by_duration:-PT1S",
        "share.auto.offset.reset, by_duration:P36500D, by_duration:PT9223372036854775807S",
        "share.auto.offset.reset, by_duration:PT1H, by_duration:1h",
        "share.session.timeout.ms, 2147483647, 2147483648",
        "errors.deadletterqueue.topic.name, failed, a/b",
        "errors.deadletterqueue.topic.name, '', __consumer_offsets"
    })
    void invalidValueIsRejectedAndThePreviousOneStays(String key, String valid, String invalid) {
        alter(groupConfig("workers", key, valid));

        Error error = error(cluster, groupConfig("workers", key, invalid));

        assertThat(error.getReason()).isEqualTo("INVALID_CONFIG");
        assertThat(error.getMessage()).contains(key + "=" + invalid);
        assertThat(cluster.image().groupOverrides("workers")).isEqualTo(Map.of(key, valid));
    }

    @Test
    void unknownKeyRejectsAllChangesToTheGroup() {
        AdministrativeOperation.Builder mixed = groupConfig("workers", ORDERING, "key");
        mixed.getAlterConfigsBuilder()
                .getAlterationsBuilder(0)
                .addChangesBuilder()
                .setKey("share.order");

        assertThat(error(cluster, mixed).getMessage()).contains("unknown group config 'share.order'", ORDERING);
        assertThat(cluster.image().groupConfigs()).isEmpty();
    }

    @Test
    void groupIdHasOneTo1024Bytes() {
        alter(groupConfig("é".repeat(512), ORDERING, "key"));

        assertThat(error(cluster, groupConfig("é".repeat(513), ORDERING, "key")).getMessage())
                .contains("1026 bytes");
        assertThat(error(cluster, groupConfig("", ORDERING, "key")).getMessage())
                .contains("0 bytes");
    }

    @Test
    void atTheLimitOnlyGroupsThatHaveConfigsCanBeAltered() {
        AdministrativeOperation.Builder many = groupConfig("g0", ORDERING, "key");
        for (int i = 1; i < GroupConfigKey.GROUPS_MAX; i++) {
            many.mergeFrom(groupConfig("g" + i, ORDERING, "key").build());
        }
        alter(many);

        assertThat(error(cluster, groupConfig("new", ORDERING, "key")).getReason())
                .isEqualTo("POLICY_VIOLATION");
        alter(groupConfig("g0", ORDERING, "none"));
        alter(deleting(groupConfig("g0", ORDERING, "")));
        alter(groupConfig("new", ORDERING, "key"));
    }

    @Test
    void groupConfigsAndTheDeadLetterOptInNeedTheirFeatureLevel() {
        TestCluster old = TestCluster.atLevel(FeatureRange.SHARE_GROUPS - 1, 1);
        old.topic("failed", Map.of(), 1);

        assertThat(error(old, groupConfig("workers", ORDERING, "key")).getMessage())
                .contains("feature level 11");
        assertThat(error(old, Operations.topicConfig("failed", "errors.deadletterqueue.group.enable", "true"))
                        .getMessage())
                .contains("feature level 11");
        assertThat(old.image().groupConfigs()).isEmpty();
        assertThat(error(TestCluster.atLevel(FeatureRange.SHARE_GROUPS, 1), groupConfig("workers", ORDERING, "key"))
                        .getMessage())
                .isEmpty();
    }

    @Test
    void keysAndValuesThatOlderVotersRejectNeedTheirFeatureLevel() {
        TestCluster old = TestCluster.atLevel(FeatureRange.KAFKA_CONFIGS - 1, 1);
        old.topic("orders", Map.of(), 1);
        cluster.topic("orders", Map.of(), 1);

        for (AdministrativeOperation.Builder change : List.of(
                groupConfig("workers", "share.assignor.offload.enable", "false"),
                Operations.topicConfig("orders", "max.decompressed.message.bytes", "1"),
                Operations.topicConfig("orders", "internal.segment.bytes", "1"),
                Operations.topicConfig("orders", "confluent.key.schema.validation", "true"),
                Operations.topicConfig("orders", "confluent.value.schema.validation", "true"),
                Operations.topicConfig("orders", "confluent.value.subject.name.strategy", "TopicNameStrategy"),
                Operations.brokerConfig(1, "leader.replication.throttled.rate", "1"),
                Operations.brokerConfig(1, "follower.replication.throttled.rate", "0"),
                Operations.brokerConfig(1, "log.cleaner.backoff.ms", "0"),
                Operations.brokerConfig(1, "message.max.bytes", "1023"),
                Operations.brokerConfig(1, "producer.id.expiration.ms", "999"))) {
            assertThat(error(old, change).getMessage()).contains("feature level 17");
            alter(change);
        }
    }

    @Test
    void belowTheFeatureLevelAGroupDuplicatesAnUnknownResourceOfItsNameAsOnOlderVoters() {
        AdministrativeOperation.Builder both = groupConfig("workers", ORDERING, "key");
        both.getAlterConfigsBuilder()
                .addAlterationsBuilder()
                .getResourceBuilder()
                .setTypeValue(99)
                .setName("workers");

        TestCluster.atLevel(FeatureRange.SHARE_GROUPS - 1, 1)
                .refused(ErrorCode.INVALID_REQUEST, Operations.command(both));
    }

    @Test
    void malformedFilterIsRejectedWithItsPositionAndThePreviousOneStays() {
        alter(groupConfig("eu", FILTER, "region = 'eu'"));

        Error error = error(cluster, groupConfig("eu", FILTER, "region = 'eu' AND AND"));

        assertThat(error.getReason()).isEqualTo("INVALID_CONFIG");
        assertThat(error.getMessage()).contains("share.filter: invalid filter at position 19");
        assertThat(cluster.image().shareGroupConfig("eu").filter()).isEqualTo("region = 'eu'");
    }

    /** A voter of release 1.1.0 stores the same response. */
    @Test
    void keyFieldIsMalformedBelowItsFeatureLevel() {
        TestCluster old = TestCluster.atLevel(FeatureRange.BOUND_QUEUES - 1, 1);
        TestCluster current = TestCluster.atLevel(FeatureRange.BOUND_QUEUES, 1);

        assertThat(error(old, groupConfig("eu", FILTER, "$key.id = 1")).getMessage())
                .endsWith("only $value has fields; compare the whole key, or use LIKE");
        assertThat(old.image().groupConfigs()).isEmpty();
        assertThat(error(current, groupConfig("eu", FILTER, "$key.id = 1")).getMessage())
                .isEmpty();
    }

    @Test
    void filterNeedsItsFeatureLevel() {
        TestCluster old = TestCluster.atLevel(FeatureRange.FILTERS - 1, 1);

        assertThat(error(old, groupConfig("eu", FILTER, "a = 1")).getMessage()).contains("feature level 17");
        assertThat(old.image().groupConfigs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"jobs", "jobs.dlq"})
    void onlyTheOwnGroupOfAQueueRefusesAFilter(String queue) {
        cluster.topic(queue, Map.of(RETAINED, "eu," + queue), 1);

        assertThat(error(cluster, groupConfig(queue, FILTER, "a = 1")).getMessage())
                .contains("would be lost");
        assertThat(cluster.image().groupConfigs()).isEmpty();
        alter(groupConfig("eu", FILTER, "a = 1"));
    }

    @Test
    void topicCannotBecomeTheQueueOfAGroupWithAFilter() {
        alter(groupConfig("jobs", FILTER, "a = 1"));

        var creation =
                cluster.accepted(TestCluster.create(cluster.newTopic("jobs").putConfigs(RETAINED, "jobs")));
        assertThat(creation.getCreateTopics()
                        .getResponse()
                        .getResults(0)
                        .getError()
                        .getMessage())
                .contains("would be lost");
        cluster.topic("jobs", Map.of(), 1);
        assertThat(error(cluster, Operations.topicConfig("jobs", RETAINED, "jobs"))
                        .getMessage())
                .contains("would be lost");

        alter(deleting(groupConfig("jobs", FILTER, "")));
        alter(Operations.topicConfig("jobs", RETAINED, "jobs"));
    }

    @Test
    void oneRequestCannotSetBothTheFilterAndTheQueue() {
        cluster.topic("jobs", Map.of(), 1);
        var both = groupConfig("jobs", FILTER, "a = 1")
                .mergeFrom(Operations.topicConfig("jobs", RETAINED, "jobs").build());

        assertThat(Operations.run(cluster, both).getAlterConfigs().getResultsList())
                .filteredOn(result -> result.getError().getMessage().contains("would be lost"))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"16, 16, feature level 17", "17, 64, up to 64"})
    void retainingGroupsAreLimitedByTheFeatureLevel(int level, int limit, String message) {
        TestCluster at = TestCluster.atLevel(level, 1);
        at.topic("orders", Map.of(), 1);
        String groups = IntStream.range(0, limit).mapToObj(n -> "g" + n).collect(Collectors.joining(","));

        assertThat(error(at, Operations.topicConfig("orders", RETAINED, groups)).getMessage())
                .isEmpty();
        assertThat(error(at, Operations.topicConfig("orders", RETAINED, groups + ",more"))
                        .getMessage())
                .contains(message);
    }

    private void alter(AdministrativeOperation.Builder operation) {
        assertThat(error(cluster, operation).getMessage()).isEmpty();
    }

    private static Error error(TestCluster cluster, AdministrativeOperation.Builder operation) {
        return Operations.run(cluster, operation)
                .getAlterConfigs()
                .getResults(0)
                .getError();
    }
}
