package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each {@code sh} block of the tutorial, and compares its output with the {@code text} block that follows. The
 * cluster gets free ports and a temporary directory.
 */
@Tag("process")
@Tag("ci")
class TutorialTest {
    private static final Path ROOT = Shell.SCRIPTS.getParent();
    private static final Pattern STEP = Pattern.compile("```sh\n([^`]*)```\\s+```text\n([^`]*)```");
    private static final Pattern ADDRESS = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+");
    private static final int DEFAULT_BASE_PORT = 9092;

    /** A single command that changes nothing, so it can be repeated until the cluster has caught up. */
    private static final Pattern QUERY = Pattern.compile(".* --(describe|verify-replicas) .*\n");

    /** Three nodes of four ports each, ten apart. */
    private final int basePort = FreePorts.takeConsecutive(24);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path cluster;

    @AfterEach
    void killNodes() throws Exception {
        run("scripts/stop-cluster.sh --kill");
    }

    @Test
    void commandsPrintTheOutputOnThePage() throws Exception {
        String page = ADDRESS.matcher(Files.readString(ROOT.resolve("docs/start/tutorial.md")))
                .replaceAll(port -> String.valueOf(Integer.parseInt(port.group()) - DEFAULT_BASE_PORT + basePort));
        List<MatchResult> steps = STEP.matcher(page).results().toList();
        assertThat(steps)
                .as("every sh block is followed by its output")
                .isNotEmpty()
                .hasSize((int) page.lines().filter("```sh"::equals).count());

        for (MatchResult step : steps) {
            String commands = step.group(1).replace("start-cluster.sh", "start-cluster.sh --base-port " + basePort);
            if (QUERY.matcher(commands).matches()) {
                await().pollInSameThread()
                        .atMost(Duration.ofSeconds(60))
                        .untilAsserted(() -> assertPrints(commands, step.group(2)));
            } else {
                assertPrints(commands, step.group(2));
            }
        }
    }

    /** In {@code expected}, "..." matches any text within a line, or any lines if it is a line of its own. */
    private void assertPrints(String commands, String expected) throws Exception {
        String regex = collapseBlanks(expected)
                .lines()
                .map(line ->
                        line.equals("...") ? "(?:.*\n)*" : Pattern.quote(line).replace("...", "\\E.*\\Q") + "\n")
                .collect(Collectors.joining());
        Shell.Run run = run(commands);
        assertThat(run.code()).as("%s%s", commands, run.output()).isZero();
        assertThat(collapseBlanks(run.output()))
                .withFailMessage("%sprinted:%n%sbut the page shows:%n%s", commands, run.output(), expected)
                .matches(regex);
    }

    /** The long timeouts keep a busy machine from causing elections that the page does not show. */
    private Shell.Run run(String commands) throws Exception {
        return Shell.run(
                Map.of(
                        "ROOT",
                        ROOT.toString(),
                        "COMMANDS",
                        commands,
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "FLOTILLA_CLUSTER",
                        cluster.toString(),
                        "FLOTILLA_HEAP",
                        "384m",
                        "FLOTILLA_BROKER_SESSION_TIMEOUT_MS",
                        "15000",
                        "FLOTILLA_REPLICA_LAG_TIME_MAX_MS",
                        "15000"),
                "cd \"$ROOT\"; timeout 120 bash -euo pipefail -c \"$COMMANDS\"");
    }

    private static String collapseBlanks(String text) {
        return text.replaceAll("\\h+", " ").replace(" \n", "\n");
    }
}
