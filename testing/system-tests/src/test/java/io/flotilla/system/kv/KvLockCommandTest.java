package io.flotilla.system.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Kv;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** flotilla kv lock in its own JVM, with real signals and a pseudo-terminal. Its PATH has no programs. */
@Tag("slow")
@Timeout(180)
class KvLockCommandTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of());

    private static final String START_CHILD = "/bin/sleep 200 & echo $! > child; ";
    private static final String START_CHILD_ON_SIGNAL =
            "trap 'trap \"\" HUP INT TERM; " + START_CHILD + "exit 0' INT TERM; /bin/sleep 200 & : > ready; wait";

    @TempDir
    Path folder;

    @AfterEach
    void killChild() throws IOException {
        if (Files.exists(folder.resolve("child"))) {
            runningChild().ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void aChildStartedOnSigtermEndsBeforeTheNextHolderEnters() throws IOException {
        try (ClientProcess tool = start(lock(START_CHILD_ON_SIGNAL))) {
            awaitReady();

            tool.terminate();

            assertNextHolderIsAlone();
        }
    }

    @Test
    void aChildStartedOnCtrlCEndsBeforeTheNextHolderEnters() throws IOException {
        try (ClientProcess terminal = startInTerminal(lock(START_CHILD_ON_SIGNAL))) {
            awaitReady();

            terminal.send("\003");

            assertNextHolderIsAlone();
        }
    }

    @Test
    void theChildOfAKilledCommandEndsBeforeTheNextHolderEnters() throws IOException {
        try (ClientProcess tool = start(lock(START_CHILD + "kill -KILL $$"))) {
            assertThat(tool.awaitExit()).as(tool::toString).isEqualTo(137);
            assertNextHolderIsAlone();
        }
    }

    @Test
    void theCommandPromptsOnTheTerminal() throws IOException {
        String prompt = "echo Password: > /dev/tty; : > ready; read -r word < /dev/tty; echo \"got $word\"";
        try (ClientProcess terminal = startInTerminal(lock(prompt))) {
            awaitReady();

            terminal.send("sesame");

            assertThat(terminal.awaitExit()).isZero();
            assertThat(terminal.output()).contains("Password:", "got sesame");
        }
    }

    @Test
    void aCommandThatExitsByItselfKeepsItsCodeAndItsBackgroundProcesses() throws IOException {
        try (ClientProcess tool = start(lock(START_CHILD + "exit 7"))) {
            assertThat(tool.awaitExit()).as(tool::toString).isEqualTo(7);
            assertThat(runningChild()).isPresent();
        }
    }

    private void assertNextHolderIsAlone() throws IOException {
        try (var kv = new Kv(NODE.config(Map.of()))) {
            kv.lock(folder.toString(), kv.lease(ClientProcess.TIMEOUT));
            assertThat(runningChild()).isEmpty();
        }
    }

    /** A zombie has no executable. */
    private Optional<ProcessHandle> runningChild() throws IOException {
        String pid = Files.readString(folder.resolve("child")).strip();
        return ProcessHandle.of(Long.parseLong(pid)).filter(child -> Files.exists(Path.of("/proc", pid, "exe")));
    }

    private void awaitReady() {
        Await.until("the command runs", ClientProcess.TIMEOUT, () -> Files.exists(folder.resolve("ready")));
    }

    /** The tool's command line. The lease outlasts the test, so only a release admits the next holder. */
    private String lock(String script) throws IOException {
        Path job = Files.writeString(folder.resolve("job"), "cd " + folder + "; " + script);
        // A build that runs in the background ignores SIGINT, and its children would too.
        return "env --default-signal=INT PATH=" + folder + " " + System.getProperty("java.home") + "/bin/java -cp '"
                + System.getProperty("java.class.path") + "' io.flotilla.cli.Main kv --bootstrap-server "
                + NODE.address(1) + " lock " + folder + " --ttl-ms 600000 -- /bin/sh " + job;
    }

    private ClientProcess startInTerminal(String command) throws IOException {
        return start("env SHELL=/bin/sh script --quiet --return --command \"exec " + command + "\" /dev/null");
    }

    private ClientProcess start(String command) throws IOException {
        return new ClientProcess(command, folder.resolve("output"));
    }
}
