package io.flotilla.cli.plan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives the planner the reports of hosts, and has bash evaluate the plan as the scripts do. */
class PlanCommandTest {
    private static final String VOTERS =
            "controller.quorum.voters=1@127.0.0.1:31002,2@127.0.0.1:31012,3@127.0.0.1:31022";
    private static final String SUMMARY = "$shape: start ${down[*]}; add ${added[*]}";
    private static final String RUNNING = "running 7 yes";
    private static final String[] THREE_HOSTS = {"remote=true", "hosts=a root@b c"};

    @TempDir
    Path work;

    /** The STATE, PID and USED with which {@link #node} reports a node. */
    private String state = "down - yes";

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "GBK"})
    void filesAreReadAsTheServerReadsThem(Charset charset) throws Exception {
        String text = (charset.name().equals("GBK") ? "" : "\uFEFF") + """
                listeners = CLIENT://a:1,\\
                    INTERNAL://\\u0061:2\s
                # 上海 \\
                controller.quorum.voters: 1@a\\:3
                """;
        report("node 1 down - no /c/node-1", "file " + hex(text.replace("\n", "\r\n"), charset));

        assertThat(plan("found", "${node_client[1]} ${node_http_at[1]} ${voter_at[1]}"))
                .isEqualTo("a:1 a:4 a:3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "listeners=CLIENT://0.0.0.0:1,INTERNAL://b:2\nadvertised.listeners=CLIENT://a:1\n",
                "listeners=CLIENT://a:1 , INTERNAL://0.0.0.0:2\nadvertised.listeners=INTERNAL://b:2"
            })
    void listenerThatIsNotAdvertisedKeepsItsAddress(String lines) throws Exception {
        node(1, lines);

        assertThat(plan("found", "${node_client[1]} ${node_http_at[1]}")).isEqualTo("a:1 b:4");
    }

    @Test
    void emptyHostsAndIpv6AddressesAreReadAndBadPortsSkipped() throws Exception {
        node(1, "listeners=CLIENT://a:99999,INTERNAL://[::1]:2\nhttp.listener=:7");

        assertThat(plan("found", "${node_client[1]} ${node_internal[1]} ${node_http_at[1]}"))
                .isEqualTo("- [::1]:2 [::1]:7");
    }

    @Test
    void brokenFileKeepsANodeFromStartingButNotFromBeingFound() throws Exception {
        report("node 1 running 7 no /c/node-1", "file 00ff00fffe80ff00c3");

        assertThat(plan("found", "${node_roles_at[1]} ${node_client[1]}")).isEqualTo("broker,controller -");
        assertThat(plan("start", SUMMARY)).startsWith("refused: /c/node-1/server.properties");
    }

    @Test
    void newClusterIsSpreadOverItsHosts() throws Exception {
        assertThat(plan("start", SUMMARY)).isEqualTo("3 combined nodes: start 1 2 3; add ");
        assertThat(plan("start", "$endpoints ${plan_file[2]}", "controllers=1", "brokers=3", THREE_HOSTS))
                .startsWith("a:9102,b:9092,c:9092 process.roles=broker\nnode.id=2\n")
                .contains("listeners=CLIENT://0.0.0.0:9092,", "advertised.listeners=CLIENT://b:9092,INTERNAL://b:9093")
                .endsWith("controller.quorum.bootstrap.servers=a:9093");
        assertThat(plan("start", SUMMARY, "nodes=6")).contains("--controllers 3 --brokers 6");
    }

    @Test
    void onlyLoopbackOrASecureClusterGetsTheHttpApi() throws Exception {
        assertThat(plan("start", "${plan_file[1]}")).contains("http.api.enable=true");
        assertThat(plan("start", "${plan_file[1]}", THREE_HOSTS)).doesNotContain("http.api.enable");
        assertThat(plan("start", "${plan_file[1]}", "secure=true", "nodes=1", THREE_HOSTS))
                .contains("http.api.enable=true", "ssl.keystore.location=/c/node-1/node.pem", "super.users=");
    }

    /** The remaining majority must start without the voter whose disk is lost. */
    @Test
    void voterWithoutAFolderIsSkippedAndTheOthersStart() throws Exception {
        node(1, VOTERS);
        node(2, VOTERS);

        assertThat(plan("start", SUMMARY))
                .contains("node 3 is skipped", "bin/replace-node.sh --dir /c --node 3")
                .endsWith("start 1 2; add ");
    }

    @Test
    void soleSurvivorStartsWithoutTheHostsOfTheOtherVoters() throws Exception {
        node(3, "controller.quorum.voters=1@a:31002,2@b:31002,3@127.0.0.1:31022");

        assertThat(plan("start", SUMMARY))
                .contains("the host of node 1 is not listed")
                .endsWith("start 3; add ");
    }

    @Test
    void missingVoterThatJoinedLaterIsNotCreatedAsABroker() throws Exception {
        node(1, "");
        report("voters 9 1@127.0.0.1:31001,2@127.0.0.1:31011,3@127.0.0.1:31021");
        node(3, "");
        report("voters 8 1@127.0.0.1:31001");

        assertThat(plan("start", SUMMARY)).contains("node 2 is skipped").endsWith("start 1 3; add ");
    }

    @Test
    void emptiedInitialVoterDoesNotCreateASecondQuorum() throws Exception {
        node(1, "controller.quorum.voters=1@127.0.0.1:31002");
        report("path /c/node-1/server.log");
        node(2, "");
        report("path /c/node-2/data/__metadata/raft");

        assertThat(plan("start", SUMMARY)).contains("node 1 is skipped").endsWith("start 2; add ");
    }

    @Test
    void higherCountAddsBrokersOnTheNextPorts() throws Exception {
        state = RUNNING;
        threeVoters("");

        assertThat(plan("start", "${plan_file[5]} " + SUMMARY, "nodes=5"))
                .contains("process.roles=broker\nnode.id=5\n", "listeners=CLIENT://127.0.0.1:31040,")
                .doesNotContain("controller.quorum.voters")
                .endsWith("start 4 5; add 4 5");
        assertThat(plan("start", SUMMARY, "nodes=2"))
                .contains("a cluster of 3 combined nodes, which does not match --nodes 2");
        assertThat(plan("start", SUMMARY, "base-port=9092")).contains("uses base port 31000, not 9092");
    }

    @Test
    void listedHostWithoutANodeGetsOneUnlessItsNodeWasForgotten() throws Exception {
        state = RUNNING;
        node(1, "");
        Files.writeString(work.resolve("inspect.left"), "forgotten 2\n");
        String text = "${plan_host[3]} ${plan_roles[3]} " + SUMMARY;
        String hosts = "hosts=here left new";

        assertThat(plan("start", text, "remote=true", hosts))
                .startsWith("new broker ")
                .endsWith("start 3; add 3");
        assertThat(plan("start", text, "remote=true", hosts, "combined=true")).startsWith("new broker,controller ");
        assertThat(plan("start", SUMMARY, "remote=true", hosts, "nodes=1")).endsWith("start ; add ");
    }

    @Test
    void renewalRefusesStoresThatItWouldNotReplace() throws Exception {
        String stores = "ssl.keystore.location=/c/node-1/node.pem\nssl.truststore.location=/c/node-1/ca.pem\n";
        node(1, stores + "listener.name.public.ssl.keystore.location=/public.pem");
        assertThat(plan("renew", "accepted"))
                .contains("has its own listener.name.public.")
                .endsWith("accepted");

        node(1, stores + "listener.name.internal.ssl.truststore.location=/other.pem");
        assertThat(plan("renew", "accepted")).startsWith("refused:");
        node(1, stores + "ssl.keystore.location=/other.p12");
        assertThat(plan("renew", "accepted")).startsWith("refused:");
    }

    @Test
    void stoppedNodesStartBeforeAnyIsAdded() throws Exception {
        threeVoters("");

        assertThat(plan("start", "$add_later $serving " + SUMMARY, "nodes=5"))
                .startsWith("true 3 ")
                .endsWith("start 1 2 3; add ");
    }

    @Test
    void clusterThatLostAllBrokersIsReferredToReplaceNode() throws Exception {
        node(1, "process.roles=controller\nlisteners=INTERNAL://127.0.0.1:31001");

        assertThat(plan("start", SUMMARY)).startsWith("refused:").contains("bin/replace-node.sh --dir /c --node 2");
    }

    @Test
    void interruptedFirstStartGivesTheRemainingNodesTheSameSettings() throws Exception {
        state = "down - no";
        node(1, VOTERS + "\nlog.retention.ms=-1");

        assertThat(plan("start", "${plan_file[2]} " + SUMMARY, "nodes=4"))
                .contains("log.retention.ms=-1")
                .endsWith("start 1 2 3 4; add 4");
    }

    @Test
    void addedCombinedNodeJoinsTheQuorumUpToFiveVoters() throws Exception {
        state = RUNNING;
        threeVoters("");

        assertThat(plan("start", "${joining[*]} ${plan_file[4]}", "nodes=4", "combined=true"))
                .contains("4 process.roles=broker,controller", "RAFT://127.0.0.1:31032")
                .doesNotContain("controller.quorum.voters");
        assertThat(plan("start", SUMMARY, "nodes=6", "combined=true")).contains("at most 5 nodes can be controllers");
    }

    @Test
    void addedNodeGetsTheRemoteStorageButNeitherStoredSettingsNorThoseOfANode() throws Exception {
        state = RUNNING;
        threeVoters("""
                log.retention.ms=-1
                remote.storage.uri=file:///(\\\\w+'\\\\d)$(x)`x`/$1/,bucket
                num.io.threads=64
                """);

        Properties file = new Properties();
        file.load(new StringReader(plan("start", "${plan_file[4]}", "nodes=4")));

        assertThat(file)
                .containsEntry("remote.storage.uri", "file:///(\\w+'\\d)$(x)`x`/$1/,bucket")
                .doesNotContainKeys("log.retention.ms", "num.io.threads");
    }

    @Test
    void addedNodeOfASecureClusterGetsItsPermissionsAndNotTheDefaults() throws Exception {
        state = RUNNING;
        threeVoters("super.users=User:CN=root");

        assertThat(plan("start", "${plan_file[4]}", "nodes=4", "secure=true"))
                .contains("super.users=User:CN=root", "ssl.keystore.location=/c/node-4/node.pem")
                .doesNotContain("CN=admin", "authorizer.class.name");
    }

    @Test
    void addedNodeWithAnAuthorizerGrantsWhatTheOthersGrantWithoutAcls() throws Exception {
        state = RUNNING;
        threeVoters("authorizer.class.name=Standard\nallow.everyone.if.no.acl.found=true");

        assertThat(plan("start", "${plan_file[4]}", "nodes=4", "secure=true"))
                .contains("authorizer.class.name=Standard", "allow.everyone.if.no.acl.found=true");
    }

    @Test
    void settingThatExistingNodesLackIsReportedWithWhatIsMissing() throws Exception {
        node(1, VOTERS + "\nlog.retention.ms=-1\nnum.partitions=6");
        node(2, VOTERS + "\nnum.partitions=6");
        node(3, VOTERS + "\nlog.retention.ms=7\nnum.partitions=6");
        node(4, "process.roles=broker\nlog.retention.ms=-1");
        node(5, "process.roles=controller\nnum.partitions=6");

        assertThat(plan("start", "", "set=log.retention.ms=-1", "set=num.partitions=6"))
                .contains(
                        "--set log.retention.ms does not change existing nodes", "node 2, 3 has", "cluster-settings.md")
                .doesNotContain("num.partitions");
    }

    /** The changes of "Add a voter" and "Remove a voter" in docs/operate/operations.md. */
    @Test
    void nodesKeepTheRolesOfTheirOwnFiles() throws Exception {
        node(1, VOTERS);
        node(2, VOTERS);
        node(3, "process.roles=broker");
        node(4, "process.roles=controller\nlisteners=INTERNAL://127.0.0.1:31031,RAFT://127.0.0.1:31032");

        assertThat(plan("start", SUMMARY))
                .isEqualTo("2 combined nodes and 1 controllers and 1 brokers: start 1 2 3 4; add ");
    }

    @Test
    void forgottenVoterIsNotExpectedAndItsIdAndPortsAreNotReused() throws Exception {
        report("forgotten 1");
        threeVoters("");

        assertThat(plan("start", SUMMARY, "base-port=31000")).isEqualTo("2 combined nodes: start 2 3; add ");

        state = RUNNING;
        node(2, VOTERS);
        node(3, VOTERS);
        assertThat(plan("start", "${plan_client[4]} " + SUMMARY, "nodes=3"))
                .startsWith("127.0.0.1:31030 ")
                .endsWith("start 4; add 4");
    }

    @Test
    void restoreTakesItsBrokersFromTheCheckpoint() throws Exception {
        assertThat(restore("1 2 4 7"))
                .isEqualTo("2 combined nodes and 1 controllers and 2 brokers: start 1 2 3 4 7; add ");
        assertThat(restore("4 5 6")).startsWith("3 controllers and 3 brokers: start 1 2 3 4 5 6;");
        assertThat(restore("1 2 3", "nodes=1")).startsWith("1 combined nodes and 2 brokers: start 1 2 3;");
        assertThat(restore("1 2 3", "nodes=1", "fewer-brokers=true")).startsWith("1 combined nodes: start 1;");
        assertThat(restore("1 2 3", "controllers=1", "brokers=3")).contains("node 1 would not be one");
        assertThat(restore("1\nSecure: yes")).contains("the saved cluster was secure");
    }

    @Test
    void restoreRefusesDataUnlessItWasInterruptedAndThenNothingElseStartsTheNodes() throws Exception {
        node(1, VOTERS);
        assertThat(plan("check-restore", "accepted")).contains("/c/node-1 has data");

        report("restoring 1/1");
        assertThat(plan("check-restore", "accepted")).isEqualTo("accepted");
        assertThat(restore("1 2 3")).isEqualTo("3 combined nodes: start 1 2 3; add ");
        assertThat(plan("start", SUMMARY)).contains("run this again with --restore 1/1");

        report("restoring 1/0");
        assertThat(restore("1 2 3")).contains("Continue it with --restore 1/0");
    }

    @Test
    void replacementGetsItsFormerPlaceAndTheKeysOfASurvivor() throws Exception {
        node(1, VOTERS + "\nnum.io.threads=64\nbroker.rack=east\nssl.keystore.location=/c/node-1/node.pem");
        node(3, VOTERS);

        assertThat(replace("${plan_file[2]}"))
                .startsWith("process.roles=broker,controller\nnode.id=2\n")
                .contains("RAFT://127.0.0.1:31012", "broker.rack=far west", "num.io.threads=64", "/c/node-2/node.pem")
                .doesNotContain("controller.quorum.voters", "east", "log.dirs");
    }

    @Test
    void passwordsAreNotCopiedToAReplacement() throws Exception {
        node(1, VOTERS + "\nssl.key.password=secret");
        node(3, VOTERS);

        assertThat(replace(""))
                .contains("refused: no node was replaced: write /c/node-2/server.properties yourself")
                .doesNotContain("secret");
    }

    @Test
    void initialVoterRejoinsWithARaftListenerInPlaceOfTheVoters() throws Exception {
        threeVoters("ssl.key.password=\\ a\\tb");

        Properties file = new Properties();
        file.load(new StringReader(replace("changes=${plan_changes[2]}\n${plan_file[2]}")));

        assertThat(file)
                .containsAllEntriesOf(Map.of("changes", "true", "ssl.key.password", " a\tb"))
                .containsEntry(
                        "listeners", "CLIENT://127.0.0.1:31010,INTERNAL://127.0.0.1:31011,RAFT://127.0.0.1:31012")
                .doesNotContainKey("controller.quorum.voters");
    }

    private String replace(String text) throws Exception {
        String brokers = "brokers=BROKER  ENDPOINT  RACK  STATE\n2       127.0.0.1:31010  far west  fenced";
        return plan("replace", text, "lost=2@-", "survivors=1 3", "voters=2@127.0.0.1:31012", "majority=true", brokers);
    }

    private String restore(String brokers, String... options) throws Exception {
        return plan("start", SUMMARY, "restore=latest", "checkpoint=Checkpoint: 1/1\nBrokers: " + brokers, options);
    }

    private String plan(String step, String text, String first, String second, String[] more) throws Exception {
        List<String> options = new ArrayList<>(List.of(first, second));
        options.addAll(List.of(more));
        return plan(step, text, options.toArray(String[]::new));
    }

    /** The plan's messages, followed by the text with the plan's variables expanded. */
    private String plan(String step, String text, String... options) throws Exception {
        List<String> args =
                new ArrayList<>(List.of(step, "work=" + work, "hosts=here", "dir=/c", "bin=bin", "options= --dir /c"));
        args.addAll(List.of(options));
        assertThat(PlanCommand.run(args, System.out, System.err)).isZero();
        String script =
                "say() { echo \"$*\"; }; die() { echo \"refused: $*\"; exit; }; . ./plan; printf %s \"" + text + '"';
        Process bash = new ProcessBuilder("bash", "-c", script)
                .directory(work.toFile())
                .redirectErrorStream(true)
                .start();
        return new String(bash.getInputStream().readAllBytes(), UTF_8);
    }

    private void threeVoters(String lines) throws IOException {
        for (int id = 1; id <= 3; id++) {
            node(id, VOTERS + "\n" + lines);
        }
    }

    /** Reports a combined node. The ports of node n start at 31000 + 10(n-1). */
    private void node(int id, String lines) throws IOException {
        int port = 31_000 + 10 * (id - 1);
        String file = """
                process.roles=controller, broker
                node.id=%d
                cluster.id=one
                listeners=CLIENT://127.0.0.1:%d,INTERNAL://127.0.0.1:%d
                controller.quorum.bootstrap.servers=127.0.0.1:31001,127.0.0.1:31011,127.0.0.1:31021
                log.dirs=/c/node-%d/data
                %s
                """.formatted(id, port, port + 1, id, lines);
        report("node " + id + " " + state + " /c/node-" + id, "file " + hex(file, UTF_8));
    }

    private static String hex(String text, Charset charset) {
        return HexFormat.of().formatHex(text.getBytes(charset));
    }

    private void report(String... lines) throws IOException {
        Files.write(work.resolve("inspect.here"), List.of(lines), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
