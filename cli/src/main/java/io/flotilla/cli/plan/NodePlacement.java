package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Fills a plan from the counts of start-cluster.sh: the nodes of a new cluster, or those that an existing one lacks.
 */
final class NodePlacement {
    private static final int CONTROLLERS_MAX = 5;
    private static final int DEFAULT_PORT = 9092;

    /** The nodes that this run adds to an existing cluster. */
    final List<PlannedNode> added = new ArrayList<>();
    /** The nodes that must not start in this run, or cannot. */
    final SortedSet<Integer> leftOut = new TreeSet<>();

    boolean allHostsListed = true;
    int basePort;

    private final ClusterPlan plan;
    private final FoundCluster found;
    private final Hosts hosts;
    private final Arguments arguments;
    private final OptionalInt nodes;
    private final OptionalInt controllers;
    private final ShellOutput out;

    NodePlacement(ClusterPlan plan, Arguments arguments, ShellOutput out) {
        this.plan = plan;
        this.arguments = arguments;
        this.out = out;
        found = plan.found;
        hosts = plan.hosts;
        nodes = arguments.number("nodes");
        controllers = arguments.number("controllers");
        basePort = arguments.number("base-port").orElse(DEFAULT_PORT);
    }

    boolean hasCounts() {
        return nodes.isPresent() || controllers.isPresent();
    }

    /** Combined nodes, or controllers followed by brokers, round-robin over the hosts. */
    void planNewCluster() throws Refusal {
        int combined =
                hasCounts() ? nodes.orElse(0) : hosts.remote() ? hosts.names().size() : 3;
        if (combined > CONTROLLERS_MAX) {
            throw new Refusal((hasCounts()
                            ? "--nodes " + combined + ": must be 1 to 5 for a new cluster; more brokers:"
                            : "--hosts names " + combined + " hosts, and at most 5 nodes can be controllers; add:")
                    + " --controllers 3 --brokers " + combined);
        }
        place(combined, Roles.COMBINED);
        place(controllers.orElse(0), Roles.CONTROLLER);
        place(arguments.number("brokers").orElse(0), Roles.BROKER);
        plan.makeControllersInitialVoters();
    }

    /** The nodes that were found, those that are missing, and those to add. */
    void planExistingCluster() throws Refusal {
        plan.addFoundNodes();
        plan.initialVoters.putAll(found.initialVoters());
        planMissingVoters();
        // Such a node asks only the controllers in its own file, and creates a second quorum if none responds.
        if (found.any(FoundNode::hasMetadata) || !hosts.unreachable().isEmpty() || !allHostsListed) {
            found.nodes.values().stream()
                    .filter(FoundNode::lostMetadata)
                    .forEach(node -> skip(node.id(), node.host(), "its metadata directory is empty"));
        }
        chooseBasePort();
        // An unreachable host may have nodes with any id.
        if (hosts.unreachable().isEmpty() && allHostsListed) {
            planAddedNodes();
        }
    }

    private void chooseBasePort() throws Refusal {
        int known = IntStream.concat(
                        plan.nodes.values().stream()
                                .mapToInt(node -> node.client().port()),
                        plan.initialVoters.values().stream().mapToInt(raft -> raft.port() - 2))
                .min()
                .orElseThrow();
        basePort = arguments.number("base-port").orElse(known);
        // The nodes on the first ports may have left.
        if (basePort > known || (basePort < known && found.forgotten.isEmpty())) {
            throw new Refusal("the cluster in " + hosts.dir() + " uses base port " + known + ", not " + basePort
                    + "; omit --base-port, or choose another --dir");
        }
    }

