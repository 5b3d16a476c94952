package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts this build on the data of an earlier release that was killed with SIGKILL; see {@link ReleasedDataWriter}. */
@Tag("process")
@Tag("ci")
class ReleasedDataTest {
    private static final Path FIXTURES = Path.of("src", "test", "resources", "released");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path home;

    @ParameterizedTest
    @CsvSource({"c89dc94, 2, 0", "fc2caed, 7, 1", "4f9dc50, 14, 1", "4f48bef, 15, 1", "6c0e920, 16, 1", "f97fbff, 17, 1"
    })
    void releasedDataIsIntactAcceptsWritesAndSurvivesAFeatureUpgrade(String release, int level, long producerId)
            throws IOException {
        Path fixture = unpack(release);
        List<String> security = level < 7 ? List.of() : Files.readAllLines(fixture.resolve(ReleasedData.SECURITY));
        var configs = Files.readAllLines(fixture.resolve(ReleasedData.CONFIGS));
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            assertThat(data.content())
                    .containsExactlyElementsOf(Files.readAllLines(fixture.resolve(ReleasedData.CONTENT)));
            assertThat(data.configs()).containsAll(configs);
            assertThat(data.admin().describeConfigs(ConfigResource.allBrokers()))
                    .anyMatch(entry -> entry.key().equals("message.max.bytes")
                            && entry.value().equals("3145728"));
            assertThat(data.admin().describeFeatures().level()).isEqualTo(level);
            assertThat(data.security()).isEqualTo(security);
            var coordinators = new ReleasedCoordinators(data);
            if (level >= FeatureRange.KV) {
                assertThat(coordinators.state())
                        .isEqualTo(Files.readAllLines(fixture.resolve(ReleasedCoordinators.STATE)));
                coordinators.assertWorkResumes();
            }
            if (Files.exists(home.resolve(ReleasedData.BUCKET))) {
                ReleasedBucket.tierARecord(home, data);
                ReleasedMirror.assertResumesAndPromote(home, data);
            }
            assertProducerContinuesAt(data, producerId, 2);
            assertEveryTopicTakesAWrite(data);
            assertGroupResumes(data);

            int latest = data.admin().describeFeatures().brokers().get(0).maxLevel();
            assertThat(data.admin().upgradeFeatures(latest)).isEqualTo(latest);
            data.createTopic("new", Map.of());
            Await.until(
                    "the new topic is listed",
                    ReleasedData.TIMEOUT,
                    () -> data.topics().contains("new"));
            var content = data.content();
            List<String> state = level >= FeatureRange.KV ? coordinators.state() : List.of();
            data.node().stop();
            data.node().start();
            data.awaitReady();

            assertThat(data.content()).containsExactlyElementsOf(content);
            assertThat(data.configs()).containsAll(configs);
            assertThat(data.security()).isEqualTo(security);
            if (level >= FeatureRange.KV) {
                assertThat(coordinators.state()).isEqualTo(state);
            }
            assertProducerContinuesAt(data, producerId, 3);
            assertEveryTopicTakesAWrite(data);
            // Expected after kill -9: "trimmed" has one replica and acknowledges without an fsync.
            assertThat(data.node().output().lines().filter(line -> line.contains(" ERROR ")))
                    .allMatch(line -> line.contains("possible data loss") && line.contains("topic trimmed"));
        }
    }

    /** The restart shows that this build can also read them from its own snapshot. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void settingsSchemasFilterAndTrashOfVersion110AreInForce(boolean restart) throws IOException {
        Path fixture = unpack("f97fbff");
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            if (restart) {
                data.node().stop();
                data.node().start();
                data.awaitReady();
            }
            assertSettingsSchemasAndFilter(data, fixture);
            ReleasedTrash.assertRestores(data);
        }
    }

    private static void assertSettingsSchemasAndFilter(ReleasedData data, Path fixture) throws IOException {
        ReleasedSettings.assertInForce(data, "new");
        assertThat(ReleasedSchemas.state(data)).isEqualTo(Files.readAllLines(fixture.resolve(ReleasedSchemas.STATE)));
        ReleasedSchemas.assertEnforced(data);
        ReleasedFilter.assertResumes(data);
    }

    @ParameterizedTest
    @CsvSource({"4f48bef, 15", "6c0e920, 16", "f97fbff, 17"})
    void releasedCheckpointIsRestored(String release, int level) throws IOException {
        Path fixture = unpack(release);
        try (var data = ReleasedBucket.restore(home)) {
            data.awaitReady();
            assertThat(data.content()).containsExactlyElementsOf(ReleasedBucket.checkpointContent(fixture));
            assertThat(data.configs()).containsAll(Files.readAllLines(fixture.resolve(ReleasedData.CONFIGS)));
            assertThat(data.security()).isEqualTo(Files.readAllLines(fixture.resolve(ReleasedData.SECURITY)));
            assertThat(new ReleasedCoordinators(data).state())
                    .isEqualTo(Files.readAllLines(fixture.resolve(ReleasedCoordinators.STATE)));
            ReleasedMirror.assertPaused(data);
            if (level >= FeatureRange.CLUSTER_SETTINGS) {
                assertSettingsSchemasAndFilter(data, fixture);
            }
        }
    }

    /** This build stops the node cleanly, as a backup requires, and leaves its feature level alone. */
    @ParameterizedTest
    @CsvSource({"c89dc94, 2", "4f9dc50, 14", "6c0e920, 16", "f97fbff, 17"})
    void offlineRestoreIsHeldAndAdoptedAtTheReleasedLevel(String release, int level) throws IOException {
        Path fixture = unpack(release);
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            data.node().stop();
        }
        var properties = ReleasedData.properties(
                home, Map.of("log.dirs", home.resolve("restored").toString()));
        String config = Files.write(
                        home.resolve("restored.properties"),
                        properties.entrySet().stream().map(Object::toString).toList())
                .toString();
        String backup = home.resolve("backup").toString();
        backup("create", "--config", config, "--override", "log.dirs=" + home.resolve("data"), "--to", backup);
        backup("restore", "--config", config, "--from", backup, "--generation", "1");

        try (var data = new ReleasedData(new NodeProcess(home, properties))) {
            data.awaitReady();
            assertThat(data.content())
                    .containsExactlyElementsOf(Files.readAllLines(fixture.resolve(ReleasedData.CONTENT)));
            assertThat(data.admin().describeRemoteStorage().expiryHeld()).isTrue();
            String address = data.config(Map.of()).get("bootstrap.servers");
            assertThat(backup("adopt", "--bootstrap-server", address, level < 16 ? "--force" : "--expiry-only"))
                    .contains("Expiry has resumed")
                    .doesNotContain("cannot find out");
            Await.until(
                    "the hold has ended",
                    ReleasedData.TIMEOUT,
                    () -> !data.admin().describeRemoteStorage().expiryHeld());
            assertThat(data.admin().describeFeatures().level()).isEqualTo(level);
        }
    }

    private static String backup(String... args) {
        var command =
                Command.run(Stream.concat(Stream.of("backup"), Stream.of(args)).toArray(String[]::new));
        assertThat(command.code()).as(command.output()).isZero();
        return command.output();
    }

    @Test
    void promotedMirrorTakesMoreTopicsOnlyAfterAFeatureUpgrade() throws IOException {
        unpack("4f48bef");
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            ReleasedMirror.assertReopensOnlyAfterAFeatureUpgrade(data);
        }
    }

    private Path unpack(String release) throws IOException {
        Path fixture = FIXTURES.resolve(release);
        ReleasedData.tar("-xzf", fixture.resolve(ReleasedData.ARCHIVE).toString(), "-C", home.toString());
        return fixture;
    }

    private static void assertProducerContinuesAt(ReleasedData data, long producerId, int sequence) {
        for (int sent = 0; sent < sequence; sent++) {
            assertThat(data.produceSequence(producerId, sent).getDuplicate()).isTrue();
        }
        assertThat(data.produceSequence(producerId, sequence).getDuplicate()).isFalse();
    }

    /** Also detects the reuse of a producer id, because the record would then be dropped as a duplicate. */
    private static void assertEveryTopicTakesAWrite(ReleasedData data) {
        try (var producer = new Producer(data.config(Map.of()));
                var consumer = new Consumer(data.config(Map.of()))) {
            for (String topic : data.topics()) {
                if (topic.equals(ReleasedSchemas.VALIDATED)) {
                    continue; // ReleasedSchemas writes to it
                }
                var partition = new TopicPartition(topic, 0);
                long end = consumer.endOffsets(List.of(partition)).get(partition);
                byte[] bytes = {'n', 'e', 'w'};
                assertThat(producer.send(new ProducerRecord(topic, 0, bytes, bytes))
                                .join()
                                .offset())
                        .as(topic)
                        .isEqualTo(end);
            }
        }
    }

    /** The group's previous member was still in it when the node was killed. */
    private static void assertGroupResumes(ReleasedData data) {
        try (var member = new Consumer(data.config(Map.of("group.id", "live")))) {
            member.subscribe(List.of("codecs"));
            assertThat(member.poll(ReleasedData.TIMEOUT).get(0).offset()).isEqualTo(17);
            member.commitSync();
        }
    }
}
