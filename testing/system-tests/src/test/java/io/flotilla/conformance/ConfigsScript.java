package io.flotilla.conformance;

import io.flotilla.testkit.internal.Await;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** The names, types, ranges and spellings of topic configs, and the description of broker configs. */
final class ConfigsScript extends KafkaScript {
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "configs");

    /** Every topic config is tried with each of these values. */
    private static final List<String> PROBES = List.of("", "x", "-3", "-2", "-1", "0", " +1 ", "4", "False", "1048576");

    private static final String VALUES = """
            flush.ms=1000
            unclean.leader.election.enable= TRUE
            segment.bytes=2147483647
            segment.bytes=2147483648
            min.insync.replicas=100000
            file.delete.delay.ms=9223372036854775807
            min.cleanable.dirty.ratio=0.010
            cleanup.policy= delete , compact
            cleanup.policy=compact,compact
            cleanup.policy=compact,
            cleanup.policy=Compact
            message.timestamp.type= LogAppendTime
            compression.type=zstd
            compression.type=ZSTD
            compression.type=none
            remote.storage.enable=true
            leader.replication.throttled.replicas=*
            leader.replication.throttled.replicas=0:1, 1:1
            leader.replication.throttled.replicas=0:1,*
            """;

    private int changes;

    ConfigsScript() {
        super("configs");
    }

    @Override
    void run() throws Exception {
        var topic = new NewTopic(TOPIC.name(), 1, (short) 1)
                .configs(Map.of("flush.ms", "1000", "unclean.leader.election.enable", "False"));
        admin.createTopics(List.of(topic)).all().get();
        alter("delete.retention.ms", "1", OpType.SET);
        List<ConfigEntry> entries = describe(TOPIC).entries().stream()
                .filter(entry -> !List.of(
                                "durability",
                                "add.replicas.on.uncordon",
                                "backup.enable",
                                "trash.retention.ms",
                                "confluent.key.schema.validation",
                                "confluent.value.schema.validation",
                                "message.timestamp.difference.max.ms",
                                "retention.share.groups",
                                "partition.max.bytes",
                                "max.decompressed.message.bytes",
                                "remote.copy.lag.bytes",
                                "remote.copy.lag.ms",
                                "errors.deadletterqueue.group.enable")
                        .contains(entry.name()))
                .sorted(Comparator.comparing(ConfigEntry::name))
                .toList();
        entries.forEach(entry -> transcript.add(entry.name() + ": " + entry.type()));
        for (String key : List.of("flush.ms", "unclean.leader.election.enable", "compression.type")) {
            ConfigEntry entry = describe(TOPIC).get(key);
            transcript.add("created with " + key + "=" + entry.value() + " " + entry.source());
        }
        entries.forEach(entry -> probe(entry.name()));
        VALUES.lines().map(line -> line.split("=", 2)).forEach(config -> alter(config[0], config[1], OpType.SET));
        alter("follower.replication.throttled.replicas", "0:1", OpType.APPEND);
        alter("follower.replication.throttled.replicas", "0:2", OpType.APPEND);
        alter("cleanup.policy", "delete", OpType.SET);
        alter("cleanup.policy", "compact,delete", OpType.SUBTRACT);
        alter("nonsense", null, OpType.DELETE);
        oneInvalidTopicFailsAlone();
        brokerConfigs();
    }

    private void probe(String key) {
        transcript.add(key + " accepts "
                + PROBES.stream()
                        .filter(value -> isValid(key, value))
                        .map(value -> "'" + value + "'")
                        .toList());
    }

    private boolean isValid(String key, String value) {
        var topic = new NewTopic("configs-validated", 1, (short) 1).configs(Map.of(key, value));
        return admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true))
                .all()
                .toCompletionStage()
                .handle((none, failure) -> failure == null)
                .toCompletableFuture()
                .join();
    }

    /** Changes a config and records the result, once a later change to segment.ms shows that it was applied. */
    private void alter(String key, @Nullable String value, OpType operation) {
        record(operation + " " + key + "='" + value + "'", change(key, value, operation));
        String marker = Integer.toString(1_000_000 + changes++);
        change("segment.ms", marker, OpType.SET)
                .toCompletionStage()
                .toCompletableFuture()
                .join();
        Await.until("the change is visible", TIMEOUT, () -> marker.equals(describedValue("segment.ms")));
        transcript.add("  described as '" + describedValue(key) + "'");
    }

    private KafkaFuture<Void> change(String key, @Nullable String value, OpType operation) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), operation);
        return admin.incrementalAlterConfigs(Map.of(TOPIC, List.of(change))).all();
    }

    private @Nullable String describedValue(String key) {
        return admin.describeConfigs(List.of(TOPIC))
                .all()
                .thenApply(all -> all.get(TOPIC).get(key))
                .toCompletionStage()
                .handle((entry, failure) -> entry == null ? null : entry.value())
                .toCompletableFuture()
                .join();
    }

    private void oneInvalidTopicFailsAlone() {
        var conflicting = Map.of("min.compaction.lag.ms", "2", "max.compaction.lag.ms", "1");
        var created = admin.createTopics(List.of(
                new NewTopic("configs-conflicting", 1, (short) 1).configs(conflicting),
                new NewTopic("configs-valid", 1, (short) 1)));
        record("conflicting configs", created.numPartitions("configs-conflicting"));
        record(
                "default retention of the other topic",
                created.config("configs-valid")
                        .thenApply(config -> config.get("retention.ms").value()));
    }

    private void brokerConfigs() throws Exception {
        String id = admin.describeCluster().nodes().get().iterator().next().idString();
        Config broker = describe(new ConfigResource(ConfigResource.Type.BROKER, id));
        for (String key : List.of(
                "default.replication.factor",
                "log.retention.ms",
                "log.retention.hours",
                "log.cleanup.policy",
                "log.cleaner.min.cleanable.ratio",
                "delete.topic.enable",
                "broker.rack",
                "ssl.keystore.password")) {
            ConfigEntry entry = broker.get(key);
            transcript.add(key + "=" + entry.value() + " " + entry.type() + (entry.isSensitive() ? " sensitive" : ""));
        }
        transcript.add("offsets.topic.replication.factor="
                + broker.get("offsets.topic.replication.factor").value());
    }

    private Config describe(ConfigResource resource) throws Exception {
        return admin.describeConfigs(List.of(resource)).all().get().get(resource);
    }
}
