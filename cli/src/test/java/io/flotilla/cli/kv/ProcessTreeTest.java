package io.flotilla.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@EnabledOnOs(OS.LINUX)
class ProcessTreeTest {
    private static final String CHILD = "sh -c 'echo $$ > pid; : > ready; exec sleep 200'";

    @TempDir
    Path folder;

    private final List<ProcessHandle> children = new ArrayList<>();
    private Function<String, ProcessTable> tables = ProcessTable::read;

    private record Job(ProcessTree tree, long child) {
        /** A zombie has no executable. */
        boolean childRuns() {
            return Files.exists(Path.of("/proc/" + child + "/exe"));
        }
    }

    @AfterEach
    void killChildren() {
        children.forEach(ProcessHandle::destroyForcibly);
    }

    @Test
    void stopWaitsForAChildThatStartsAfterTheSignal() throws Exception {
        Job job = start("trap '(sleep 0.5; touch done) & exit' TERM; " + CHILD + " & wait");

        assertThat(job.tree.stop(Duration.ofMinutes(1))).isEmpty();

        assertThat(folder.resolve("done")).exists();
    }

    @Test
    void stopKillsItsOwnOrphansOnly() throws Exception {
        Job job = start("trap '' TERM; " + CHILD + " &");
        Job bystander = start(CHILD + " &");
        job.tree.root.waitFor();

        assertThat(job.tree.stop(Duration.ZERO)).isEmpty();

        assertThat(job.childRuns()).isFalse();
        assertThat(bystander.childRuns()).isTrue();
    }

    @Test
    void stopKillsADescendantWithoutTheEnvironment() throws Exception {
        Job job = start("(trap '' TERM; exec env -i " + CHILD + ") & wait");

        assertThat(job.tree.stop(Duration.ZERO)).isEmpty();

        assertThat(job.childRuns()).isFalse();
    }

    @Test
    void stopSparesADaemon() throws Exception {
        Job job = start("setsid " + CHILD + " &");
        job.tree.root.waitFor();

        assertThat(job.tree.stop(Duration.ZERO)).isEmpty();

        assertThat(job.childRuns()).isTrue();
    }

    @Test
    void psFindsTheSameProcesses() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/bin/ps")));
        tables = ProcessTable::fromPs;

        stopKillsItsOwnOrphansOnly();
        stopSparesADaemon();
    }

    private Job start(String script) throws IOException {
        var tree = new ProcessTree(new ProcessBuilder("sh", "-c", script).directory(folder.toFile()), tables);
        await().forever().until(() -> Files.deleteIfExists(folder.resolve("ready")));
        long child = Long.parseLong(Files.readString(folder.resolve("pid")).strip());
        children.add(ProcessHandle.of(child).orElseThrow());
        return new Job(tree, child);
    }
}
