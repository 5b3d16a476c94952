package io.flotilla.cli.plan;

import java.util.List;
import java.util.Map;

/** Checks that the nodes use the files that renew-certificates.sh replaces. */
final class RenewPlanner {
    private static final List<Map.Entry<String, String>> STORES =
            List.of(Map.entry("ssl.keystore.location", "/node.pem"), Map.entry("ssl.truststore.location", "/ca.pem"));

    private RenewPlanner() {}

    static void check(FoundCluster found, ShellOutput out) throws Refusal {
        new ClusterPlan(found).addFoundNodes();
        for (FoundNode node : found.nodes.values()) {
            for (var store : STORES) {
                checkStore(node, store.getKey(), node.home() + store.getValue(), out);
            }
        }
    }

    /** A client listener may have stores of its own, such as a public certificate. */
    private static void checkStore(FoundNode node, String key, String path, ShellOutput out) throws Refusal {
        String internal = "listener.name.internal." + key;
        for (String each : node.get(internal).isEmpty() ? List.of(key) : List.of(key, internal)) {
            if (!node.get(each).equals(path)) {
                throw new Refusal("nothing was changed: the " + each + " of node " + node.id() + " is not " + path
                        + "; see docs/operate/security.md#nodes-without-the-scripts");
            }
        }
        node.file().keySet().stream()
                .filter(each -> each.endsWith("." + key) && !node.get(each).equals(path))
                .forEach(each -> out.warn(
                        "warning: node " + node.id() + " has its own " + each + ", which this script does not change"));
    }
}
