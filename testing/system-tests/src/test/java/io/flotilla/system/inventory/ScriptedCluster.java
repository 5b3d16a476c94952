package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.runbook.Manual;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/** Runs the manual's commands on three nodes of start-cluster.sh. The test kills it. Not thread-safe. */
final class ScriptedCluster {
    static final List<Integer> NODES = List.of(1, 2, 3);

    private static final String KILL = "scripts/stop-cluster.sh --kill";

    /** The nodes are daemons, which would outlive an interrupted test run. */
    private final Thread killOnExit = new Thread(new FutureTask<>(() -> run(KILL)), "kill-nodes");

    private final Manual manual = new Manual(Repository.ROOT.resolve("docs/operate"));
    final int basePort = FreePorts.takeConsecutive(10 * NODES.size());
    private final Path folder;
    private Path checkout;
    private Path lib;

    ScriptedCluster(Path folder, Release release) throws IOException {
        this.folder = folder;
        checkout = release.directory();
        lib = release.lib();
    }

    Bootstrap bootstrap() {
        return new Bootstrap(NODES.stream()
                .map(id -> "127.0.0.1:" + (basePort + 10 * (id - 1)))
                .collect(Collectors.joining(",")));
    }

    Path home(int id) {
        return folder.resolve("cluster/node-" + id);
    }

    void create(Map<String, String> properties) throws Exception {
        Runtime.getRuntime().addShutdownHook(killOnExit);
        run("scripts/start-cluster.sh --nodes " + NODES.size() + " --base-port " + basePort
                + properties.entrySet().stream()
                        .map(line -> " --set '" + line + "'")
                        .collect(Collectors.joining()));
    }

    /** Later commands come from this build. */
    void useThisBuild() {
        checkout = Repository.ROOT;
        lib = NodeProcess.distribution();
    }

    /** The section's command that has these words, with this cluster's addresses and paths. */
    String command(String section, String words) {
        return manual.section(section)
                .command(words)
                .replace(" --hosts a,b,c", "")
                .replace("HOST:9092", bootstrap().servers())
                .replace("/backup/", folder + "/backup/")
                .replace("|| break", "|| exit");
    }

    /** Runs them in parallel, and returns what they printed. */
    String runOnEachNode(String command) throws Exception {
        return run("seq " + NODES.size() + " | xargs -P0 -I{} "
                + command.replace("server.properties", folder + "/cluster/node-{}/server.properties"));
    }

    void kill() throws Exception {
        Runtime.getRuntime().removeShutdownHook(killOnExit);
        run(KILL);
    }

    /** Expects exit code 0, and returns the output. */
    String run(String command) throws Exception {
        Map<String, String> environment = Map.of(
                "FLOTILLA_CLUSTER",
                folder + "/cluster",
                "FLOTILLA_LIB",
                lib.toString(),
                "FLOTILLA_HEAP",
                "256m",
                "FLOTILLA_OPTS",
                "-XX:TieredStopAtLevel=1",
                "PATH",
                checkout + "/scripts:" + System.getenv("PATH"));
        String patient = command.replace("-cluster.sh", "-cluster.sh --timeout 180");
        Shell.Run run = Shell.run(environment, "cd '" + checkout + "'; " + patient);
        Files.writeString(
                folder.resolve("commands.log"),
                Instant.now() + " $ " + patient + "\n" + run.output(),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        assertThat(run.code())
                .as("%s, in %s:%n%s", patient, folder, run.output())
                .isZero();
        return run.output();
    }
}
