package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Iterables;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.internal.v1.MirrorLog;
import io.flotilla.proto.internal.v1.MirrorPeerServiceGrpc;
import io.flotilla.proto.internal.v1.MirrorProgressRequest;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.MetadataResponseData;
import org.assertj.core.groups.Tuple;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which records and topics a copy keeps. The target applies retention and compacts sooner than the source. */
@Tag("slow")
class MirrorRecordsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final String MIRROR = "old";

    /** No two such records share a segment of {@link #SEGMENT_BYTES}. */
    private static final String LARGE = "v".repeat(600_000);

    private static final String SEGMENT_BYTES = "1048576";
    private static final Map<String, String> COMPACTED = Map.of(
            "cleanup.policy",
            "compact",
            "delete.retention.ms",
            "1",
            "segment.ms",
            "1",
            "min.cleanable.dirty.ratio",
            "0");

    @AutoClose
    private static InProcessCluster source;

    @AutoClose
    private static InProcessCluster target;

    @AutoClose
    private final Admin there = new Admin(source.config(Map.of()));

    @AutoClose
    private final Admin here = new Admin(target.config(Map.of()));

    @BeforeAll
    static void startClusters(@TempDir Path bucket) {
        source = InProcessCluster.ofNodes(
                        1, Map.of("log.retention.check.interval.ms", "3600000", "log.cleaner.backoff.ms", "50"))
                .start();
        target = RemoteFixture.cluster(
                        1, bucket, Map.of("log.cleaner.backoff.ms", "50", "log.cleaner.max.compaction.lag.ms", "100"))
                .start();
    }

    @AfterEach
    void deleteMirror() {
        here.mirrors().deleteMirror(MIRROR, true);
    }

    @Test
    void retentionWaitsForThePromotion() {
        create("kept-bytes", Map.of("retention.bytes", "1", "segment.bytes", SEGMENT_BYTES));
        create("kept-ms", Map.of("retention.ms", "1"));
        mirror("kept.*");
        copyLargeRecords("kept-bytes", 4);
        copyLargeRecords("kept-ms", 1);
        setPaused(true);

        awaitRetentionSweeps("swept");
        assertThat(start("kept-bytes")).isZero();
        assertThat(start("kept-ms")).isZero();
        awaitLogs(tuple(0L, 3L, 4L), tuple(0L, 1L, 1L));

        setPaused(false);
        deleteInSource("kept-bytes", 1);
        awaitStart("kept-bytes", 1);
        here.mirrors().promoteMirror(MIRROR, "", true);
        awaitStart("kept-bytes", 3);
        awaitStart("kept-ms", 1);
    }

    @Test
    void tieredCopyFreesItsDiskAndKeepsItsObjects() {
        create("tiered", Map.of("retention.bytes", "1", "segment.bytes", SEGMENT_BYTES, "file.delete.delay.ms", "0"));
        mirror("tiered");
        awaitCopied("tiered");
        Await.until("the copy is tiered", TIMEOUT, () -> configure(here, "tiered", "remote.storage.enable", "true"));
        copyLargeRecords("tiered", 4);

        Await.until("segments are deleted", TIMEOUT, () -> RemoteFixture.localStart(target, 1, "tiered", 0) == 3);
        awaitRetentionSweeps("swept-too");
        assertThat(start("tiered")).isZero();

        deleteInSource("tiered", 1);
        awaitStart("tiered", 1);
        awaitLogs(tuple(1L, 3L, 4L));
        here.mirrors().promoteMirror(MIRROR, "", true);
        awaitStart("tiered", 3);
    }

    @Test
    void promotedLogTellsWhereItsCopiedRecordsEndUntilTheyAreDeleted() {
        create("ends", Map.of("segment.bytes", SEGMENT_BYTES, "file.delete.delay.ms", "0"));
        mirror("ends");
        copyLargeRecords("ends", 2);
        here.mirrors().promoteMirror(MIRROR, "", true);
        write(target, "ends", "local", LARGE);
        write(target, "ends", "local", LARGE);
        awaitLogs(tuple(0L, 0L, 2L));

        Await.until("the topic is tiered", TIMEOUT, () -> configure(here, "ends", "remote.storage.enable", "true"));
        assertThat(configure(here, "ends", "local.retention.bytes", "1")).isTrue();
        Await.until("segments are deleted", TIMEOUT, () -> RemoteFixture.localStart(target, 1, "ends", 0) == 3);
        awaitLogs(tuple(0L, 0L, 2L));

        here.deleteRecords(Map.of(new TopicPartition("ends", 0), 3L));
        awaitLogs(tuple(3L, 3L, -1L));
    }

    @Test
    void compactedCopyStartsWhereItsSourceDoes() {
        create("start", Map.of());
        write(source, "start", "first", "value");
        write(source, "start", "second", "value");
        deleteInSource("start", 1);
        assertThat(configure(there, "start", "cleanup.policy", "compact")).isTrue();

        mirror("start");

        awaitCopied("start");
        awaitStart("start", 1);
    }

    @Test
    void cleanerKeepsATombstoneThatTheSourceHasNotCompactedYet() {
        create("cleaned", Map.of("cleanup.policy", "compact", "delete.retention.ms", "1"));
        mirror("cleaned");
        awaitCopied("cleaned");
        write(source, "cleaned", "deleted", "value");
        long tombstone = write(source, "cleaned", "deleted", null);

        for (int cleanings = 0; cleanings < 3; cleanings++) {
            writeUntilRemoved(target, "cleaned", write(source, "cleaned", "other", "value"));
        }

        assertThat(hasRecord(source, "cleaned", tombstone)).isTrue();
        assertThat(hasRecord(target, "cleaned", tombstone)).isTrue();
    }

    @Test
    void missedTombstonesAreReportedUntilTheTopicIsCopiedAgain() {
        List<String> topics = List.of("keys-missed", "keys-idle", "keys-dense");
        for (String topic : topics) {
            create(topic, COMPACTED);
            write(source, topic, "deleted", "value");
        }
        mirror("keys.*");
        topics.forEach(this::awaitCopied);
        setPaused(true);
        writeUntilRemoved(source, "keys-missed", write(source, "keys-missed", "deleted", null));
        write(source, "keys-dense", "other", "value");
        restartTarget();

        setPaused(false);
        assertThat(partitionsAtRiskOnceCopied(topics)).isEqualTo(1);
        assertThat(hasRecord(target, "keys-missed", 0)).isTrue();
        restartTarget();
        assertThat(partitionsAtRiskOnceCopied(topics)).isEqualTo(1);
        assertThat(here.mirrors().describeMirrors(MIRROR, List.of()).toString()).contains("tombstones:keys-missed");
        assertThatThrownBy(() -> here.mirrors().promoteMirror(MIRROR, "", false))
                .hasMessageContaining("--accept tombstones:keys-missed");

        here.deleteTopics(List.of("keys-missed")).get(0).orThrow();
        assertThat(partitionsAtRiskOnceCopied(topics)).isZero();
    }

    @Test
    void deletedPromotedTopicStaysDeleted() {
        create("reset", Map.of());
        create("reset-not", Map.of());
        mirror("reset.*");
        awaitCopied("reset");
        here.mirrors().promoteMirror(MIRROR, "reset", true);

        here.deleteTopics(List.of("reset")).get(0).orThrow();
        for (String later : List.of("reset-1", "reset-2")) {
            create(later, Map.of());
            awaitCopied(later);
        }

        assertThat(here.describeTopics().keySet()).doesNotContain("reset");
    }

    @Test
    void selectionThatIsAlteredAfterThePromotionIsCopied() {
        create("first", Map.of());
        create("second", Map.of());
        write(source, "second", "key", "value");
        mirror("first");
        awaitCopied("first");
        here.mirrors().promoteMirror(MIRROR, "", true);

        here.mirrors()
                .alterMirror(
                        MIRROR,
                        MirrorSettings.newBuilder().setTopics("first|second").build());

        awaitCopied("second");
        assertThat(write(target, "first", "still", "writable")).isZero();
    }

    @Test
    void clientDoesNotCreateASelectedTopic() throws IOException {
        create("named", Map.of());
        create("named-promoted", Map.of());
        mirror("named.*");
        awaitCopied("named");
        awaitCopied("named-promoted");
        here.mirrors().promoteMirror(MIRROR, "named-promoted", true);
        setPaused(true);
        here.deleteTopics(List.of("named", "named-promoted"));

        assertThat(isAutoCreated("named")).isFalse();
        assertThat(isAutoCreated("named-later")).isFalse();
        assertThat(isAutoCreated("named-promoted")).isTrue();
        assertThat(isAutoCreated("unnamed")).isTrue();

        setPaused(false);
        awaitCopied("named");
        here.mirrors().promoteMirror(MIRROR, "", true);
        assertThat(isAutoCreated("named-later")).isTrue();
    }

    @Test
    void clientCreatesOnlyWhatTheSourceLacksIfEverythingIsSelected() throws IOException {
        here.mirrors()
                .createMirror(
                        MIRROR,
                        settings().setExcludeTopics("excluded").setPaused(true).build());
        create("theirs", Map.of());
        create("excluded", Map.of());

        assertThat(isAutoCreated("theirs")).isFalse();
        assertThat(isAutoCreated("excluded")).isTrue();
        assertThat(isAutoCreated("ours")).isTrue();
        assertThat(there.describeTopics().keySet()).doesNotContain("ours");

        source.stop(1);
        try {
            assertThat(isAutoCreated("unknown")).isFalse();
        } finally {
            source.startInOrder(1);
        }
        Awaitility.await().atMost(TIMEOUT).until(() -> isAutoCreated("unknown"));
    }

    @Test
    void queueIsCopiedPastTheJobsThatItsSourceDeleted() {
        there.queues().createQueue("jobs", 1, 1, Map.of());
        mirror("jobs.*");
        copyLargeRecords("jobs", 1);
        setPaused(true);
        write(source, "jobs", "job", "finished");
        deleteInSource("jobs", write(source, "jobs", "job", "waiting"));

        setPaused(false);

        awaitCopied("jobs");
        awaitStart("jobs", 2);
    }

    @Test
    void copyIsNeverFull() {
        create("limited", Map.of());
        for (int i = 0; i < 12; i++) {
            write(source, "limited", "key", LARGE);
        }
        assertThat(configure(there, "limited", "partition.max.bytes", SEGMENT_BYTES))
                .isTrue();

        mirror("limited");

        awaitCopied("limited");
    }

    private MirrorSettings.Builder settings() {
        return MirrorSettings.newBuilder().setSourceBootstrapServers(source.address(1));
    }

    private void mirror(String topics) {
        here.mirrors().createMirror(MIRROR, settings().setTopics(topics).build());
    }

    private void setPaused(boolean paused) {
        here.mirrors()
                .alterMirror(
                        MIRROR, MirrorSettings.newBuilder().setPaused(paused).build());
    }

    private static void restartTarget() {
        target.stop(1);
        target.startInOrder(1);
    }

    private void create(String topic, Map<String, String> configs) {
        there.createTopics(List.of(new NewTopic(topic, 1, 1).withConfigs(configs)))
                .get(0)
                .orThrow();
    }

    private static boolean configure(Admin admin, String topic, String key, String value) {
        return admin.alterConfigs(Map.of(ConfigResource.topic(topic), List.of(ConfigChange.set(key, value))))
                .get(0)
                .error()
                .isEmpty();
    }

    private static long write(InProcessCluster cluster, String topic, String key, String value) {
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            return producer.send(ProducerRecord.of(topic, key, value)).join().offset();
        }
    }

    private void copyLargeRecords(String topic, int count) {
        for (int i = 0; i < count; i++) {
            write(source, topic, "key" + i, LARGE);
            awaitCopied(topic);
        }
    }

    /** Writes to the source, which gives the cleaners something to do. */
    private static void writeUntilRemoved(InProcessCluster cleaned, String topic, long offset) {
        Await.until("offset " + offset + " is compacted away", TIMEOUT, () -> {
            write(source, topic, "other", "value");
            return offset(cleaned.admin(), topic, OffsetSpec.latest()) > offset && !hasRecord(cleaned, topic, offset);
        });
    }

    /** Each record has its own batch. */
    private static boolean hasRecord(InProcessCluster cluster, String topic, long offset) {
        try (var stub = new StubClient(cluster.address(1))) {
            return stub.fetch(topic, offset).getBatchesList().stream()
                    .anyMatch(batch -> batch.getBaseOffset() == offset && batch.getRecordCount() > 0);
        }
    }

    private void deleteInSource(String topic, long below) {
        there.deleteRecords(Map.of(new TopicPartition(topic, 0), below));
    }

    private void awaitRetentionSweeps(String localTopic) {
        here.createTopics(List.of(new NewTopic(localTopic, 1, 1).withConfigs(Map.of("retention.ms", "1"))));
        for (int sweeps = 0; sweeps < 3; sweeps++) {
            awaitStart(localTopic, write(target, localTopic, "key", "value") + 1);
        }
    }

    private void awaitCopied(String topic) {
        long end = offset(there, topic, OffsetSpec.latest());
        Await.until(
                topic + " is copied",
                TIMEOUT,
                () -> here.describeTopics().containsKey(topic) && offset(here, topic, OffsetSpec.latest()) == end);
    }

    /** Each log's start offset, retained offset and copied end offset. */
    private void awaitLogs(Tuple... expected) {
        var request = MirrorProgressRequest.newBuilder()
                .setClusterId(here.describeCluster().clusterId())
                .setMirror(MIRROR)
                .setWithLogs(true)
                .build();
        try (var stub = new StubClient(target.layout().internal(1))) {
            var peer = MirrorPeerServiceGrpc.newBlockingStub(stub.channel());
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(peer.mirrorProgress(request).getLogsList())
                            .extracting(
                                    MirrorLog::getStartOffset,
                                    MirrorLog::getRetainedOffset,
                                    MirrorLog::getCopiedEndOffset)
                            .containsExactlyInAnyOrder(expected));
        }
    }

    private void awaitStart(String topic, long start) {
        Await.until(topic + " starts at " + start, TIMEOUT, () -> start(topic) == start);
    }

    private long start(String topic) {
        return offset(here, topic, OffsetSpec.earliest());
    }

    private static long offset(Admin admin, String topic, OffsetSpec spec) {
        return Iterables.getOnlyElement(
                admin.listOffsets(Map.of(new TopicPartition(topic, 0), spec)).values());
    }

    private double partitionsAtRiskOnceCopied(List<String> topics) {
        topics.forEach(this::awaitCopied);
        String labels = "{mirror=\"" + MIRROR + "\"}";
        String lag = "flotilla_mirror_lag_seconds" + labels;
        return Awaitility.await()
                .atMost(TIMEOUT)
                .until(
                        () -> Scrape.of(target.layout().http(1)),
                        scrape -> scrape.has(lag)
                                && scrape.value(lag) == 0
                                && scrape.value("flotilla_mirror_fetched_bytes_total" + labels) > 0)
                .value("flotilla_mirror_tombstone_risk_partitions" + labels);
    }

    private boolean isAutoCreated(String topic) throws IOException {
        try (var socket = target.connect(1)) {
            socket.call(KafkaRequests.metadata(topic).setAllowAutoTopicCreation(true), 12, MetadataResponseData.class);
        }
        return here.describeTopics().containsKey(topic);
    }
}
