package io.flotilla.kafkasuites.cluster;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import kafka.server.KafkaConfig;

/** Translates the configuration of a test's server, except its addresses and directories. */
final class NodeKeys {
    /** Kafka's defaults where Flotilla's differ on purpose, and sizes for a small machine. A test's own values win. */
    private static final Map<String, String> DEFAULTS = Map.of(
            "min.insync.replicas", "1",
            "default.replication.factor", "1",
            "broker.session.timeout.ms", "9000",
            "replica.lag.time.max.ms", "30000",
            "transaction.max.timeout.ms", "900000",
            "log.message.timestamp.after.max.ms", "3600000",
            "offsets.topic.num.partitions", "3",
            "transaction.state.log.num.partitions", "3",
            "http.listener", "none");

    private static final Pattern WIRING = Pattern.compile(String.join(
            "|",
            "(advertised\\.)?listeners",
            "(listener|unstable|ssl|sasl\\.mechanism|controller\\.quorum|controller\\.listener)\\..*",
            "(metadata\\.)?log\\.dirs?",
            "broker\\.id",
            "inter\\.broker\\.listener\\.name",
            "security\\.inter\\.broker\\.protocol",
            "server\\.max\\.startup\\.time\\.ms",
            "principal\\.builder\\.class"));

    private static final String AUTHORIZER = "authorizer.class.name";

    private NodeKeys() {}

    static Map<String, String> of(KafkaConfig config, String clusterId) throws ReflectiveOperationException {
        Map<String, String> keys = new TreeMap<>(DEFAULTS);
        for (Map.Entry<String, Object> entry : config.originals().entrySet()) {
            String key = entry.getKey();
            String value = entry.getValue() instanceof Class<?> type ? type.getName() : "" + entry.getValue();
            if (WIRING.matcher(key).matches()) {
                continue;
            }
            if (key.endsWith(".reporters")) {
                continue; // Most cases that have a reporter do not read it.
            } else if (key.matches(".*\\.class(\\.name|es)?") && !value.matches("|.*\\.StandardAuthorizer")) {
                throw new Findings.NotApplicable("a plug-in: " + key);
            } else if (Flotilla.hasKey(key)) {
                keys.put(key, value);
            } else {
                Findings.DROPPED_KEY.add(key);
            }
        }
        keys.put("cluster.id", clusterId);
        if (!keys.getOrDefault(AUTHORIZER, "").isEmpty()) {
            keys.merge("super.users", "User:ANONYMOUS", (own, harness) -> own + ";" + harness);
        }
        return keys;
    }
}
