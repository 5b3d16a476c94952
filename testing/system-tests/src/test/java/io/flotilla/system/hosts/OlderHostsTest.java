package io.flotilla.system.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.hosts.SshHosts.Result;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Repository;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The scripts start no node beside those of 0.1.0, and both commands that upgrade-cluster.sh prints upgrade them. */
@Tag("process")
class OlderHostsTest {
    @RegisterExtension
    static final SshHosts HOSTS = SshHosts.of(2);

    private static final String BOOTSTRAP = "--bootstrap-server=host1:9092";

    @TempDir
    Path folder;

    @AfterEach
    void deleteCluster() {
        succeeded(HOSTS.script("stop-cluster.sh", "--hosts", HOSTS.names(), "--kill"));
        succeeded(HOSTS.on(1, "rm -rf flotilla"));
        succeeded(HOSTS.on(2, "rm -rf flotilla"));
    }

    @Test
    void allNodesStopAndStartWithThisVersion() throws Exception {
        String refusal = createAndBeRefused(HOSTS.names());
        succeeded(HOSTS.script("stop-cluster.sh", "--hosts", HOSTS.names(), "--node", "2", "--kill"));
        for (Result single : List.of(
                HOSTS.script("start-cluster.sh", "--hosts", HOSTS.names()),
                HOSTS.script("replace-node.sh", "--hosts", HOSTS.names(), "--node", "2", "--accept-data-loss"))) {
            assertThat(single.exitCode()).as(single.output()).isEqualTo(1);
            assertThat(single.output()).contains("nothing was started: node 1 on host1 runs a version before 1.1.0");
        }

        run(Repository.ROOT, refusal, "stop-cluster.sh");

        assertThat(upgrade(HOSTS.names())).contains("every node already runs");
        assertThat(succeeded(HOSTS.on(2, "tr '\\0' ' ' </proc/$(cat flotilla/node-2/pid)/environ")))
                .contains("FLOTILLA_HEAP=384m");
        assertRecordIsKeptAndLevelRises();
    }

    @Test
    void nodesRollThroughVersion110() throws Exception {
        String refusal = createAndBeRefused("host1");

        run(Release.of(Release.SIXTH).directory(), refusal, "/upgrade-cluster.sh");

        String first = Release.of(Release.FIRST).directory().toString();
        assertThat(HOSTS.script("upgrade-cluster.sh", "--hosts", "host1", "--package", first)
                        .output())
                .contains("nothing was changed: --package " + first + " is older than 1.1.0");
        assertThat(upgrade("host1")).contains("upgraded 1 of 1 nodes");
        assertRecordIsKeptAndLevelRises();
    }

    /** Returns the refusal. */
    private static String createAndBeRefused(String hosts) throws Exception {
        Path start = Release.of(Release.FIRST).directory().resolve("scripts/start-cluster.sh");
        succeeded(HOSTS.script(start.toString(), "--hosts", hosts, "--timeout", "180"));
        succeeded(HOSTS.flotilla("", "topics", BOOTSTRAP, "--create", "--topic=t"));
        succeeded(HOSTS.flotilla("kept\n", "console-producer", BOOTSTRAP, "--topic=t"));
        String state = "ls flotilla flotilla/node-1; cat flotilla/node-1/pid";
        String before = succeeded(HOSTS.on(1, state));

        Result refused = HOSTS.script("upgrade-cluster.sh", "--hosts", hosts, "--timeout", "180");

        assertThat(refused.exitCode()).as(refused.output()).isEqualTo(1);
        assertThat(refused.output()).contains("nothing was changed: node 1 on host1 runs a version before 1.1.0");
        assertThat(succeeded(HOSTS.on(1, state))).isEqualTo(before);
        return refused.output();
    }

    /** Runs the refusal's line that has these words, without the test's FLOTILLA_HEAP. */
    private void run(Path directory, String refusal, String words) throws Exception {
        String command =
                refusal.lines().filter(line -> line.contains(words)).findFirst().orElseThrow();
        Path errors = folder.resolve("errors");
        Process process =
                HOSTS.start(folder.resolve("output"), errors, "bash", "-c", "cd '" + directory + "' && " + command);
        assertThat(process.waitFor())
                .as(command + "\n" + Files.readString(errors))
                .isZero();
    }

    private static String upgrade(String hosts) {
        return succeeded(HOSTS.script("upgrade-cluster.sh", "--hosts", hosts, "--timeout", "180"));
    }

    private static void assertRecordIsKeptAndLevelRises() {
        assertThat(succeeded(HOSTS.flotilla("", "features", BOOTSTRAP, "--upgrade")))
                .contains("feature level " + FeatureRange.CURRENT.max());
        assertThat(succeeded(HOSTS.flotilla(
                        "", "console-consumer", BOOTSTRAP, "--topic=t", "--from-beginning", "--max-messages=1")))
                .contains("kept");
    }

    private static String succeeded(Result command) {
        assertThat(command.exitCode()).as(command.output()).isZero();
        return command.output();
    }
}