    /** The current and initial voters that have no directory. They are created only if no node has data yet. */
    private void planMissingVoters() {
        Roles roles = plan.count(Roles.COMBINED) > 0 ? Roles.COMBINED : Roles.CONTROLLER;
        Map<Integer, Endpoint> voters = new LinkedHashMap<>(found.voters());
        plan.initialVoters.forEach(voters::putIfAbsent);
        voters.keySet().removeIf(plan::isTaken);
        voters.forEach((id, raft) -> {
            Optional<String> listed = hosts.withAddress(raft.host());
            String host = listed.orElse(raft.host());
            plan.add(id, host, roles, raft.port() - 2);
            if (listed.isEmpty()) {
                leftOut.add(id);
                allHostsListed = false;
                out.warn("the cluster in " + hosts.dir() + " has the voters " + Endpoints.format(found.voters())
                        + ", but the host of node " + id + " is not listed; list it. If it is lost, see"
                        + " replace-node.sh --help. If the node has left the cluster: "
                        + hosts.command("stop-cluster.sh") + " --node " + id + " --forget");
            } else if (!hosts.unreachable().contains(host) && found.any(node -> node.used() || node.hasMetadata())) {
                skip(id, host, "its directory " + found.home(host, id) + " is missing");
            }
        });
    }

    private void skip(int id, String host, String cause) {
        if (arguments.text("restore").isEmpty()) {
            leftOut.add(id);
            out.warn(hosts.prefix(host) + "node " + id + " is skipped: " + cause + ", and a controller without its data"
                    + " could vote twice in a term. Check that the disk is mounted. If it is lost, run: "
                    + hosts.command("replace-node.sh") + " --node " + id);
        }
    }

    /** The brokers whose directory is missing, then those that the counts ask for, or else one for each new host. */
    private void planAddedNodes() throws Refusal {
        if (plan.controllers().isEmpty()) {
            throw new Refusal("there is no controller in " + hosts.dir() + "; list all hosts of the cluster");
        }
        int last = plan.nodes.lastKey();
        SortedSet<Integer> taken = new TreeSet<>(plan.nodes.keySet());
        taken.addAll(plan.retired);
        int missing = last == 0 ? 0 : last - 1 - taken.subSet(1, last).size();
        if (missing > found.nodes.size()) {
            throw new Refusal(hosts.dir() + " has node " + last + ", but lacks " + missing
                    + " nodes before it; list all hosts of the cluster, or move that node away");
        }
        place(missing, Roles.BROKER);
        if (hasCounts()) {
            growToCounts();
        } else {
            for (String host : hosts.names()) {
                if (plan.select(node -> node.host().equals(host)).isEmpty()
                        && !found.hostsWithForgotten.contains(host)) {
                    added.add(plan.place(host, addedRoles(), basePort));
                }
            }
            place(plan.count(Roles.CONTROLLER) == plan.nodes.size() ? 1 : 0, Roles.BROKER);
        }
        if (plan.controllers().size() > CONTROLLERS_MAX) {
            throw new Refusal("nothing was started: at most 5 nodes can be controllers; add brokers instead");
        }
    }

    private void growToCounts() throws Refusal {
        if (nodes.isPresent()) {
            if (nodes.getAsInt() < plan.nodes.size()) {
                throw mismatch("--nodes " + nodes.getAsInt());
            }
            place(nodes.getAsInt() - plan.nodes.size(), addedRoles());
            return;
        }
        int moreControllers = controllers.orElseThrow() - plan.count(Roles.CONTROLLER);
        int moreBrokers = arguments.number("brokers").orElseThrow() - plan.count(Roles.BROKER);
        if (plan.count(Roles.COMBINED) > 0 || moreControllers < 0 || moreBrokers < 0) {
            throw mismatch(
                    "--controllers " + arguments.text("controllers") + " --brokers " + arguments.text("brokers"));
        }
        place(moreControllers, Roles.CONTROLLER);
        place(moreBrokers, Roles.BROKER);
    }

    private Roles addedRoles() {
        return arguments.flag("combined") ? Roles.COMBINED : Roles.BROKER;
    }

    private Refusal mismatch(String counts) {
        return new Refusal(hosts.dir() + " holds the data of a cluster of " + plan.shape() + ", which does not match "
                + counts + "; start that one without --nodes, --controllers and --brokers, "
                + (hosts.remote() ? "or" : "delete it with --clean, or")
                + " choose another --dir. To remove a node, see stop-cluster.sh --help");
    }

    private void place(int count, Roles roles) {
        for (int i = 0; i < count; i++) {
            PlannedNode node = plan.place(roles, basePort);
            if (!found.nodes.isEmpty()) {
                added.add(node);
            }
        }
    }
}
