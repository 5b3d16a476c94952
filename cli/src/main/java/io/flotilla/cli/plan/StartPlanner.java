package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** Plans start-cluster.sh: which nodes it creates and starts, their files, and what it then waits for. */
final class StartPlanner {
    private final FoundCluster found;
    private final Hosts hosts;
    private final Arguments arguments;
    private final ShellOutput out;
    private final ClusterPlan plan;
    private final NodePlacement placement;
    private final Settings settings;
    private final boolean secure;

    StartPlanner(FoundCluster found, Arguments arguments, ShellOutput out) throws IOException, Refusal {
        this.found = found;
        this.arguments = arguments;
        this.out = out;
        hosts = found.hosts;
        plan = new ClusterPlan(found);
        placement = new NodePlacement(plan, arguments, out);
        settings = new Settings(arguments.all("set"), found);
        secure = arguments.flag("secure");
    }

    void plan() throws Refusal {
        placeNodes();
        chooseClusterId();
        settings.warn(out);
        if (!placement.added.isEmpty()) {
            requireSafeGrowth();
            startExistingNodesFirst();
        }
        plan.print(out);
        plan.retired.forEach(id -> out.set("forgotten", id, "yes"));
        // Without --secure the HTTP API has no authentication, so only a new cluster on loopback gets it, and the
        // brokers that are added to one that has it.
        boolean openApi = !secure
                && !hosts.remote()
                && (found.nodes.isEmpty()
                        || (!placement.added.isEmpty() && found.console().isPresent()));
        for (PlannedNode node : plan.select(node -> !found.nodes.containsKey(node.id()))) {
            out.set("plan_file", node.id(), file(node, openApi || secure));
        }
        out.set("settings_level", FeatureRange.CLUSTER_SETTINGS);
        out.set("new_api", openApi || (secure && found.nodes.isEmpty()));
        printSteps();
    }

    private void placeNodes() throws Refusal {
        if (!arguments.text("restore").isEmpty()) {
            new RestorePlanner(plan, placement, arguments).plan(settings, out);
        } else if (!found.restoring.isEmpty()) {
            throw new Refusal("nothing was started: a restore did not complete; run this again with --restore "
                    + found.restoring);
        } else if (!found.nodes.isEmpty()) {
            placement.planExistingCluster();
        } else if (!hosts.unreachable().isEmpty()) {
            throw new Refusal("nothing was started: the first time, every host must be reachable");
        } else if (!found.forgotten.isEmpty()) {
            throw new Refusal(hosts.dir() + " has only forgotten nodes; list all hosts of the cluster, or for a new one"
                    + " choose another --dir");
        } else {
            placement.planNewCluster();
        }
    }

    private void chooseClusterId() throws Refusal {
        String given = settings.get("cluster.id");
        if (plan.clusterId.isEmpty()) {
            String generated = arguments.flag("dry-run")
                    ? "(generated on first start)"
                    : UUID.randomUUID().toString().replace("-", "");
            plan.clusterId = given.isEmpty() ? generated : given;
        } else if (!given.isEmpty() && !given.equals(plan.clusterId)) {
            throw new Refusal("--set cluster.id: the nodes in " + hosts.dir() + " have the id " + plan.clusterId);
        }
    }

    private void requireSafeGrowth() throws Refusal {
        int first = placement.added.get(0).id();
        if (!secure && found.any(FoundNode::hasLogins)) {
            throw new Refusal("nothing was started: the nodes have logins or ACLs, which node " + first
                    + " would lack; create its node-" + first + "/server.properties from another node's, and run this"
                    + " again");
        }
        if (!hosts.remote()
                || found.any(node -> node.running() && node.endpoint("CLIENT").isPresent())) {
            return;
        }
        // No broker can be asked. A second broker on a host is the sign of a host that is missing from the list.
        for (PlannedNode added : placement.added) {
            if (added.roles().broker()
                    && found.any(node ->
                            node.host().equals(added.host()) && node.roles().broker())) {
                throw new Refusal("nothing was started: node " + added.id() + " may be on a host that is not listed;"
                        + " list all hosts, and add nodes once the cluster runs");
            }
        }
    }

    /** The script asks a broker for the feature level before it adds a node, so stopped nodes start in a run before. */
    private void startExistingNodesFirst() throws Refusal {
        if (!found.hasRun()) {
            return;
        }
        Predicate<FoundNode> startable = node -> !placement.leftOut.contains(node.id());
        if (!found.any(startable.and(node -> node.endpoint("CLIENT").isPresent()))) {
            PlannedNode first = placement.added.get(0);
            throw new Refusal("nothing was started: adding node " + first.id() + " needs a broker, and " + hosts.dir()
                    + " has none; list all hosts. If the brokers are lost, run: " + hosts.command("replace-node.sh")
                    + " --node " + first.id() + (hosts.remote() ? "@" + first.host() : ""));
        }
        if (found.any(startable.and(node -> !node.running()))) {
            placement.leftOut.addAll(ids(placement.added));
            placement.added.clear();
            out.set("add_later", true);
        }
    }

    private String file(PlannedNode node, boolean httpApi) {
        Map<String, String> file = NodeFile.identity(plan, node);
        if (secure) {
            file.putAll(NodeFile.security(found.home(node.host(), node.id())));
        }
        if (httpApi && node.roles().broker()) {
            file.put("http.api.enable", "true");
        }
        settings.applyTo(file, node.roles());
        return NodeFile.format(file);
    }

    private void printSteps() {
        List<PlannedNode> active = new ArrayList<>();
        for (String host : hosts.reachable()) {
            active.addAll(plan.select(node -> node.host().equals(host) && !placement.leftOut.contains(node.id())));
        }
        List<PlannedNode> down =
                active.stream().filter(node -> !found.isRunning(node.id())).toList();
        List<PlannedNode> brokers =
                active.stream().filter(node -> node.roles().broker()).toList();
        List<Endpoint> endpoints = new ArrayList<>();
        for (PlannedNode broker : brokers) {
            FoundNode existing = found.nodes.get(broker.id());
            if (existing == null) {
                endpoints.add(broker.client());
            } else {
                existing.endpoint("CLIENT").ifPresent(endpoints::add);
            }
        }
        out.setAll("active", ids(active));
        out.setAll("down", ids(down));
        out.setAll("down_hosts", down.stream().map(PlannedNode::host).distinct().toList());
        out.setAll("added", ids(placement.added));
        out.setAll(
                "joining",
                ids(placement.added.stream().filter(plan::joinsQuorum).toList()));
        out.setAll("left_out", placement.leftOut);
        out.set(
                "adds_broker",
                placement.added.stream().anyMatch(node -> node.roles().broker()));
        out.set("endpoints", ShellOutput.join(",", endpoints));
        out.set("serving", brokers.size());
        out.set("shape", plan.shape());
        out.set("http", http(plan.select(node -> true)));
        out.set("api", http(brokers));
    }

    /** The HTTP address of the first of the nodes, or a dash. */
    private String http(List<PlannedNode> nodes) {
        return FoundCluster.orDash(nodes.stream().findFirst().flatMap(node -> {
            FoundNode existing = found.nodes.get(node.id());
            return existing == null ? Optional.of(node.http()) : existing.http();
        }));
    }

    private static List<Integer> ids(List<PlannedNode> nodes) {
        return nodes.stream().map(PlannedNode::id).toList();
    }
}
