package io.flotilla.chaos.runbook;

import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.client.Admin;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the manual's commands on a deployment, and appends them and their output to a transcript. Not thread-safe. */
public final class Operator {
    private static final String TIMEOUT_SECONDS = "180";

    /** Makes curl fail on an error status, and keeps its requests away from any proxy. */
    private static final String PRELUDE = "curl() { command curl --fail --no-progress-meter --noproxy '*' \"$@\"; }\n";

    private final Deployment deployment;
    private final Path transcript;
    private final Path checkout = checkout();
    private final Manual manual;

    public Operator(Deployment deployment, Path transcript) throws IOException {
        this.deployment = deployment;
        this.transcript = Files.writeString(transcript, "");
        this.manual = new Manual(checkout.resolve("docs/operate"));
        Files.createSymbolicLink(deployment.home().resolve("scripts"), checkout.resolve("scripts"));
    }

    private static Path checkout() {
        URL classes = Operator.class.getProtectionDomain().getCodeSource().getLocation();
        return Stream.iterate(Path.of(URI.create(classes.toString())), Objects::nonNull, Path::getParent)
                .filter(directory -> Files.isDirectory(directory.resolve("docs/operate")))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(classes + " is not in a source checkout"));
    }

    /**
     * Replaces a node by one with a new id, address and disk. No other node's file changes.
     *
     * @param crash whether the old node is killed first
     */
    public ContainerNode replace(ContainerNode old, boolean crash) throws IOException, InterruptedException {
        if (crash) {
            old.kill();
            deployment.retire(old);
        }
        ContainerNode node = deployment.addHost();
        addVoter(node);
        awaitReady(node);
        decommission(old);
        deployment.awaitHealthy();
        open("operations.md#balancing-leaders").runAll();
        // The command returns before the old leaders have drained.
        deployment.await("the preferred replicas lead", () -> deployment.admin(Operator::preferredReplicasLead));
        return node;
    }

    /** Returns the report on the latest checkpoint. Throws if an object is missing or corrupt. */
    public String verifyCheckpoint() throws IOException, InterruptedException {
        return open("backup.md#checkpoints").runOnHost("backup verify");
    }

    private static boolean preferredReplicasLead(Admin admin) {
        return admin.describeTopics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(
                        partition -> partition.leader() == partition.replicas().get(0));
    }

    void addVoter(ContainerNode node) throws IOException, InterruptedException {
        deployment.configure(node, Map.of(Deployment.VOTERS, ""));
        deployment.start(node);
        open("operations.md#add-a-voter").about(node).run("add-controller");
    }

    void decommission(ContainerNode node) throws IOException, InterruptedException {
        open("scaling.md#remove-a-broker").about(node).run("--decommission");
        deployment.retire(node);
    }

    /** Restarts each node once it is safe to stop, and applies the change while it is down. */
    void rollingRestart(ContainerCluster.NodeAction change) throws IOException, InterruptedException {
        for (ContainerNode node : deployment.nodes()) {
            open("monitoring.md#safe-to-stop")
                    .about(node)
                    .with("-sf ", "-sf " + https())
                    .runAll();
            node.stop();
            change.apply(node);
            deployment.start(node);
            awaitReady(node);
        }
        deployment.awaitHealthy();
    }

    void awaitReady(ContainerNode node) throws IOException, InterruptedException {
        shell("until curl -s " + https() + node.address() + ":9095/health/ready; do sleep 0.3; done");
    }

    private boolean isSecure() {
        return deployment.cluster().clientConfig().containsKey("security.protocol");
    }

    private String https() {
        return isSecure() ? "--cacert ca.pem https://" : "";
    }

    Manual manual() {
        return manual;
    }

    Steps open(String section) {
        return new Steps(manual.section(section));
    }

    /** Runs a command in the operator's directory, and returns its output. Throws unless it exits with 0. */
    String shell(String command) throws IOException, InterruptedException {
        return execute("$ " + command, List.of("bash", "-ec", PRELUDE + command));
    }

    /** Runs a command on the node's files, as the node's user. The node may be stopped. */
    String shell(ContainerNode node, String command) throws IOException, InterruptedException {
        return execute("node-" + node.id() + "$ " + command, node.shellCommand("cd /etc/flotilla; " + command));
    }

    private String execute(String prompt, List<String> command) throws IOException, InterruptedException {
        Files.writeString(transcript, prompt + "\n", StandardOpenOption.APPEND);
        ProcessBuilder builder = new ProcessBuilder("timeout", "--verbose", "--kill-after=10", TIMEOUT_SECONDS)
                .directory(deployment.home().toFile())
                .redirectErrorStream(true);
        builder.command().addAll(command);
        builder.environment().put("PATH", checkout.resolve("scripts") + ":" + System.getenv("PATH"));
        String login = isSecure() ? " --command-config " + SecurityRunbooks.ADMIN_CONFIG : "";
        builder.environment()
                .put("admin", "--bootstrap-server " + deployment.cluster().bootstrapServers() + login);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        Files.writeString(transcript, output.stripTrailing() + "\n", StandardOpenOption.APPEND);
        if (process.waitFor() != 0) {
            throw new IllegalStateException(prompt + " exited with " + process.exitValue() + ": " + output.strip());
        }
        return output;
    }

    /** The commands of one section, with this cluster's values in place of the examples. */
    final class Steps {
        private final Manual.Section section;
        private final Map<String, String> values = new LinkedHashMap<>();
        private ContainerNode node = deployment.nodes().get(0);

        private Steps(Manual.Section section) {
            this.section = section;
        }

        /** Sets the node that the example's addresses and node ids stand for; by default, the oldest. */
        Steps about(ContainerNode subject) {
            node = subject;
            return this;
        }

        Steps with(String example, String value) {
            values.put(example, value);
            return this;
        }

        /** Runs the shell blocks, except for the cluster scripts, which do not manage containers. */
        String runAll() throws IOException, InterruptedException {
            List<String> commands = section.commands().stream()
                    .filter(command -> !command.contains("-cluster.sh"))
                    .toList();
            if (commands.isEmpty()) {
                throw new IllegalStateException(section.name() + " has no commands");
            }
            StringBuilder output = new StringBuilder();
            for (String command : commands) {
                output.append(runRemote(command));
            }
            return output.toString();
        }

        /** Runs the command that contains the words. */
        String run(String words) throws IOException, InterruptedException {
            return runRemote(section.command(words));
        }

        /** Runs the command that contains the words on the node's host. */
        String runOnHost(String words) throws IOException, InterruptedException {
            String command = section.command(words);
            manual.markExecuted(section, command);
            return shell(node, substitute(command));
        }

        private String runRemote(String command) throws IOException, InterruptedException {
            manual.markExecuted(section, command);
            boolean omitsServer = command.matches("flotilla (?!.*(--bootstrap-server|\\$admin)).*");
            return shell(substitute(command) + (omitsServer ? " $admin" : ""));
        }

        String block(String language) {
            return substitute(section.blocks(language).get(0));
        }

        Map<String, String> properties() {
            return parseProperties(block("properties"));
        }

        private String substitute(String example) {
            String text = example.replaceAll("[\\w.-]+(?=:9\\d9\\d\\b)|127\\.0\\.0\\.1", node.address())
                    .replaceAll(
                            "(--(?:controller-id|decommission|cordon|drain|node|to) |node-|node\\.id=)\\d\\b",
                            "$1\\" + node.id());
            for (Map.Entry<String, String> value : values.entrySet()) {
                text = text.replace(value.getKey(), value.getValue());
            }
            return text;
        }
    }

    static Map<String, String> parseProperties(String text) {
        return text.lines().map(line -> line.split("=", 2)).collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }
}
