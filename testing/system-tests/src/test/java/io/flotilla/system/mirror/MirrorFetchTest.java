package io.flotilla.system.mirror;

import static io.flotilla.proto.v1.MirrorState.MIRROR_STATE_COPYING;
import static io.flotilla.proto.v1.MirrorState.MIRROR_STATE_PAUSED;
import static io.flotilla.proto.v1.MirrorState.MIRROR_STATE_RETRYING;
import static io.flotilla.proto.v1.MirrorState.MIRROR_STATE_STOPPED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.MirrorPartition;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorState;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a mirror's fetchers do when the source changes. Each test has its own mirror, of the topics with its name. */
class MirrorFetchTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(1);

    @RegisterExtension
    static final InProcessCluster TARGET = InProcessCluster.ofNodes(1);

    private Admin source = new Admin(SOURCE.config(Map.of()));
    private final Admin target = new Admin(TARGET.config(Map.of()));
    private String mirror = "";

    @AfterEach
    void deleteMirror() {
        source.close();
        try (target) {
            target.mirrors().deleteMirror(mirror, true);
        }
    }

    @Test
    void sourceThatNoLongerContinuesACopyStopsOnlyThatPartition() throws IOException {
        List<String> topics =
                List.of("lost-short", "lost-rewritten", "lost-again", "lost-deleted", "lost-expired", "lost-not");
        topics.forEach(topic -> create(topic, Map.of()));
        SOURCE.stop(1);
        Path backup = SOURCE.folder().resolve("backup");
        copy(SOURCE.data(1), backup);
        SOURCE.startInOrder(1);
        write("lost-short", 10);
        write("lost-rewritten", 10);
        start("lost");
        Map<String, Long> ends = new TreeMap<>();
        topics.forEach(topic -> ends.put(topic, offset(source, topic, OffsetSpec.latest())));
        ends.forEach(this::awaitCopied);

        pause(topics);
        SOURCE.stop(1);
        Files.move(SOURCE.data(1), SOURCE.folder().resolve("discarded"));
        Files.move(backup, SOURCE.data(1));
        SOURCE.startInOrder(1);
        source.close(); // it would ignore the older leader epochs
        source = new Admin(SOURCE.config(Map.of()));
        write("lost-rewritten", 15);
        source.deleteTopics(List.of("lost-again", "lost-deleted"));
        create("lost-again", Map.of());
        write("lost-expired", 10);
        deleteBefore("lost-expired", 15);
        write("lost-not", 5);
        alter(MirrorSettings.newBuilder().setPaused(false));

        assertThat(await("lost-short", MIRROR_STATE_STOPPED)).contains("truncated below offset 20");
        assertThat(await("lost-rewritten", MIRROR_STATE_STOPPED)).contains("differs from the copy");
        assertThat(await("lost-again", MIRROR_STATE_STOPPED)).contains("re-created");
        assertThat(await("lost-deleted", MIRROR_STATE_STOPPED)).contains("deleted");
        assertThat(await("lost-expired", MIRROR_STATE_STOPPED)).contains("offsets 10 to 14 expired");
        awaitMetric("stopped_partitions", 5);
        awaitCopied("lost-not", 15);
        ends.put("lost-not", 15L);
        ends.forEach((topic, end) -> {
            assertThat(offset(target, topic, OffsetSpec.earliest())).as(topic).isZero();
            assertThat(offset(target, topic, OffsetSpec.latest())).as(topic).isEqualTo(end);
        });
    }

    @Test
    void outageIsReportedAndTheCopyContinuesAfterBothSidesRestart() {
        create("outage", Map.of("cleanup.policy", "compact", "delete.retention.ms", "1"));
        start("outage");
        awaitCopied("outage", 10);

        SOURCE.stop(1);
        try {
            assertThat(await("outage", MIRROR_STATE_RETRYING)).contains("source");
            awaitMetric("failing_partitions", 1);
            awaitMetric("tombstone_risk_partitions", 1);
            Map<String, String> other = SOURCE.layout().properties(1, SOURCE.home(2), false);
            other.put("cluster.id", "other");
            try (var sameAddress = InProcessCluster.newNode(other)) {
                sameAddress.start();
                await("outage", partition -> partition.getError().contains("belongs to cluster other"));
            }
        } finally {
            SOURCE.startInOrder(1);
        }
        write("outage", 10);
        awaitCopied("outage", 20);
        TARGET.stop(1);
        write("outage", 10);
        TARGET.startInOrder(1);

        awaitCopied("outage", 30);
        awaitMetric("failing_partitions", 0);
        awaitMetric("lag_seconds", 0);
    }

    @Test
    void logStartFollowsTheSourceEvenPastWhatStreamsPurged() {
        String purged = "start-repartition";
        create("start", Map.of());
        create(purged, Map.of("retention.ms", "-1"));
        deleteBefore("start", 3);
        start("start");
        awaitCopied("start", 10);
        awaitCopied(purged, 10);
        awaitStart("start", 3);

        deleteBefore("start", 10);
        awaitStart("start", 10);
        pause(List.of(purged));
        write(purged, 10);
        deleteBefore(purged, 15);
        alter(MirrorSettings.newBuilder().setPaused(false));

        awaitCopied(purged, 20);
        awaitStart(purged, 15);
    }

    @Test
    void throttleHoldsBackTheBacklogUntilItIsLifted() {
        create("slow", Map.of());
        write("slow", 10);
        mirror = "slow";
        target.mirrors()
                .createMirror(mirror, settings().setThrottleBytesPerSecond(1).build());
        Await.until("a batch is fetched", TIMEOUT, () -> metric("fetched_bytes_total") > 0);
        double firstBatch = metric("fetched_bytes_total");

        Await.until("the copy falls behind", TIMEOUT, () -> metric("lag_seconds") > 1.5);
        assertThat(metric("fetched_bytes_total")).isEqualTo(firstBatch);
        assertThat(metric("lag_offsets")).isGreaterThanOrEqualTo(10);

        alter(MirrorSettings.newBuilder().setThrottleBytesPerSecond(0));
        awaitCopied("slow", 20);
    }

    @Test
    void lagAfterARestartCountsFromTheLastCopiedRecord() {
        create("behind", Map.of());
        try (var producer = new Producer(SOURCE.config(Map.of()))) {
            long hourAgoMs = System.currentTimeMillis() - 3_600_000;
            producer.send(new ProducerRecord("behind", 0, hourAgoMs, null, new byte[1], List.of()))
                    .join();
        }
        start("behind");
        awaitCopied("behind", 11);
        pause(List.of("behind"));

        TARGET.stop(1);
        TARGET.startInOrder(1);

        Await.until("the lag is an hour", TIMEOUT, () -> metric("lag_seconds") >= 3_600);
        alter(MirrorSettings.newBuilder().setPaused(false));
        awaitMetric("lag_seconds", 0);
    }

    private void start(String name) {
        mirror = name;
        target.mirrors().createMirror(name, settings().build());
    }

    private MirrorSettings.Builder settings() {
        return MirrorSettings.newBuilder()
                .setSourceBootstrapServers(SOURCE.address(1))
                .setTopics(mirror + ".*");
    }

    private void alter(MirrorSettings.Builder changes) {
        target.mirrors().alterMirror(mirror, changes.build());
    }

    private void pause(List<String> topics) {
        alter(MirrorSettings.newBuilder().setPaused(true));
        topics.forEach(topic -> await(topic, MIRROR_STATE_PAUSED));
    }

    /** Returns the error. */
    private String await(String topic, MirrorState state) {
        return await(topic, partition -> partition.getState() == state).getError();
    }

    private MirrorPartition await(String topic, Predicate<MirrorPartition> condition) {
        List<MirrorPartition> seen = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            seen.clear();
            target.mirrors().describeMirrors(mirror, List.of(topic)).get(0).getTopicsList().stream()
                    .filter(described -> described.getName().equals(topic))
                    .forEach(described -> seen.addAll(described.getPartitionsList()));
            return seen.stream().anyMatch(condition) ? "" : topic + " is " + seen;
        });
        return seen.get(0);
    }

    private void awaitCopied(String topic, long end) {
        await(
                topic,
                partition -> partition.getState() == MIRROR_STATE_COPYING
                        && partition.getEndOffset() == end
                        && partition.getSourceEndOffset() == end);
    }

    private void awaitStart(String topic, long start) {
        Await.until(
                topic + " starts at " + start, TIMEOUT, () -> offset(target, topic, OffsetSpec.earliest()) == start);
    }

    private void awaitMetric(String name, int value) {
        Await.until(name + " is " + value, TIMEOUT, () -> metric(name) == value);
    }

    private double metric(String name) {
        Scrape scrape = Scrape.of(TARGET.layout().http(1));
        String sample = "flotilla_mirror_" + name + "{mirror=\"" + mirror + "\"}";
        return scrape.has(sample) ? scrape.value(sample) : -1;
    }

    /** With ten records. */
    private void create(String topic, Map<String, String> configs) {
        assertThat(source.createTopics(List.of(new NewTopic(topic, 1, 1).withConfigs(configs))))
                .allMatch(result -> result.error().isEmpty());
        write(topic, 10);
    }

    private static void write(String topic, int records) {
        try (var producer = new Producer(SOURCE.config(Map.of()))) {
            Stream.generate(() -> UUID.randomUUID().toString())
                    .limit(records)
                    .map(unique -> producer.send(ProducerRecord.of(topic, unique, unique)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private void deleteBefore(String topic, long offset) {
        source.deleteRecords(Map.of(new TopicPartition(topic, 0), offset));
        assertThat(offset(source, topic, OffsetSpec.earliest())).isEqualTo(offset);
    }

    private static long offset(Admin admin, String topic, OffsetSpec spec) {
        return Iterables.getOnlyElement(
                admin.listOffsets(Map.of(new TopicPartition(topic, 0), spec)).values());
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
