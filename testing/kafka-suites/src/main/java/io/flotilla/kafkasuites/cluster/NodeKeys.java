package io.flotilla.kafkasuites.cluster;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import kafka.server.KafkaConfig;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;

/** Translates the configuration of a test's server, except its addresses and directories. */
final class NodeKeys {
    /** Kafka's defaults where Flotilla's differ on purpose, and sizes for a small machine. A test's own values win. */
    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("min.insync.replicas", "1"),
            Map.entry("default.replication.factor", "1"),
            Map.entry("broker.session.timeout.ms", "9000"),
            Map.entry("replica.lag.time.max.ms", "30000"),
            Map.entry("transaction.max.timeout.ms", "900000"),
            Map.entry("log.message.timestamp.after.max.ms", "3600000"),
            Map.entry("group.consumer.session.timeout.ms", "45000"),
            Map.entry("group.consumer.heartbeat.interval.ms", "5000"),
            Map.entry("offsets.topic.num.partitions", "3"),
            Map.entry("transaction.state.log.num.partitions", "3"),
            Map.entry("http.listener", "none"));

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

    /** The plug-ins whose work Flotilla does itself. */
    private static final Pattern BUILT_IN =
            Pattern.compile("|.*\\.(StandardAuthorizer|RackAwareReplicaSelector|\\w+StatePersister)");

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
            } else if (value.endsWith("AlterCredentialsTest$TestStandardAuthorizer")) {
                keys.put(key, StandardAuthorizer.class.getName()); // It admits only the harness's super user.
            } else if (key.matches(".*\\.class(\\.name|es)?")
                    && !BUILT_IN.matcher(value).matches()) {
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
