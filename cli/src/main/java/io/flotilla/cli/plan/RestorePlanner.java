package io.flotilla.cli.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Plans start-cluster.sh --restore. Nodes that still have their server.properties keep it. */
final class RestorePlanner {
    private final ClusterPlan plan;
    private final FoundCluster found;
    private final NodePlacement placement;
    private final Arguments arguments;
    /** The output of {@code flotilla backup list --checkpoint}. */
    private final String checkpoint;

    RestorePlanner(ClusterPlan plan, NodePlacement placement, Arguments arguments) {
        this.plan = plan;
        this.placement = placement;
        this.arguments = arguments;
        found = plan.found;
        checkpoint = arguments.text("checkpoint");
    }

    /** The checks that precede the reading of the bucket. */
    static void requireEmptyNodes(FoundCluster found) throws Refusal {
        if (!found.hosts.unreachable().isEmpty()) {
            throw refusal("every host must be reachable");
        }
        for (FoundNode node : found.nodes.values()) {
            if (node.running() || (found.restoring.isEmpty() && (node.used() || node.hasMetadata()))) {
                throw refusal(found.location(node) + " has data; stop the cluster and move its data away, or choose"
                        + " another --dir. To start it as it is, omit --restore");
            }
        }
    }

    /** Every broker of the checkpoint gets a node, unless --fewer-brokers is given. */
    void plan(Settings settings, ShellOutput out) throws Refusal {
        out.set("restore", chooseCheckpoint());
        requireSecurity(settings);
        boolean fewerBrokers = arguments.flag("fewer-brokers");
        if (!fewerBrokers && !field("Brokers").matches("[1-9][0-9]?( [1-9][0-9]?)*")) {
            throw new Refusal("the checkpoint has the brokers " + field("Brokers")
                    + ", not all from 1 to 99; use flotilla backup restore");
        }
        plan.clusterId = field("Cluster");
        if (!found.nodes.isEmpty()) {
            placement.planExistingCluster();
            if (!placement.allHostsListed) {
                throw refusal("to change the hosts, move the node directories away");
            }
        } else if (placement.hasCounts()) {
            placement.planNewCluster();
        } else if (fewerBrokers) {
            throw new Refusal("--fewer-brokers needs --nodes, or --controllers and --brokers");
        }
        List<String> options = new ArrayList<>(arguments.list("restore-options"));
        if (fewerBrokers) {
            List<PlannedNode> brokers = plan.select(node -> node.roles().broker());
            options.add("--brokers");
            options.add(
                    ShellOutput.join(",", brokers.stream().map(PlannedNode::id).toList()));
        } else {
            planSavedBrokers();
        }
        out.setAll("restore_options", options);
        placement.added.clear();
        if (plan.initialVoters.isEmpty()) {
            plan.makeControllersInitialVoters();
        }
        for (FoundNode node : found.nodes.values()) {
            if (node.roles().controller() && !node.initialVoters().equals(plan.initialVoters)) {
                throw refusal("node " + node.id() + " lacks " + NodeFile.VOTERS + "="
                        + Endpoints.format(plan.initialVoters) + "; move the node directories away");
            }
        }
    }

    /** Replaces the selector by an id, since the latest checkpoint can change while the nodes are restored. */
    private String chooseCheckpoint() throws Refusal {
        String selector = arguments.text("restore");
        String chosen = field("Checkpoint");
        String id = chosen.split(" ", 2)[0];
        if (!selector.contains("/") && found.restoring.contains("/") && !found.restoring.equals(id)) {
            throw refusal(selector + " is now checkpoint " + chosen + ", but the restore of " + found.restoring
                    + " did not complete. Continue it with --restore " + found.restoring
                    + ", or move the node directories away");
        }
        // backup restore refuses a partial checkpoint unless the operator has given its id.
        return chosen.endsWith("(partial)") ? selector : id;
    }

    private void requireSecurity(Settings settings) throws Refusal {
        if (field("Secure").startsWith("yes")
                && !arguments.flag("secure")
                && found.nodes.isEmpty()
                && !arguments.list("restore-options").contains("--insecure")
                && !settings.has("listener.security.protocol.map")
                && !settings.has("authorizer.class.name")) {
            throw refusal("the saved cluster was secure, and this one would be open; add --secure, or accept that with"
                    + " --insecure");
        }
    }

    /** Adds the brokers that the plan lacks. In an empty plan, the nodes up to 3 are controllers. */
    private void planSavedBrokers() throws Refusal {
        List<Integer> saved = Stream.of(field("Brokers").split(" ", -1))
                .map(Integer::valueOf)
                .sorted()
                .toList();
        for (int id = 1; id <= saved.get(saved.size() - 1); id++) {
            boolean broker = saved.contains(id);
            boolean controller = plan.initialVoters.isEmpty() && id <= 3;
            PlannedNode node = plan.nodes.get(id);
            if (plan.isTaken(id)) {
                if (broker && (node == null || !node.roles().broker())) {
                    throw refusal("the checkpoint has the brokers " + field("Brokers") + ", but node " + id
                            + " would not be one; omit the counts, and use an empty --dir, or add --fewer-brokers");
                }
            } else if (broker || controller) {
                plan.place(!broker ? Roles.CONTROLLER : controller ? Roles.COMBINED : Roles.BROKER, placement.basePort);
            } else {
                plan.retired.add(id);
            }
        }
    }

    private String field(String name) {
        return checkpoint
                .lines()
                .filter(line -> line.startsWith(name + ":"))
                .map(line -> line.substring(name.length() + 1).strip())
                .findFirst()
                .orElse("");
    }

    private static Refusal refusal(String cause) {
        return new Refusal("nothing was restored: " + cause);
    }
}
