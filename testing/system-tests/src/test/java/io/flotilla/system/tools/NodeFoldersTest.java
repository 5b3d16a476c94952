package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Shell;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the cluster scripts treat existing node folders. */
@Tag("process")
class NodeFoldersTest {
    private static final String NODE_FUNCTIONS =
            ". " + Shell.SCRIPTS + "/lib.sh; . " + Shell.SCRIPTS + "/lib/node.sh; ";
    private static final String VOTERS = "1@127.0.0.1:31002,2@127.0.0.1:31012,3@127.0.0.1:31022";

    @TempDir
    Path folder;

    /** The port is taken, so that the script stops after cleaning and the test can see what is left. */
    @Test
    void cleanOptionDeletesOnlyTheNodeFolders() throws Exception {
        Path foreign = Files.writeString(folder.resolve("notes"), "mine");
        Path node = Files.createDirectories(folder.resolve("node-1/data")).getParent();
        Files.writeString(node.resolve("server.properties"), """
                process.roles = controller, broker
                node.id=1
                cluster.id=old
                listeners=CLIENT://127.0.0.1:31000,INTERNAL://127.0.0.1:31001
                controller.quorum.voters=1@127.0.0.1:31002
                """);
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Shell.Run run = Shell.run(
                    Map.of(),
                    Shell.SCRIPTS + "/start-cluster.sh --nodes 1 --clean --dir " + folder + " --base-port "
                            + taken.getLocalPort());

            assertThat(run.code()).as(run.output()).isNotZero();
            assertThat(run.output()).contains("is in use");
        }
        assertThat(node).doesNotExist();
        assertThat(foreign).hasContent("mine");
    }

    @Test
    void manuallyStartedNodeIsDetectedAndStopped() throws Exception {
        Path node = node(1, "controller.quorum.voters=" + VOTERS);
        Path launcher = Files.writeString(folder.resolve("flotilla"), "#!/bin/bash\nread -r\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        Process byHand = new ProcessBuilder(
                        launcher.toString(),
                        "server",
                        node.resolve("server.properties").toString())
                .start();
        try {
            Shell.Run clean = Shell.run(Map.of(), Shell.SCRIPTS + "/start-cluster.sh --clean --dir " + folder);
            assertThat(clean.code()).as(clean.output()).isNotZero();
            assertThat(clean.output()).contains("is running; stop it first");
            assertThat(node.resolve("data")).exists();

            Shell.Run stop = Shell.run(Map.of(), Shell.SCRIPTS + "/stop-cluster.sh --dir " + folder);
            assertThat(stop.code()).as(stop.output()).isZero();
            assertThat(stop.output()).contains("stopped 1 of 1 nodes");
            assertThat(byHand.waitFor(30, TimeUnit.SECONDS)).isTrue();
        } finally {
            byHand.destroyForcibly();
        }
    }

    @Test
    void stopFailsAtOnceWithoutPermissionToSignalTheNode() throws Exception {
        node(1, "controller.quorum.voters=" + VOTERS);

        Shell.Run stop = Shell.run(
                Map.of("FLOTILLA_CLUSTER", folder.toString()),
                NODE_FUNCTIONS + "node_pid() { echo $$; }; kill() { false; }; host_stop false 60 1");

        assertThat(stop.code()).as(stop.output()).isNotZero();
        assertThat(stop.output()).contains("node 1 runs as ", "may not stop it");
    }

    /** The remaining majority must start without the voter whose disk is lost. */
    @Test
    void voterWithoutAFolderIsSkippedAndTheOthersStart() throws Exception {
        node(1, "controller.quorum.voters=" + VOTERS);
        node(2, "controller.quorum.voters=" + VOTERS);

        Shell.Run plan = Shell.run(
                Map.of(),
                ". " + Shell.SCRIPTS + "/lib.sh; . " + Shell.SCRIPTS + "/lib/hosts.sh; . " + Shell.SCRIPTS
                        + "/lib/plan.sh; "
                        + "cluster_option --dir " + folder + "; open_hosts; inspect_hosts; "
                        + "plan_nodes 3 0 0 31000; match_plan; echo to start: $(planned_on here)");

        assertThat(plan.code()).as(plan.output()).isZero();
        assertThat(plan.output())
                .contains("node 3 is skipped", "Replace a voter that lost its disk")
                .endsWith("to start: 1 2\n");
    }

    /** A controller that was added as in docs/operate/operations.md has a RAFT listener and no initial voters. */
    @Test
    void addedVoterPassesTheConfigCheckButAChangedPortFails() throws Exception {
        Path node = node(3, "");
        String plan =
                "listeners=CLIENT://127.0.0.1:31020,INTERNAL://127.0.0.1:31021\ncontroller.quorum.voters=" + VOTERS;
        String check = NODE_FUNCTIONS + "node_command check " + folder + " 3 $'" + plan.replace("\n", "\\n") + "'";
        Path properties = node.resolve("server.properties");
        String written = Files.readString(properties).replace("INTERNAL://", "RAFT://127.0.0.1:31022,INTERNAL://");
        Files.writeString(properties, written);

        assertThat(Shell.run(Map.of(), check)).isEqualTo(new Shell.Run(0, ""));

        Files.writeString(properties, written.replace("31021", "31099"));
        assertThat(Shell.run(Map.of(), check).output()).contains("listeners is", "31099", "this command would set");
    }

    /** Creates the folder of a combined node with data. The ports of node n start at 31000 + 10(n-1). */
    private Path node(int id, String line) throws IOException {
        Path node = folder.resolve("node-" + id);
        Files.writeString(Files.createDirectories(node.resolve("data")).resolve("something"), "");
        int port = 31_000 + 10 * (id - 1);
        Files.writeString(node.resolve("server.properties"), """
                process.roles=broker,controller
                node.id=%d
                cluster.id=one
                listeners=CLIENT://127.0.0.1:%d,INTERNAL://127.0.0.1:%d
                controller.quorum.bootstrap.servers=127.0.0.1:31001,127.0.0.1:31011,127.0.0.1:31021
                %s
                """.formatted(id, port, port + 1, line));
        return node;
    }
}
