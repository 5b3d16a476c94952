package io.flotilla.conformance;

import io.flotilla.testkit.internal.Await;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** Dynamic broker configs with their precedence and synonyms, and log levels. */
final class BrokerConfigsScript extends KafkaScript {
    private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "broker-configs");
    private static final ConfigResource ALL = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
    private static final ConfigResource LOGGERS = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");

    private static final String VALUES = """
            log.segment.bytes=1048576
            log.segment.bytes=1000
            log.roll.ms=60000
            log.retention.ms=-1
            log.retention.ms=x
            log.retention.hours=1
            log.retention.bytes=1000000
            log.segment.delete.delay.ms=0
            log.cleanup.policy=compact, delete
            log.cleanup.policy=x
            log.cleaner.min.cleanable.ratio=0.1
            log.cleaner.min.cleanable.ratio=2
            log.cleaner.min.compaction.lag.ms=5
            log.cleaner.max.compaction.lag.ms=5
            log.cleaner.delete.retention.ms=5
            log.message.timestamp.type=LogAppendTime
            log.message.timestamp.before.max.ms=5
            log.message.timestamp.after.max.ms=-1
            log.cleaner.threads=2
            log.cleaner.threads=0
            log.cleaner.io.max.bytes.per.second=1e6
            log.cleaner.dedupe.buffer.size=10000000
            log.cleaner.backoff.ms=100
            producer.id.expiration.ms=60000
            message.max.bytes=104857600
            compression.type=lz4
            max.connections=100
            max.connections=-1
            max.connections.per.ip=100
            max.connections.per.ip=0
            max.connections.per.ip.overrides=127.0.0.1:100, localhost:50
            max.connections.per.ip.overrides=127.0.0.1
            max.connections.per.ip.overrides=127.0.0.1:x
            log.dirs=/x
            """;

    BrokerConfigsScript() {
        super("broker-configs");
    }

    @Override
    void run() throws Exception {
        admin.createTopics(List.of(new NewTopic(TOPIC.name(), 1, (short) 1)))
                .all()
                .get();
        VALUES.lines()
                .map(line -> line.split("=", 2))
                .forEach(config -> transcript.add(String.join("=", config) + " is valid for all: "
                        + isValid(ALL, config) + ", for one: " + isValid(BROKER, config)));
        precedence("log.retention.ms", "retention.ms");
        precedence("log.cleaner.delete.retention.ms", "delete.retention.ms");
        precedence("message.max.bytes", "max.message.bytes");
        set(ALL, "log.cleaner.backoff.ms", "300");
        show(ALL, "log.cleaner.backoff.ms");
        set(ALL, "log.cleaner.backoff.ms", null);
        show(BROKER, "log.cleaner.backoff.ms");
        show(BROKER, "log.retention.hours");
        loggers();
    }

    private void precedence(String brokerKey, String topicKey) {
        int value = 2_000_000;
        for (boolean deletes : List.of(false, true)) {
            for (ConfigResource level : deletes ? List.of(TOPIC, BROKER, ALL) : List.of(ALL, BROKER, TOPIC)) {
                set(level, level.equals(TOPIC) ? topicKey : brokerKey, deletes ? null : Integer.toString(value++));
                show(TOPIC, topicKey);
                show(BROKER, brokerKey);
            }
        }
    }

    private void loggers() {
        String before = describe(LOGGERS, "root").value();
        record("root=WARN", alter(LOGGERS, "root", "WARN", OpType.SET, false));
        record("validate root=ERROR", alter(LOGGERS, "root", "ERROR", OpType.SET, true));
        show(LOGGERS, "root");
        for (String level : List.of("FATAL", "TRACE", "OFF", "debug", "LOUD")) {
            record("validate root=" + level, alter(LOGGERS, "root", level, OpType.SET, true));
        }
        record("unknown logger", alter(LOGGERS, "nonsense", "INFO", OpType.SET, false));
        record("delete root", alter(LOGGERS, "root", null, OpType.DELETE, false));
        record("append", alter(LOGGERS, "root", "INFO", OpType.APPEND, false));
        record("restore root", alter(LOGGERS, "root", before, OpType.SET, false));
    }

    private boolean isValid(ConfigResource resource, String[] config) {
        return alter(resource, config[0], config[1], OpType.SET, true)
                .toCompletionStage()
                .handle((none, failure) -> failure == null)
                .toCompletableFuture()
                .join();
    }

    /** Returns once the broker has applied the change. */
    private void set(ConfigResource resource, String key, @Nullable String value) {
        record(
                "set " + key + "=" + value + " on '" + resource.name() + "'",
                alter(resource, key, value, value == null ? OpType.DELETE : OpType.SET, false));
        String marker = Integer.toString(1_000_000 + transcript.size());
        var unused = alter(TOPIC, "segment.ms", marker, OpType.SET, false);
        Await.until(
                "the change is visible",
                TIMEOUT,
                () -> marker.equals(describe(TOPIC, "segment.ms").value()));
    }

    private KafkaFuture<Void> alter(
            ConfigResource resource, String key, @Nullable String value, OpType operation, boolean validateOnly) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), operation);
        return admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(change)), new AlterConfigsOptions().validateOnly(validateOnly))
                .all();
    }

    private void show(ConfigResource resource, String key) {
        ConfigEntry entry = describe(resource, key);
        transcript.add(
                "  " + key + "=" + entry.value() + " " + entry.source() + (entry.isReadOnly() ? " read-only " : " ")
                        + entry.synonyms().stream()
                                .map(synonym -> synonym.source() + ":" + synonym.name() + "=" + synonym.value())
                                .toList());
    }

    private ConfigEntry describe(ConfigResource resource, String key) {
        return admin.describeConfigs(List.of(resource), new DescribeConfigsOptions().includeSynonyms(true))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(resource)
                .get(key);
    }
}
