package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Plans replace-node.sh: where the lost nodes go, and the files with which nodes rejoin the quorum. */
final class ReplacePlanner {
    /** The keys that another node cannot take over. */
    private static final Pattern OWN_KEY = Pattern.compile("process\\.roles|(node|broker|cluster)\\.id|broker\\.rack"
            + "|(advertised\\.)?listeners|http\\.listener|log\\.dirs|metadata\\.log\\.dir"
            + "|controller\\.quorum\\.(voters|bootstrap\\.servers)");

    private final FoundCluster found;
    private final Hosts hosts;
    private final Arguments arguments;
    private final ShellOutput out;
    /** Has no initial voters, so that no new node can create a quorum. */
    private final ClusterPlan plan;

    private final List<FoundNode> survivors;
    private final Map<Integer, Endpoint> voters;
    private final Map<Integer, Endpoint> brokers = new HashMap<>();
    /** A dash for a broker that has none. */
    private final Map<Integer, String> racks = new HashMap<>();

    ReplacePlanner(FoundCluster found, Arguments arguments, ShellOutput out) {
        this.found = found;
        this.arguments = arguments;
        this.out = out;
        hosts = found.hosts;
        plan = new ClusterPlan(found);
        List<Integer> ids = arguments.ids("survivors");
        survivors = found.nodes.values().stream()
                .filter(node -> ids.contains(node.id()))
                .toList();
        voters = Endpoints.voters(arguments.text("voters"));
        // The table of flotilla cluster describe. Without a quorum it may be stale, and gives only the racks.
        arguments.text("brokers").lines().skip(1).forEach(row -> {
            String[] columns = row.split(" {2,}", -1);
            int id = Integer.parseInt(columns[0]);
            racks.put(id, columns[2]);
            if (arguments.flag("majority")) {
                Endpoints.parse(columns[1]).ifPresent(client -> brokers.put(id, client));
            }
        });
    }

    /** Each argument {@code lost} is ID@HOST, or ID@- for a node that stays on its host. */
    void plan() throws Refusal {
        plan.addFoundNodes();
        for (String lost : arguments.list("lost")) {
            String[] parts = lost.split("@", 2);
            if (!found.nodes.containsKey(Integer.valueOf(parts[0]))) {
                place(Integer.parseInt(parts[0]), parts[1]);
            }
        }
        plan.print(out);
        for (PlannedNode node : plan.nodes.values()) {
            FoundNode existing = found.nodes.get(node.id());
            Map<String, String> file = existing == null ? newFile(node) : rejoiningFile(existing);
            out.set("plan_file", node.id(), NodeFile.format(file));
            out.set("plan_changes", node.id(), existing != null && !file.equals(existing.file()));
            if (existing == null && node.roles().controller()) {
                out.set("node_metadata_dir", node.id(), found.home(node.host(), node.id()) + "/data/__metadata");
            }
        }
    }

    /** A node without a server.properties gets the roles, host and ports under which the cluster knows it. */
    private void place(int id, String newHost) throws Refusal {
        Roles roles = Roles.BROKER;
        Optional<Endpoint> known = Optional.ofNullable(brokers.get(id));
        Endpoint raft = voters.get(id);
        if (raft != null) {
            boolean broker = known.isPresent() || (brokers.isEmpty() && plan.count(Roles.COMBINED) > 0);
            roles = broker ? Roles.COMBINED : Roles.CONTROLLER;
            known = Optional.of(Endpoints.plus(raft, -2));
        } else if (known.isEmpty()
                && !brokers.isEmpty()
                && arguments.text("roles").isEmpty()) {
            throw refusal("node " + id + " is neither a broker nor a voter of the cluster; check the id, or give its"
                    + " --roles");
        }
        String address = !newHost.equals("-")
                ? newHost.substring(newHost.indexOf('@') + 1)
                : hosts.remote() ? known.map(Endpoint::host).orElse("") : "127.0.0.1";
        String host = hosts.withAddress(address)
                .filter(hosts.reachable()::contains)
                .orElseThrow(() -> refusal("the host of node " + id + " (" + (address.isEmpty() ? "unknown" : address)
                        + ") is not listed or not reachable; choose one of --hosts with --node " + id + "@HOST"));
        int port = known.orElse(
                        Endpoints.plus(survivors.get(0).endpoint("INTERNAL").orElseThrow(), -1))
                .port();
        List<Endpoint> taken =
                plan.nodes.values().stream().map(PlannedNode::client).toList();
        while (taken.contains(new Endpoint(address, port))) {
            port += ClusterPlan.PORTS_PER_NODE;
        }
        plan.add(id, host, arguments.text("roles").isEmpty() ? roles : Roles.parse(arguments.text("roles")), port);
    }

    /** The node's own keys, then the others of the most similar survivor. */
    private Map<String, String> newFile(PlannedNode node) throws Refusal {
        FoundNode model = survivors.stream()
                .filter(other -> other.roles() == node.roles())
                .findFirst()
                .or(() -> survivors.stream()
                        .filter(other -> node.roles().broker()
                                ? other.roles().broker()
                                : other.roles().controller())
                        .findFirst())
                .orElse(survivors.get(0));
        Map<String, String> shared = new LinkedHashMap<>(model.file());
        shared.keySet().removeIf(OWN_KEY.asMatchPredicate());
        String home = found.home(node.host(), node.id());
        if (!model.get("listeners").matches("( *(CLIENT|INTERNAL|RAFT):[^,]*+,?)+")
                || NodeFile.format(shared).contains("password")
                || !model.logDirs().get(0).startsWith(model.home() + "/")) {
            out.warn("node " + model.id() + " has its own listeners, passwords or log.dirs, which cannot be copied to"
                    + " another node");
            throw refusal(
                    "write " + hosts.prefix(node.host()) + home + "/server.properties yourself, and run this again");
        }
        Map<String, String> file = NodeFile.identity(plan, node);
        String rack = racks.get(node.id());
        if (rack == null && node.roles().broker()) {
            out.warn("no broker reports the rack of node " + node.id() + "; if it had one, add broker.rack to its"
                    + " server.properties afterwards, and restart it");
        } else if (rack != null && !rack.equals("-")) {
            file.put("broker.rack", rack);
        }
        shared.forEach((key, value) -> file.put(key, value.replace(model.home() + "/", home + "/")));
        return file;
    }

    /** An initial voter gets a RAFT listener in place of the voters, with which it would create a quorum. */
    private Map<String, String> rejoiningFile(FoundNode node) {
        Map<String, String> file = new LinkedHashMap<>(node.file());
        Endpoint raft = node.initialVoters().get(node.id());
        Map<String, Endpoint> listeners = Endpoints.listeners(node.get("listeners"));
        Endpoint internal = listeners.get("INTERNAL");
        if (raft != null && internal != null && !listeners.containsKey("RAFT")) {
            file.put("listeners", node.get("listeners") + ",RAFT://" + new Endpoint(internal.host(), raft.port()));
            if (!node.get("advertised.listeners").isEmpty()) {
                file.put("advertised.listeners", node.get("advertised.listeners") + ",RAFT://" + raft);
            }
        }
        file.remove(NodeFile.VOTERS);
        file.put(NodeFile.BOOTSTRAP_SERVERS, plan.bootstrapServers());
        return file;
    }

    private static Refusal refusal(String cause) {
        return new Refusal("no node was replaced: " + cause);
    }
}
