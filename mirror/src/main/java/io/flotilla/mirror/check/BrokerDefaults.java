package io.flotilla.mirror.check;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.flotilla.mirror.compare.Findings;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;

/** Compares the broker configs that clients rely on by their effective values, because the defaults differ too. */
final class BrokerDefaults {
    private static final String RETENTION_MS = "log.retention.ms";

    private static final Set<String> EQUAL = Set.of(
            "auto.create.topics.enable",
            "compression.type",
            "delete.topic.enable",
            "group.share.delivery.count.limit",
            "group.share.record.lock.duration.ms",
            "log.cleaner.delete.retention.ms",
            "log.cleaner.max.compaction.lag.ms",
            "log.cleaner.min.compaction.lag.ms",
            "log.cleanup.policy",
            "log.message.timestamp.after.max.ms",
            "log.message.timestamp.before.max.ms",
            "log.message.timestamp.type",
            "log.retention.bytes",
            RETENTION_MS,
            "log.segment.bytes",
            "min.insync.replicas",
            "num.partitions",
            "unclean.leader.election.enable");

    /** A higher value here harms no client. */
    private static final Set<String> AT_LEAST = Set.of(
            "default.replication.factor",
            "group.consumer.max.size",
            "group.max.session.timeout.ms",
            "group.max.size",
            "message.max.bytes",
            "offset.metadata.max.bytes",
            "offsets.retention.minutes",
            "producer.id.expiration.ms",
            "transaction.max.timeout.ms",
            "transactional.id.expiration.ms");

    private static final Set<String> AT_MOST = Set.of("group.min.session.timeout.ms");

    private BrokerDefaults() {}

    /** Also compares every config that was set at run time, which a copy of the source's file would lack. */
    static void compare(Config source, Map<String, String> local, Findings findings) {
        Map<String, String> there = new TreeMap<>();
        Set<String> dynamic = new TreeSet<>();
        for (ConfigEntry entry : source.entries()) {
            if (entry.value() != null && !entry.isSensitive()) {
                there.put(entry.name(), entry.value());
            }
            if (entry.source() == ConfigSource.DYNAMIC_BROKER_CONFIG
                    || entry.source() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG) {
                dynamic.add(entry.name());
            }
        }
        Map<String, String> here = withRetentionMs(local);
        withRetentionMs(there).forEach((key, value) -> {
            String resource = "broker config " + key + "=" + value;
            String own = here.get(key);
            if (key.equals("log.message.downconversion.enable") && value.equals("true")) {
                findings.note(
                        resource, "consumers from before Kafka 0.11 cannot read here", "upgrade any that you have");
            } else if (own == null) {
                if (dynamic.contains(key)) {
                    findings.note(resource, "it is not set here", "check that nothing relies on it");
                }
            } else if (!elements(own).equals(elements(value)) && (dynamic.contains(key) || matters(key, value, own))) {
                findings.note(
                        resource,
                        "it is " + (own.isEmpty() ? "not set" : own) + " here",
                        "if clients or new topics rely on it, set it on the brokers here");
            }
        });
    }

    private static boolean matters(String key, String there, String here) {
        int order = Long.compare(
                Objects.requireNonNullElse(Longs.tryParse(here), 0L),
                Objects.requireNonNullElse(Longs.tryParse(there), 0L));
        return EQUAL.contains(key) || (order < 0 && AT_LEAST.contains(key)) || (order > 0 && AT_MOST.contains(key));
    }

    private static Set<String> elements(String list) {
        return Stream.of(list.split(",", -1)).map(String::strip).collect(Collectors.toSet());
    }

    private static Map<String, String> withRetentionMs(Map<String, String> configs) {
        Map<String, String> resolved = new TreeMap<>(configs);
        millis(configs, RETENTION_MS, 1)
                .or(() -> millis(configs, "log.retention.minutes", 60_000))
                .or(() -> millis(configs, "log.retention.hours", 3_600_000))
                .ifPresent(ms -> resolved.put(RETENTION_MS, Long.toString(Math.max(-1, ms))));
        return resolved;
    }

    private static Optional<Long> millis(Map<String, String> configs, String key, long unitMs) {
        return Optional.ofNullable(configs.get(key))
                .map(Longs::tryParse)
                .map(count -> LongMath.saturatedMultiply(count, unitMs));
    }
}
