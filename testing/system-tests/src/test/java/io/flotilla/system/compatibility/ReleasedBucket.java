package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Writes and uses the tiered topic and the checkpoints of a fixture. Releases have them since 0.4.0. */
final class ReleasedBucket {
    private static final String TOPIC = "tiered";

    private ReleasedBucket() {}

    static void write(Path home, ReleasedData data) {
        data.createTopic(TOPIC, RemoteFixture.TIERED);
        tierARecord(home, data);
        tierARecord(home, data);
    }

    /** Writes until a new record is only in the bucket. */
    static void tierARecord(Path home, ReleasedData data) {
        long offset = data.send(TOPIC, "remote");
        Await.until("the record has left the disk", ReleasedData.TIMEOUT, () -> {
            data.send(TOPIC, "rolls the segment");
            return RemoteFixture.localStart(home.resolve("data"), TOPIC, 0) > offset;
        });
    }

    /** Waits for a checkpoint of all that is written so far. */
    static void awaitCheckpoint(Path home) {
        RemoteFixture.awaitCheckpoint(home.resolve(ReleasedData.BUCKET));
    }

    /**
     * What the last checkpoint holds. Its copy of a compacted log can have records that the cleaner has removed since.
     */
    static List<String> checkpointContent(Path fixture) throws IOException {
        List<String> content = new ArrayList<>(Files.readAllLines(fixture.resolve(ReleasedData.CONTENT)));
        Path superseded = fixture.resolve("superseded.txt");
        if (Files.exists(superseded)) {
            content.addAll(content.indexOf("partition compacted-0 start=0 end=15") + 1, Files.readAllLines(superseded));
        }
        return content;
    }

    /** Starts a node from the last checkpoint, in an empty directory. The caller closes it. */
    static ReleasedData restore(Path home) throws IOException {
        var properties = ReleasedData.properties(
                home, Map.of("log.dirs", home.resolve("restored").toString()));
        Path config = Files.write(
                home.resolve("server.properties"),
                properties.entrySet().stream().map(Object::toString).toList());
        var restore = Command.run("backup", "restore", "--config", config.toString(), "--checkpoint", "latest");
        assertThat(restore.code()).as(restore.output()).isZero();
        return new ReleasedData(new NodeProcess(home, properties));
    }
}
