package io.flotilla.cli.node;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.TopicDescription;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.server.retention.ConfigLayers;
import io.flotilla.server.retention.ExpiryPreview;
import io.flotilla.server.retention.RetentionRules;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the records that retention deletes once a restored cluster's expiry hold ends. One thread. */
final class AdoptionPreview {
    /** Compaction only continues, unless the policy differs from the original's, which has its own line. */
    private static final RetentionRules DURING_HOLD = new RetentionRules(true, -1, -1, List.of());

    /** For the topics that lose records, or whose limits differ from the original's. */
    final List<String> lines = new ArrayList<>();

    /** The topics that lose records under a default which the original may not have had. */
    final Set<String> doubtful = new LinkedHashSet<>();

    private final Admin admin;
    private final Map<String, String> savedDefaults;
    private final Map<Integer, ConfigLayers> brokers;
    private final ExpiryPreview expiry;

    AdoptionPreview(Admin admin, Map<String, String> savedDefaults, long nowMs) {
        this.admin = admin;
        this.savedDefaults = savedDefaults;
        this.brokers = ConfigLayers.ofBrokers(admin);
        this.expiry = new ExpiryPreview(admin, nowMs, /* withNextHour= */ false, lines::add);
        ExpiryPreview.topics(admin).forEach(this::add);
    }

    private void add(TopicDescription topic) {
        ConfigLayers layers = ConfigLayers.of(admin, ConfigResource.topic(topic.name()));
        Map<Integer, ConfigLayers> replicas = new TreeMap<>();
        topic.partitions().stream()
                .flatMap(partition -> partition.replicas().stream())
                .forEach(broker -> replicas.computeIfAbsent(broker, id -> layers.onBroker(id, brokers)));
        List<String> stricter = replicas.values().stream()
                .flatMap(replica -> ExpiryHold.KEYS.stream().flatMap(key -> replica.effective(key).stream()))
                .filter(this::deletesMore)
                .map(entry -> entry.key() + "=" + savedDefaults.get(entry.key()) + ", not " + entry.value())
                .distinct()
                .toList();
        if (!stricter.isEmpty()) {
            lines.add(topic.name() + ": the original cluster had " + String.join("; ", stricter));
            doubtful.add(topic.name());
        }
        int linesBefore = lines.size();
        expiry.describe(topic, id -> replicas.getOrDefault(id, layers).rules().beyond(DURING_HOLD), lines::add);
        if (lines.size() > linesBefore
                && savedDefaults.isEmpty()
                && replicas.values().stream()
                        .flatMap(replica -> replica.effective(TopicConfigKey.RETENTION_MS).stream())
                        .anyMatch(age -> age.source() == ConfigEntry.Source.DEFAULT_CONFIG)) {
            lines.add(topic.name() + ": it has the built-in retention.ms, and the backup does not say what the"
                    + " original had");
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
}
