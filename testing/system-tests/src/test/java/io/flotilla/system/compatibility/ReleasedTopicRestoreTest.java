package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores the topics of a checkpoint that a release wrote, one by one, into a new cluster. */
@Tag("process")
class ReleasedTopicRestoreTest {
    private static final Path FIXTURES = Path.of("src", "test", "resources", "released");

    @ParameterizedTest
    @ValueSource(strings = {"4f48bef", "6c0e920", "f97fbff"})
    void everyTopicHasTheRecordsAndOffsetsThatTheReleaseServed(
            String release, @TempDir Path released, @TempDir Path home) throws IOException {
        Path fixture = FIXTURES.resolve(release);
        ReleasedData.tar("-xzf", fixture.resolve(ReleasedData.ARCHIVE).toString(), "-C", released.toString());
        List<String> content = ReleasedBucket.checkpointContent(fixture);
        Files.createDirectory(home.resolve(ReleasedData.BUCKET));
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();

            content.stream()
                    .filter(line -> line.startsWith("topic "))
                    .forEach(line -> restore(data, released.resolve(ReleasedData.BUCKET), line.split(" ", -1)[1]));

            assertThat(comparable(data.content())).isEqualTo(comparable(content));
        }
    }

    /** Without topic ids, leader epochs, the times of commits, and aborted records. */
    private static List<String> comparable(List<String> content) {
        return content.stream()
                .filter(line -> !line.contains("value=\"aborted"))
                .map(line -> line.replaceAll(" [0-9a-f-]{36}$| epoch=\\d+| time=\\d+$", ""))
                .toList();
    }

    private static void restore(ReleasedData data, Path bucket, String topic) {
        var output = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(
                        "backup",
                        "restore-topic",
                        "--bootstrap-server=" + data.config(Map.of()).get("bootstrap.servers"),
                        "--override=remote.storage.uri=" + bucket.toUri(),
                        "--checkpoint=latest",
                        "--topic=" + topic,
                        "--topic-config=retention.ms=-1");
        assertThat(code).as("%s", output).isZero();
    }
}
