package io.flotilla.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ProcessGroupTest {
    @Test
    void stopWaitsForAChildThatStartsAfterTheSignal(@TempDir Path folder) throws Exception {
        var group = start(folder, "trap '(sleep 0.3; touch done) & exit' TERM; : > ready; while :; do sleep 0.1; done");

        group.stop(Duration.ofMinutes(1));

        assertThat(folder.resolve("done")).exists();
    }

    @Test
    void stopKillsAnOrphanThatIgnoresTheSignal(@TempDir Path folder) throws Exception {
        var group = start(folder, "trap '' TERM; sleep 200 & echo $! > pid; : > ready");
        group.leader.waitFor();
        ProcessHandle orphan = ProcessHandle.of(
                        Long.parseLong(Files.readString(folder.resolve("pid")).strip()))
                .orElseThrow();
        assertThat(orphan.info().command()).isPresent();

        group.stop(Duration.ZERO);

        assertThat(Path.of("/proc/" + orphan.pid() + "/exe")).matches(link -> !Files.exists(link));
    }

    @Test
    void detachLeavesADaemonRunning(@TempDir Path folder) throws Exception {
        var group = start(folder, ": > ready; (while [ -e ready ]; do sleep 0.1; done; : > done) &");

        group.detach();

        Files.delete(folder.resolve("ready"));
        await().forever().until(() -> Files.exists(folder.resolve("done")));
    }

    @Test
    void aMissingProgramIsAnError() {
        assertThatThrownBy(() -> new ProcessGroup(List.of("no-such-program"), Map.of()))
                .hasMessageContaining("cannot run 'no-such-program'");
    }

    private static ProcessGroup start(Path folder, String script) throws IOException {
        var group = new ProcessGroup(
                List.of("sh", "-c", "exec 2> /dev/null; cd \"$FOLDER\"; " + script),
                Map.of("FOLDER", folder.toString()));
        await().forever().until(() -> Files.exists(folder.resolve("ready")));
        return group;
    }
}
