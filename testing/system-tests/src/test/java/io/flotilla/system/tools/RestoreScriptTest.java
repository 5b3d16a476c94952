package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Kv;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
class RestoreScriptTest {
    @Test
    void bucketIsAllThatARestoreNeeds(@TempDir Path bucket, @TempDir Path folder) throws Exception {
        try (InProcessCluster lost = RemoteFixture.cluster(2, bucket, Map.of("backup.interval.ms", "200"))
                        .start();
                Kv kv = new Kv(lost.config(Map.of()))) {
            kv.put("/rate", "0.19");
            RemoteFixture.awaitCheckpoint(bucket);
        }
        int port = FreePorts.takeConsecutive(4);
        try {
            Shell.Run run = Shell.run(
                    Map.of("FLOTILLA_HEAP", "256m", "FLOTILLA_OPTS", "-XX:TieredStopAtLevel=1"),
                    Shell.SCRIPTS
                            + "/start-cluster.sh --restore latest --fewer-brokers --nodes 1 --set remote.storage.uri="
                            + bucket.toUri() + " --timeout 120 --dir " + folder + " --base-port " + port);

            assertThat(run.code()).as(run.output()).isZero();
            assertThat(run.output())
                    .containsPattern("restored checkpoint 0-.* in generation 1;")
                    .contains("node 1:   backup.interval.ms=200");
            assertThat(folder.resolve("node-2")).doesNotExist();
            assertThat(folder.resolve("node-1/restoring")).doesNotExist();
            try (Kv kv = new Kv(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
                assertThat(kv.get("/rate").orElseThrow().text()).isEqualTo("0.19");
            }
        } finally {
            Shell.run(Map.of(), Shell.SCRIPTS + "/stop-cluster.sh --dir " + folder);
        }
    }
}
