package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import io.flotilla.server.input.InputFileException;
import io.flotilla.server.input.PropertiesFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** What the hosts reported; host_inspect in scripts/lib/node.sh describes the format. */
final class FoundCluster {
    final Hosts hosts;
    final SortedMap<Integer, FoundNode> nodes = new TreeMap<>();
    final SortedSet<Integer> forgotten = new TreeSet<>();
    final Set<String> hostsWithForgotten = new HashSet<>();
    /** Why a node's file could not be read. */
    final List<String> problems = new ArrayList<>();
    /** The checkpoint of an unfinished restore, or empty. */
    String restoring = "";

    private final Map<String, String> dirs = new HashMap<>();
    /** The newest list that a broker has stored, with the Raft endpoints. */
    private final Map<Integer, Endpoint> storedVoters = new LinkedHashMap<>();

    private long storedAtSeconds;

    /** Reads the files {@code inspect.HOST} in {@code work}. A dry run has none. */
    FoundCluster(Hosts hosts, Path work) throws IOException {
        this.hosts = hosts;
        for (String host : hosts.reachable()) {
            Path report = work.resolve("inspect." + host);
            if (Files.exists(report)) {
                read(host, new String(Files.readAllBytes(report), StandardCharsets.UTF_8), work);
            }
        }
        // A node keeps its directory if its host was unreachable when it was forgotten.
        nodes.values().removeIf(node -> forgotten.contains(node.id()) && !node.running());
    }

    private void read(String host, String report, Path work) throws IOException {
        FoundNode node = new FoundNode(-1, host, false, false, "", new HashMap<>(), new HashSet<>(), new HashSet<>());
        for (String line : report.lines().toList()) {
            String rest = line.substring(line.indexOf(' ') + 1);
            switch (line.split(" ", 2)[0]) {
                case "host" -> dirs.put(host, rest.split(" ", 2)[1]);
                case "node" -> node = addNode(host, rest.split(" ", 5));
                case "file" -> readFile(node, rest, work);
                case "probed" -> node.probed().add(rest);
                case "path" -> node.paths().add(rest);
                case "voters" -> readVoters(rest.split(" ", 2));
                case "restoring" -> restoring = rest;
                case "forgotten" -> {
                    forgotten.add(Integer.valueOf(rest));
                    hostsWithForgotten.add(host);
                }
                default -> {} // read by the scripts
            }
        }
    }

    private FoundNode addNode(String host, String[] words) {
        FoundNode node = new FoundNode(
                Integer.parseInt(words[0]),
                host,
                words[1].equals("running"),
                words[3].equals("yes"),
                words[4],
                new LinkedHashMap<>(),
                new HashSet<>(),
                new HashSet<>());
        nodes.put(node.id(), node);
        return node;
    }

    private void readFile(FoundNode node, String hex, Path work) throws IOException {
        Path copy =
                Files.write(work.resolve("server.properties"), HexFormat.of().parseHex(hex));
        try {
            node.file().putAll(PropertiesFile.read(copy).values());
        } catch (InputFileException e) {
            problems.add(location(node) + "/server.properties: " + e.problem());
        }
    }

    private void readVoters(String[] words) {
        Map<Integer, Endpoint> voters = Endpoints.voters(words[1]);
        if (!voters.isEmpty() && words[0].matches("[0-9]{1,18}") && Long.parseLong(words[0]) >= storedAtSeconds) {
            storedAtSeconds = Long.parseLong(words[0]);
            storedVoters.clear();
            voters.forEach((id, internal) -> storedVoters.put(id, Endpoints.plus(internal, 1)));
        }
    }

    Optional<FoundNode> first(Predicate<FoundNode> condition) {
        return nodes.values().stream().filter(condition).findFirst();
    }

    boolean any(Predicate<FoundNode> condition) {
        return first(condition).isPresent();
    }

    /** False for a new cluster, also if an interrupted start has written some of its files. */
    boolean hasRun() {
        return any(node -> node.running() || node.used() || node.hasMetadata());
    }

    boolean isRunning(int id) {
        return any(node -> node.id() == id && node.running());
    }

    Map<Integer, Endpoint> initialVoters() {
        return first(node -> !node.initialVoters().isEmpty())
                .map(FoundNode::initialVoters)
                .orElse(Map.of());
    }

    /** The voters as the files know them, with their Raft endpoints. Some may have been forgotten since. */
    Map<Integer, Endpoint> voters() {
        return storedVoters.isEmpty() ? initialVoters() : storedVoters;
    }

    /** The folder that the node has, or would get, on the host. */
    String home(String host, int id) {
        return dirs.getOrDefault(host, hosts.dir()) + "/node-" + id;
    }

    String location(FoundNode node) {
        return hosts.prefix(node.host()) + node.home();
    }

    /** Prints the variables that inspect_hosts in scripts/lib/hosts.sh describes. */
    void print(ShellOutput out) {
        List<String> probes = new ArrayList<>();
        for (FoundNode node : nodes.values()) {
            int id = node.id();
            node.unprobed().forEach(dir -> probes.add(id + ":" + dir));
            out.set("node_cluster", id, node.clusterId());
            out.set("node_roles_at", id, node.roles().value);
            out.set("node_client", id, orDash(node.endpoint("CLIENT")));
            out.set("node_internal", id, orDash(node.endpoint("INTERNAL")));
            out.set("node_http_at", id, orDash(node.http()));
            out.set("node_log_dir", id, node.logDirs().get(0));
            out.set("node_metadata_dir", id, node.roles().controller() ? node.metadataDir() : "");
            out.set("node_metadata", id, node.hasMetadata() ? "present" : node.lostMetadata() ? "lost" : "");
            out.set("keyless", id, node.lacksKey() ? "yes" : "");
        }
        out.setAll("probes", probes);
        voters().forEach((id, raft) -> {
            if (!forgotten.contains(id)) {
                out.set("voter_at", id, raft);
            }
        });
        first(FoundNode::usesTls).ifPresent(node -> {
            String host = node.get("controller.quorum.bootstrap.servers").split(":", 2)[0];
            out.set("secure_first_host", host.isEmpty() ? "-" : host);
        });
        console().ifPresent(http -> out.set("console", http));
    }

    /** The HTTP address of a broker that serves the web console. */
    Optional<Endpoint> console() {
        return first(node -> node.servesConsole() && node.http().isPresent()).flatMap(FoundNode::http);
    }

    static String orDash(Optional<Endpoint> endpoint) {
        return endpoint.map(Endpoint::toString).orElse("-");
    }
}
