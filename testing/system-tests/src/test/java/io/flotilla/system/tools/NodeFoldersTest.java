package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the cluster scripts treat existing node folders. */
@Tag("process")
class NodeFoldersTest {
    private static final String NODE_FUNCTIONS =
            ". " + Shell.SCRIPTS + "/lib.sh; . " + Shell.SCRIPTS + "/lib/node.sh; ";
    private static final String STOP = Shell.SCRIPTS + "/stop-cluster.sh --dir ";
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
    void copiedOrMovedNodeIsNotStartedOnTheOldPath(@TempDir Path other) throws Exception {
        Path node = node(1, "");
        Map<String, String> where = Map.of("FLOTILLA_CLUSTER", other.toString());
        String start = Shell.SCRIPTS + "/start-cluster.sh";

        Shell.Run copied = Shell.run(where, "cp -R " + node + " " + other + "; " + start);
        Shell.Run moved = Shell.run(where, "rm -r " + node + "; " + start);

        for (Shell.Run run : new Shell.Run[] {copied, moved}) {
            assertThat(run.code()).as(run.output()).isNotZero();
            assertThat(run.output()).contains("set log.dirs=" + other.resolve("node-1/data"));
        }
    }

    @Test
    void manuallyStartedNodeIsDetectedAndStopped() throws Exception {
        Path node = node(1, "controller.quorum.voters=" + VOTERS);
        Process byHand = startByHand(node);
        try {
            String withoutProc = NODE_FUNCTIONS + "server_pid_from_ps " + node.resolve("server.properties");
            assertThat(Shell.run(Map.of(), withoutProc)).isEqualTo(new Shell.Run(0, Long.toString(byHand.pid())));

            Shell.Run clean = Shell.run(Map.of(), Shell.SCRIPTS + "/start-cluster.sh --clean --dir " + folder);
            assertThat(clean.code()).as(clean.output()).isNotZero();
            assertThat(clean.output()).contains("is running; stop it first");
            assertThat(node.resolve("data")).exists();

            Shell.Run stop = Shell.run(Map.of(), STOP + folder);
            assertThat(stop.code()).as(stop.output()).isZero();
            assertThat(stop.output()).contains("stopped 1 of 1 nodes");
            assertThat(byHand.waitFor(30, TimeUnit.SECONDS)).isTrue();
        } finally {
            byHand.destroyForcibly();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, $OLD", "true, $NEW", "ln -s $NEW/node-1 $OLD, $NEW"})
    void nodeThatWasMovedWhileItRanIsStopped(String afterTheMove, String dir, @TempDir Path other) throws Exception {
        Path node = node(1, "controller.quorum.voters=" + VOTERS);
        Map<String, String> paths = Map.of("OLD", folder.toString(), "NEW", other.toString());
        Process running = startByHand(node);
        try {
            Files.writeString(node.resolve("pid"), running.pid() + "\n");
            Shell.Run ofACopy = Shell.run(paths, "cp -R $OLD/node-1 $NEW; " + STOP + "$NEW");
            assertThat(ofACopy.output()).contains("no node of " + other + " is running");

            Shell.Run stop = Shell.run(paths, "rm -r $OLD/node-1; " + afterTheMove + "; " + STOP + dir);
            assertThat(stop.code()).as(stop.output()).isZero();
            assertThat(stop.output()).contains("stopped node 1, which was moved or deleted");
            assertThat(running.waitFor(30, TimeUnit.SECONDS)).isTrue();
        } finally {
            running.destroyForcibly();
        }
    }

    @Test
    void nodesStopWithoutABuild(@TempDir Path checkout) throws Exception {
        Process running = startByHand(node(1, ""));
        try {
            Shell.Run stop = Shell.run(
                    Map.of("FLOTILLA_LIB", ""),
                    "cd " + checkout + "; cp -R " + Shell.SCRIPTS + " .; scripts/stop-cluster.sh --dir " + folder);

            assertThat(stop.code()).as(stop.output()).isZero();
            assertThat(stop.output()).contains("is not built", "stopped 1 of 1 nodes");
        } finally {
            running.destroyForcibly();
        }
    }

    @Test
    void stopSaysThatADirectoryHasNoCluster() throws Exception {
        assertThat(Shell.run(Map.of(), STOP + folder.resolve("misspelt")).output())
                .contains("there is no cluster in " + folder.resolve("misspelt"), "--dir");
    }

    @Test
    void stopWarnsBeforeTheQuorumLosesItsMajorityAndCanRefuse() throws Exception {
        threeVoters();
        Process first = startByHand(folder.resolve("node-1"));
        Process second = startByHand(folder.resolve("node-2"));
        try {
            String stop = STOP + folder + " --node 2";
            Shell.Run refused = Shell.run(Map.of(), stop + " --keep-quorum");
            assertThat(refused.code()).as(refused.output()).isEqualTo(1);
            assertThat(refused.output()).contains("nothing was stopped", "1 of 3 voters");

            Shell.Run declined = Shell.run(Map.of(), "echo n | script -qec '" + stop + "' /dev/null");
            assertThat(declined.code()).as(declined.output()).isEqualTo(1);
            assertThat(declined.output()).contains("[y/N]", "nothing was stopped");
            assertThat(second.isAlive()).isTrue();

            Shell.Run warned = Shell.run(Map.of(), stop);
            assertThat(warned.code()).as(warned.output()).isZero();
            assertThat(warned.output()).contains("warning: ", "1 of 3 voters", "stopped 1 of 3 nodes");
            assertThat(Shell.run(Map.of(), STOP + folder).output())
                    .contains("stopped 1 of 3 nodes")
                    .doesNotContain("voters");
        } finally {
            first.destroyForcibly();
            second.destroyForcibly();
        }
    }

    /** The script sees stand-ins for the processes of a cluster that runs in this JVM. */
    @Test
    void stopWarnsBeforePartitionsBecomeUnavailableAndCanRefuse() throws Exception {
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false);
        List<Process> standIns = new ArrayList<>();
        try (var cluster = InProcessCluster.of(layout, Map.of()).start()) {
            Path node = node(2, "process.roles=broker\nlisteners=CLIENT://" + cluster.address(2));
            String stop = STOP + folder + " --node 2";
            String create = "topics --bootstrap-server " + cluster.address(2) + " --create --topic ";
            Command.run((create + "spare --replica-assignment 1:2:3").split(" ", -1));
            standIns.add(startByHand(node));
            assertThat(output(0, stop + " --keep-quorum")).startsWith("stopped 1 of 1 nodes");

            Command.run((create + "single --replica-assignment 2,1").split(" ", -1));
            String offline = "without node 2, partition single-0 would be offline";
            standIns.add(startByHand(node));
            assertThat(output(1, stop + " --keep-quorum")).contains("nothing was stopped", offline, "add --yes");
            assertThat(output(1, "echo n | script -qec '" + stop + "' /dev/null"))
                    .contains(offline, "[y/N]", "nothing was stopped");
            assertThat(output(0, stop + " --keep-quorum --yes")).contains("warning: " + offline, "stopped 1 of 1");

            cluster.stop(3);
            Await.until(
                    "broker 3 has left the ISR",
                    Duration.ofMinutes(2),
                    () -> Command.run(
                                    "topics",
                                    "--bootstrap-server",
                                    cluster.address(2),
                                    "--describe",
                                    "--under-replicated-partitions")
                            .output()
                            .contains("spare"));
            String underMinIsr = "spare-0 would be below min.insync.replicas";
            standIns.add(startByHand(node));
            assertThat(output(1, stop + " --keep-quorum --yes")).contains("nothing was stopped", underMinIsr);
            assertThat(output(0, stop)).contains("warning: " + offline, underMinIsr, "stopped 1 of 1");
        } finally {
            standIns.forEach(Process::destroyForcibly);
        }
    }

    @Test
    void stopGoesOnIfThePartitionsCannotBeCheckedUnlessItIsToRefuse() throws Exception {
        String withoutSecrets = "process.roles=broker\nlistener.security.protocol.map=CLIENT:SSL";
        Process running = startByHand(node(2, withoutSecrets));
        try {
            assertThat(output(1, STOP + folder + " --node 2 --keep-quorum"))
                    .contains("nothing was stopped", "client.properties");
            assertThat(output(0, STOP + folder + " --node 2"))
                    .contains("warning: the partitions were not checked", "stopped 1 of 1");
        } finally {
            running.destroyForcibly();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2,3", "'2 3'", "02", "two"})
    void stopAndItsDryRunRefuseWhatIsNotANodeId(String value) throws Exception {
        String stop = STOP + folder + " --node " + value;

        assertThat(output(1, stop + " --dry-run"))
                .contains("must be one node id")
                .isEqualTo(output(1, stop));
    }

    /** The host is this machine, behind a stand-in for ssh. */
    @Test
    void upgradeChangesNothingOnAHostWithoutFlock(@TempDir Path tools) throws Exception {
        Path node = node(1, "");
        Files.writeString(tools.resolve("stand-in"), "#!/bin/bash\nPATH=" + tools + "/host exec bash -c \"${!#}\"\n");
        output(
                0,
                "cd " + tools
                        + "; chmod +x stand-in; mv stand-in ssh; mkdir host; ln -s /usr/bin/* host; rm host/flock");

        String upgrade = Shell.SCRIPTS + "/upgrade-cluster.sh --hosts 127.0.0.1 --dir " + folder;
        assertThat(output(1, "PATH=" + tools + ":$PATH " + upgrade))
                .contains("nothing was changed", "127.0.0.1", "flock", "util-linux");
        assertThat(node.resolve("upgrading")).doesNotExist();
    }

    private static String output(int code, String command) throws Exception {
        Shell.Run run = Shell.run(Map.of(), command);
        assertThat(run.code()).as(run.output()).isEqualTo(code);
        return run.output();
    }

    @Test
    void newPackageKeepsThoseThatTheHostsHaveAndTheNewest() throws Exception {
        Shell.Run run = Shell.run(Map.of("SCRIPTS", Shell.SCRIPTS.toString(), "DIR", folder.toString()), """
                for file in lib lib/hosts lib/deploy; do . "$SCRIPTS/$file.sh"; done
                cd "$DIR"; mkdir lib packages; touch lib/flotilla-cli-9.jar
                for day in 1 2 3 4 5; do touch -d "2020-01-0$day" "packages/flotilla-$day.tar"; done
                run_dir=$DIR package_lib=$DIR/lib packages_at=(' flotilla-1 ')
                name_package; make_package; echo packages/* | sed 's/-9-[0-9a-f]*/-9/; s#packages/##g'
                """);

        assertThat(run).isEqualTo(new Shell.Run(0, "flotilla-1.tar flotilla-4.tar flotilla-5.tar flotilla-9.tar\n"));
    }

    @Test
    void renewalDoesNotCreateACaInPlaceOfThatOfAHostsCluster() throws Exception {
        Files.createDirectories(folder.resolve("package/lib"));
        Map<String, String> state = Map.of("XDG_STATE_HOME", folder.toString());
        String make = "cd " + folder + "; package/bin/make-certificate.sh --node 1 --host a --secrets ";
        Path hosts = folder.resolve("flotilla/secrets/a-flotilla-12345678");
        Shell.Run created = Shell.run(state, "cp -R " + Shell.SCRIPTS + " " + folder + "/package/bin; " + make + hosts);
        assertThat(created.output()).contains("created a new CA");

        Shell.Run refused = Shell.run(state, make + "run/cluster/secrets");
        assertThat(refused.code()).as(refused.output()).isEqualTo(1);
        assertThat(refused.output()).contains("--secrets " + hosts, "--new-ca");
        assertThat(folder.resolve("run")).doesNotExist();

        assertThat(Shell.run(state, make + hosts)).isEqualTo(new Shell.Run(0, hosts + "/node-1.pem\n"));
        assertThat(Shell.run(state, make + "run/cluster/secrets --new-ca").code())
                .isZero();
    }

    @Test
    void newCaIsRefusedInAFolderThatHasOne() throws Exception {
        String make = Shell.SCRIPTS + "/make-certificate.sh --new-ca --secrets " + folder + " --client ";
        assertThat(Shell.run(Map.of(), make + "a").code()).isZero();

        Shell.Run refused = Shell.run(Map.of(), make + "b");

        assertThat(refused.code()).as(refused.output()).isEqualTo(1);
        assertThat(refused.output()).contains("already has a CA", "renew-certificates.sh --replace-ca");
        assertThat(folder.resolve("b.pem")).doesNotExist();
    }

    @Test
    void certificateHasTheAliasesOfItsNode() throws Exception {
        String make =
                Shell.SCRIPTS + "/make-certificate.sh --new-ca --secrets " + folder + " --node 1 --host a --alias ";

        Shell.Run issued = Shell.run(
                Map.of(), "openssl x509 -noout -ext subjectAltName -in $(" + make + "balancer --alias 127.0.0.2)");

        assertThat(issued.output()).contains("DNS:a, DNS:balancer, IP Address:127.0.0.2");
        assertThat(Shell.run(Map.of(), make + "b,c").output()).contains("--alias b,c: must be a host name");
    }

    /** Starts a process that has a node's arguments. */
    private Process startByHand(Path node) throws IOException {
        Path launcher = Files.writeString(Files.createTempFile(folder, "flotilla", ""), "#!/bin/bash\nread -r\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        String properties = node.resolve("server.properties").toString();
        return new ProcessBuilder(launcher.toString(), "server", properties).start();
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

    @Test
    void metadataAndVotersAreFoundInAnyLogDirectory(@TempDir Path data) throws Exception {
        Path node = node(1, "controller.quorum.voters=" + VOTERS + "\nlog.dirs=" + folder + "/new , " + data);
        Files.createFile(node.resolve("server.log"));
        Files.createDirectories(data.resolve("__metadata/raft"));
        Files.createFile(data.resolve("__metadata/meta.properties"));
        Files.writeString(data.resolve("voters"), "1@127.0.0.1:31001\n");

        assertThat(inspect("${node_metadata[1]} ${node_metadata_dir[1]} ${voter_at[*]}"))
                .isEqualTo("present " + data + "/__metadata 127.0.0.1:31002\n");
    }

    @Test
    void resumedRecoveryDoesNotCountOnTheSurvivorThatItLeftOut() throws Exception {
        Files.createDirectories(node(3, "controller.quorum.voters=" + VOTERS).resolve("data/__metadata/raft"));
        assertThat(Shell.run(Map.of(), NODE_FUNCTIONS + "node_command begin_rejoin " + folder + " 3 1"))
                .isEqualTo(new Shell.Run(0, ""));

        assertThat(refusedReplacement("--node 1 --accept-data-loss")).contains("no other controller");
        assertThat(refusedReplacement("--node 2 --accept-data-loss")).contains("add --node 1");
    }

    @Test
    void replacementNeedsASurvivorAndWithoutAMajorityConsent() throws Exception {
        assertThat(refusedReplacement("--node 1 --accept-data-loss")).contains("no other controller");

        Files.createDirectories(node(3, "controller.quorum.voters=" + VOTERS).resolve("data/__metadata/raft"));
        assertThat(refusedReplacement("--node 1 --accept-data-loss")).contains("add --node 2");
        assertThat(refusedReplacement("--node 1 --node 2")).contains("add --accept-data-loss");
    }

    private String refusedReplacement(String options) throws Exception {
        Shell.Run run = Shell.run(Map.of(), Shell.SCRIPTS + "/replace-node.sh --dir " + folder + " " + options);
        assertThat(run.code()).as(run.output()).isEqualTo(1);
        assertThat(folder.resolve("node-1")).doesNotExist();
        return run.output();
    }

    @Test
    void forgottenVoterKeepsItsFilesAndIsNotExpected() throws Exception {
        threeVoters();

        assertThat(Shell.run(Map.of(), NODE_FUNCTIONS + "node_command forget " + folder + " 1"))
                .isEqualTo(new Shell.Run(0, ""));

        assertThat(folder.resolve("forgotten-node-1/node-1/data/something")).exists();
        assertThat(inspect("${!node_at[*]}, ${!voter_at[*]}")).isEqualTo("2 3, 2 3\n");
    }

    /** The text, with the variables that the scripts have after they have inspected the folder. */
    private String inspect(String text) throws Exception {
        String inspect =
                ". " + Shell.SCRIPTS + "/lib.sh; . " + Shell.SCRIPTS + "/lib/hosts.sh; open_hosts; inspect_hosts";
        return Shell.run(Map.of("FLOTILLA_CLUSTER", folder.toString()), inspect + "; echo \"" + text + '"')
                .output();
    }

    private void threeVoters() throws IOException {
        for (int id = 1; id <= 3; id++) {
            node(id, "controller.quorum.voters=" + VOTERS);
        }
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
                log.dirs=%s/data
                %s
                """.formatted(id, port, port + 1, node, line));
        return node;
    }
}
