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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores the topics of a checkpoint that version 0.4.0 wrote, one by one, into a new cluster. */
@Tag("process")
class ReleasedTopicRestoreTest {
    private static final Path FIXTURE = Path.of("src", "test", "resources", "released", "4f48bef");

    @Test
    void everyTopicHasTheRecordsAndOffsetsThatTheReleaseServed(@TempDir Path released, @TempDir Path home)
            throws IOException {
        ReleasedData.tar("-xzf", FIXTURE.resolve(ReleasedData.ARCHIVE).toString(), "-C", released.toString());
        List<String> content = Files.readAllLines(FIXTURE.resolve(ReleasedData.CONTENT));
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
