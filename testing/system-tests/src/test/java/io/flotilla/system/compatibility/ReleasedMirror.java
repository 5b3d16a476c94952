package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.MirrorState;
import io.flotilla.proto.v1.MirrorTopic;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes and resumes the mirror of a fixture, which also holds its source. Releases have mirrors since 0.4.0. */
final class ReleasedMirror {
    static final String SOURCE = "source";

    private static final String NAME = "standby";
    private static final String TOPIC = "mirrored";
    private static final long THROTTLE = 5_000_000;

    private ReleasedMirror() {}

    /** Leaves the mirror paused, because its source gets another port at each start. */
    static void write(Path home, ReleasedData data) {
        try (var source = source(home)) {
            source.awaitReady();
            source.createTopic(TOPIC, Map.of("retention.ms", "-1"));
            source.send(TOPIC, "first");
            source.send(TOPIC, "second");
            var mirrors = data.admin().mirrors();
            mirrors.createMirror(
                    NAME,
                    from(source)
                            .setTopics(TOPIC)
                            .setThrottleBytesPerSecond(THROTTLE)
                            .build());
            awaitEnd(data, 2);
            mirrors.alterMirror(
                    NAME, MirrorSettings.newBuilder().setPaused(true).build());
            source.node().stop();
        }
    }

    static void assertPaused(ReleasedData data) {
        MirrorDescription mirror = describe(data);
        assertThat(mirror.getState()).isEqualTo(MirrorState.MIRROR_STATE_PAUSED);
        assertThat(mirror.getSourceClusterId()).isEqualTo(SOURCE);
        assertThat(mirror.getSettings().getTopics()).isEqualTo(TOPIC);
        assertThat(mirror.getSettings().getThrottleBytesPerSecond()).isEqualTo(THROTTLE);
        assertThat(mirror.getTopicsList()).extracting(MirrorTopic::getName).containsExactly(TOPIC);
    }

    /** Afterwards, the mirrored topic takes writes. */
    static void assertResumesAndPromote(Path home, ReleasedData data) {
        assertPaused(data);
        try (var source = source(home)) {
            source.awaitReady();
            source.send(TOPIC, "third");
            data.admin()
                    .mirrors()
                    .alterMirror(NAME, from(source).setPaused(false).build());
            awaitEnd(data, 3);
            assertThat(records(data)).hasSize(3).isEqualTo(records(source));
            data.admin().mirrors().promoteMirror(NAME, TOPIC, false);
            data.admin().mirrors().deleteMirror(NAME, false);
        }
    }

    static void assertReopensOnlyAfterAFeatureUpgrade(ReleasedData data) {
        var mirrors = data.admin().mirrors();
        var more = MirrorSettings.newBuilder().setTopics(".*").build();
        mirrors.promoteMirror(NAME, "", true);
        assertThatThrownBy(() -> mirrors.alterMirror(NAME, more)).hasMessageContaining("needs feature level 16");

        data.admin().upgradeFeatures(0);
        mirrors.alterMirror(NAME, more);
        assertThat(describe(data).getState()).isEqualTo(MirrorState.MIRROR_STATE_PAUSED);
    }

    private static ReleasedData source(Path home) {
        return new ReleasedData(home.resolve(SOURCE), Map.of("cluster.id", SOURCE));
    }

    private static MirrorSettings.Builder from(ReleasedData source) {
        return MirrorSettings.newBuilder()
                .setSourceBootstrapServers(source.config(Map.of()).get("bootstrap.servers"));
    }

    private static MirrorDescription describe(ReleasedData data) {
        return data.admin().mirrors().describeMirrors(NAME, List.of(TOPIC)).get(0);
    }

    private static void awaitEnd(ReleasedData data, long offset) {
        Await.until(
                "the mirror reaches offset " + offset,
                ReleasedData.TIMEOUT,
                () -> describe(data).getTopicsList().stream()
                        .flatMap(topic -> topic.getPartitionsList().stream())
                        .anyMatch(partition -> partition.getEndOffset() == offset));
    }

    /** Each cluster has its own leader epochs. */
    private static List<String> records(ReleasedData node) {
        return node.content().stream()
                .filter(line -> line.startsWith("record " + TOPIC))
                .map(line -> line.replaceFirst(" epoch=\\d+", ""))
                .toList();
    }
}
