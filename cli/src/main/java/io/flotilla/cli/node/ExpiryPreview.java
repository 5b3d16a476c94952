package io.flotilla.cli.node;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the records that retention deletes once a restored cluster's expiry hold ends. One thread. */
final class ExpiryPreview {
    private static final String RETENTION_MS = TopicConfigKey.RETENTION_MS.key();

    /** One for each topic that loses records, or whose limits differ from the original's. */
    final List<String> lines = new ArrayList<>();

    /** The topics that lose records under a default which the original may not have had. */
    final List<String> doubtful = new ArrayList<>();

    private final Admin admin;
    private final Map<String, String> savedDefaults;
    private final long nowMs;

    ExpiryPreview(Admin admin, Map<String, String> savedDefaults, long nowMs) {
        this.admin = admin;
        this.savedDefaults = savedDefaults;
        this.nowMs = nowMs;
        new TreeMap<>(admin.describeTopics())
                .values().stream()
                        .filter(topic -> InternalTopic.named(topic.name()).isEmpty())
                        .forEach(this::add);
    }

    private void add(TopicDescription topic) {
        Map<String, ConfigEntry> configs = new TreeMap<>();
        admin.describeConfigs(ConfigResource.topic(topic.name())).forEach(entry -> configs.put(entry.key(), entry));
        Function<TopicConfigKey, ConfigEntry> config = key -> Objects.requireNonNull(configs.get(key.key()));
        List<String> stricter = ExpiryHold.KEYS.stream()
                .map(config)
                .filter(this::deletesMore)
                .map(entry -> entry.key() + "=" + savedDefaults.get(entry.key()) + ", not " + entry.value())
                .toList();
        if (!stricter.isEmpty()) {
            lines.add(topic.name() + ": the original cluster had " + String.join("; ", stricter));
            doubtful.add(topic.name());
        }
        if (!config.apply(TopicConfigKey.CLEANUP_POLICY).value().contains("delete")) {
            return;
        }
        ConfigEntry age = config.apply(TopicConfigKey.RETENTION_MS);
        long expired = expiredRecords(topic, Long.parseLong(age.value()));
        long bytesMax =
                Long.parseLong(config.apply(TopicConfigKey.RETENTION_BYTES).value());
        if (expired > 0) {
            String what = Queues.retainingGroups(topic.configs()).isEmpty() ? " records" : " finished jobs";
            lines.add(
                    topic.name() + ": up to " + expired + what + " are older than " + RETENTION_MS + "=" + age.value());
        }
        if (bytesMax >= 0) {
            lines.add(topic.name() + ": each partition keeps only its last retention.bytes=" + bytesMax);
        }
        if (expired > 0 && savedDefaults.isEmpty() && age.source() == ConfigEntry.Source.DEFAULT_CONFIG) {
            lines.add(topic.name()
                    + ": that is the built-in default, and the checkpoint does not say what the original had");
            doubtful.add(topic.name());
        }
    }

    /** Whether the value is a static default that keeps fewer records than the original's. */
    private boolean deletesMore(ConfigEntry entry) {
        String saved = savedDefaults.get(entry.key());
        if (saved == null
                || (entry.source() != ConfigEntry.Source.DEFAULT_CONFIG
                        && entry.source() != ConfigEntry.Source.STATIC_BROKER_CONFIG)) {
            return false;
        }
        return entry.key().equals(TopicConfigKey.CLEANUP_POLICY.key())
                ? Stream.of("delete", "compact")
                        .anyMatch(policy -> entry.value().contains(policy) && !saved.contains(policy))
                : Long.compareUnsigned(Long.parseLong(entry.value()), Long.parseLong(saved)) < 0; // -1 is no limit
    }

    private long expiredRecords(TopicDescription topic, long retentionMs) {
        if (retentionMs < 0 || retentionMs > nowMs) {
            return 0;
        }
        Map<TopicPartition, Long> kept = offsets(topic, OffsetSpec.forTimestamp(nowMs - retentionMs));
        Map<TopicPartition, Long> ends = offsets(topic, OffsetSpec.latest());
        long records = 0;
        for (var start : offsets(topic, OffsetSpec.earliest()).entrySet()) {
            long first = kept.getOrDefault(start.getKey(), -1L);
            records += Math.max(0, (first < 0 ? ends.getOrDefault(start.getKey(), 0L) : first) - start.getValue());
        }
        return records;
    }

    private Map<TopicPartition, Long> offsets(TopicDescription topic, OffsetSpec spec) {
        return admin.listOffsets(IntStream.range(0, topic.partitions().size())
                .boxed()
                .collect(Collectors.toMap(number -> new TopicPartition(topic.name(), number), number -> spec)));
    }
}
