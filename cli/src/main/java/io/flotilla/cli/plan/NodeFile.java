package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The parts of a server.properties that the scripts write. The host adds log.dirs. */
final class NodeFile {
    static final String VOTERS = "controller.quorum.voters";
    static final String BOOTSTRAP_SERVERS = "controller.quorum.bootstrap.servers";

    private NodeFile() {}

    /** Remote nodes listen on all addresses, because a host may resolve its own name to loopback (127.0.1.1). */
    static Map<String, String> identity(ClusterPlan plan, PlannedNode node) {
        Map<String, String> file = new LinkedHashMap<>();
        file.put("process.roles", node.roles().value);
        file.put("node.id", Integer.toString(node.id()));
        file.put("cluster.id", plan.clusterId);
        String advertised = listeners(plan, node, node.client().host());
        file.put("listeners", plan.hosts.remote() ? listeners(plan, node, "0.0.0.0") : advertised);
        if (plan.hosts.remote()) {
            file.put("advertised.listeners", advertised);
        }
        if (node.roles().controller() && !plan.joinsQuorum(node)) {
            file.put(VOTERS, Endpoints.format(plan.initialVoters));
        }
        file.put(BOOTSTRAP_SERVERS, plan.bootstrapServers());
        return file;
    }

    private static String listeners(ClusterPlan plan, PlannedNode node, String address) {
        return (node.roles().broker()
                        ? "CLIENT://" + address + ":" + node.client().port() + ","
                        : "")
                + "INTERNAL://" + address + ":" + node.internal().port()
                + (plan.joinsQuorum(node)
                        ? ",RAFT://" + address + ":" + node.raft().port()
                        : "");
    }

    /** What a node of a secure cluster has in addition. */
    static Map<String, String> security(String home) {
        Map<String, String> file = new LinkedHashMap<>();
        file.put("listener.security.protocol.map", "CLIENT:SASL_SSL,INTERNAL:SSL");
        file.put("ssl.client.auth", "requested");
        file.put("ssl.keystore.type", "PEM");
        file.put("ssl.keystore.location", home + "/node.pem");
        file.put("ssl.truststore.type", "PEM");
        file.put("ssl.truststore.location", home + "/ca.pem");
        file.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        file.put("super.users", "User:CN=admin");
        return file;
    }

    /** The ports of the node's listeners, and of its entry among the voters. */
    static List<Integer> ports(int id, Map<String, String> file) {
        List<Integer> ports = new ArrayList<>();
        Endpoints.listeners(file.getOrDefault("listeners", ""))
                .values()
                .forEach(endpoint -> ports.add(endpoint.port()));
        Endpoint raft = Endpoints.voters(file.getOrDefault(VOTERS, "")).get(id);
        if (raft != null) {
            ports.add(raft.port());
        }
        return ports;
    }

    /** Lines from which the server reads the same entries. */
    static String format(Map<String, String> file) {
        return file.entrySet().stream()
                .map(entry -> escape(entry.getKey()).replaceAll("[ =:#!]", "\\\\$0") + "="
                        + escape(entry.getValue()).replaceFirst("^ ", "\\\\ "))
                .collect(Collectors.joining("\n"));
    }

    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isISOControl(c)) {
                escaped.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
            } else {
                escaped.append(c == '\\' ? "\\\\" : String.valueOf(c));
            }
        }
        return escaped.toString();
    }
}
