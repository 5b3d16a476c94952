package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Which nodes a cluster has, and where each is. */
final class ClusterPlan {
    static final int PORTS_PER_NODE = 10;

    final FoundCluster found;
    final Hosts hosts;
    final SortedMap<Integer, PlannedNode> nodes = new TreeMap<>();
    /** The controller.quorum.voters of new nodes. A controller that is not among them joins the quorum later. */
    final Map<Integer, Endpoint> initialVoters = new LinkedHashMap<>();
    /** Ids that no new node may take. */
    final Set<Integer> retired;
    /** Empty until a node, a checkpoint or an option gives it. */
    String clusterId = "";

    ClusterPlan(FoundCluster found) {
        this.found = found;
        hosts = found.hosts;
        retired = new HashSet<>(found.forgotten);
    }

    /** Every existing node keeps the host, roles and ports of its file. */
    void addFoundNodes() throws Refusal {
        if (!found.problems.isEmpty()) {
            throw new Refusal(String.join("\n", found.problems));
        }
        FoundNode first = found.first(node -> true).orElseThrow();
        clusterId = first.clusterId();
        for (FoundNode node : found.nodes.values()) {
            if (!node.clusterId().equals(clusterId)) {
                throw new Refusal("node " + first.id() + " (" + found.location(first) + ") belongs to cluster "
                        + clusterId + ", but node " + node.id() + " (" + found.location(node) + ") to "
                        + node.clusterId() + "; move the stale one away, or choose another --dir");
            }
            Endpoint internal = node.endpoint("INTERNAL")
                    .orElseThrow(() -> new Refusal(found.location(node) + "/server.properties has no INTERNAL listener;"
                            + " fix it (" + hosts.bin() + "/flotilla config check FILE)"));
            add(node.id(), node.host(), node.roles(), internal.port() - 1);
        }
    }

    PlannedNode add(int id, String host, Roles roles, int port) {
        PlannedNode node = new PlannedNode(id, host, roles, new Endpoint(hosts.address(host), port));
        nodes.put(id, node);
        return node;
    }

    /** Adds a node on the first host with the fewest nodes. */
    PlannedNode place(Roles roles, int basePort) {
        String host = Collections.min(
                hosts.names(),
                Comparator.comparingInt(
                        name -> select(node -> node.host().equals(name)).size()));
        return place(host, roles, basePort);
    }

    /**
     * Adds a node with the lowest free id, on the host's first free ports. Ports at which the nodes still look for a
     * controller are not free.
     */
    PlannedNode place(String host, Roles roles, int basePort) {
        Set<Endpoint> taken = new HashSet<>();
        nodes.values().forEach(node -> taken.add(node.internal()));
        for (FoundNode node : found.nodes.values()) {
            for (String server : node.get("controller.quorum.bootstrap.servers").split(",", -1)) {
                Endpoints.parse(server).ifPresent(taken::add);
            }
        }
        int port = basePort;
        while (taken.contains(new Endpoint(hosts.address(host), port + 1))) {
            port += PORTS_PER_NODE;
        }
        int id = 1;
        while (isTaken(id)) {
            id++;
        }
        return add(id, host, roles, port);
    }

    boolean isTaken(int id) {
        return nodes.containsKey(id) || retired.contains(id);
    }

    List<PlannedNode> select(Predicate<PlannedNode> condition) {
        return nodes.values().stream().filter(condition).toList();
    }

    int count(Roles roles) {
        return select(node -> node.roles() == roles).size();
    }

    List<PlannedNode> controllers() {
        return select(node -> node.roles().controller());
    }

    void makeControllersInitialVoters() {
        controllers().forEach(node -> initialVoters.put(node.id(), node.raft()));
    }

    boolean joinsQuorum(PlannedNode node) {
        return node.roles().controller() && !initialVoters.containsKey(node.id());
    }

    String bootstrapServers() {
        return ShellOutput.join(
                ",", controllers().stream().map(PlannedNode::internal).toList());
    }

    /** As in "3 controllers and 2 brokers". */
    String shape() {
        List<String> parts = new ArrayList<>();
        for (Roles roles : Roles.values()) {
            if (count(roles) > 0) {
                parts.add(count(roles) + " " + roles.plural);
            }
        }
        return String.join(" and ", parts);
    }

    /** Prints plan_host, plan_roles, plan_client, plan_internal and plan_ports, by node id, and cluster_id. */
    void print(ShellOutput out) {
        out.set("cluster_id", clusterId);
        for (PlannedNode node : nodes.values()) {
            FoundNode existing = found.nodes.get(node.id());
            out.set("plan_host", node.id(), node.host());
            out.set("plan_roles", node.id(), node.roles().value);
            out.set("plan_client", node.id(), existing == null ? node.client() : client(existing));
            out.set(
                    "plan_internal",
                    node.id(),
                    existing == null ? node.internal() : FoundCluster.orDash(existing.endpoint("INTERNAL")));
            Map<String, String> file = existing == null ? NodeFile.identity(this, node) : existing.file();
            out.set("plan_ports", node.id(), ShellOutput.join(" ", NodeFile.ports(node.id(), file)));
        }
    }

    private static String client(FoundNode node) {
        return FoundCluster.orDash(node.endpoint("CLIENT"));
    }
}
