package io.flotilla.server.retention;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigEntry.Source;
import io.flotilla.client.ConfigResource;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The values, at every source, of the configs of a topic or a broker that delete records from logs or the trash. */
public record ConfigLayers(List<ConfigEntry> entries) {
    /** A name under which a topic config can be set. Within a source, the first of {@link #NAMES} wins. */
    private record Name(String name, TopicConfigKey key, TimeUnit unit) {
        Name(String name, TopicConfigKey key) {
            this(name, key, TimeUnit.MILLISECONDS);
        }

        ConfigEntry forTopic(ConfigEntry entry) {
            String value = unit == TimeUnit.MILLISECONDS
                    ? entry.value()
                    : Long.toString(Math.max(-1, unit.toMillis(Long.parseLong(entry.value()))));
            return new ConfigEntry(key.key(), value, entry.source(), false);
        }
    }

    private static final List<Name> NAMES = List.of(
            new Name("retention.ms", TopicConfigKey.RETENTION_MS),
            new Name("log.retention.ms", TopicConfigKey.RETENTION_MS),
            new Name("log.retention.minutes", TopicConfigKey.RETENTION_MS, TimeUnit.MINUTES),
            new Name("log.retention.hours", TopicConfigKey.RETENTION_MS, TimeUnit.HOURS),
            new Name("retention.bytes", TopicConfigKey.RETENTION_BYTES),
            new Name("log.retention.bytes", TopicConfigKey.RETENTION_BYTES),
            new Name("cleanup.policy", TopicConfigKey.CLEANUP_POLICY),
            new Name("log.cleanup.policy", TopicConfigKey.CLEANUP_POLICY),
            new Name("retention.share.groups", TopicConfigKey.RETENTION_SHARE_GROUPS),
            new Name("trash.retention.ms", TopicConfigKey.TRASH_RETENTION_MS),
            new Name("log.trash.retention.ms", TopicConfigKey.TRASH_RETENTION_MS));

    /** Whether a topic or broker config of this name is among the layers. */
    public static boolean has(String name) {
        return NAMES.stream().anyMatch(known -> known.name.equals(name));
    }

    /** Whether a topic or broker config of this name is the trash's retention. */
    public static boolean isOfTrash(String name) {
        return NAMES.stream()
                .anyMatch(known -> known.name.equals(name) && known.key == TopicConfigKey.TRASH_RETENTION_MS);
    }

    /** The layers of a topic that no longer exists, from its last configs. */
    public static ConfigLayers ofDeleted(Map<String, String> configs) {
        return new ConfigLayers(configs.entrySet().stream()
                .map(set -> new ConfigEntry(set.getKey(), set.getValue(), Source.DYNAMIC_TOPIC_CONFIG, false))
                .toList());
    }

    public static ConfigLayers of(Admin admin, ConfigResource resource) {
        return new ConfigLayers(admin.describeConfigSynonyms(resource).stream()
                .filter(entry -> has(entry.key()) && !entry.value().isEmpty())
                .toList());
    }

    /** By id. Leaves out the brokers that are down, and all of them without DescribeConfigs on the cluster. */
    public static SortedMap<Integer, ConfigLayers> ofBrokers(Admin admin) {
        SortedMap<Integer, ConfigLayers> layers = new TreeMap<>();
        try {
            admin.describeCluster().brokers().stream()
                    .filter(broker -> !broker.fenced())
                    .forEach(broker -> layers.put(broker.id(), of(admin, ConfigResource.broker(broker.id()))));
        } catch (FlotillaException unavailable) {
            return layers; // for the others, callers assume the defaults that a topic's description has
        }
        return layers;
    }

    /**
     * By id, the values that take effect on each broker, as one layer. For a change of a topic that a broker counts,
     * since it cannot ask the others for their configs.
     */
    public static SortedMap<Integer, ConfigLayers> ofBrokers(MetadataImage image) {
        SortedMap<Integer, ConfigLayers> layers = new TreeMap<>();
        for (BrokerRegistration broker : image.brokers().all()) {
            List<ConfigEntry> entries = Stream.of(BrokerConfigKey.values())
                    .filter(key -> has(key.key()))
                    .map(key -> new ConfigEntry(
                            key.key(),
                            image.brokerConfigs().value(broker.brokerId(), key),
                            Source.DYNAMIC_BROKER_CONFIG,
                            false))
                    .toList();
            layers.put(broker.brokerId(), new ConfigLayers(entries));
        }
        return layers;
    }

    /** These layers of a topic as the broker sees them, if it is among the known ones. */
    public ConfigLayers onBroker(int id, Map<Integer, ConfigLayers> brokers) {
        ConfigLayers broker = brokers.get(id);
        return broker == null
                ? this
                : new ConfigLayers(Stream.concat(
                                entries.stream().filter(entry -> entry.source() == Source.DYNAMIC_TOPIC_CONFIG),
                                broker.entries.stream())
                        .toList());
    }

    public ConfigLayers with(Source source, List<ConfigChange> changes) {
        List<ConfigEntry> changed = new ArrayList<>(entries);
        for (ConfigChange change : changes) {
            changed.removeIf(entry -> entry.source() == source && entry.key().equals(change.key()));
            change.value().ifPresent(value -> changed.add(new ConfigEntry(change.key(), value.strip(), source, false)));
        }
        return new ConfigLayers(changed);
    }

    /** The value that takes effect, under the topic config's name and in its unit. */
    public Optional<ConfigEntry> effective(TopicConfigKey key) {
        return NAMES.stream()
                .filter(name -> name.key == key)
                .flatMap(name -> entries.stream()
                        .filter(entry -> entry.key().equals(name.name))
                        .map(name::forTopic))
                .min(Comparator.comparing(ConfigEntry::source));
    }

    /** The values that take effect, by topic config name. */
    public Map<String, String> values() {
        Map<String, String> values = new TreeMap<>();
        NAMES.forEach(name -> effective(name.key).ifPresent(entry -> values.put(entry.key(), entry.value())));
        return values;
    }

    /** Long.MAX_VALUE if no layer has it. */
    public long trashRetentionMs() {
        return effective(TopicConfigKey.TRASH_RETENTION_MS)
                .map(entry -> Long.parseLong(entry.value()))
                .orElse(Long.MAX_VALUE);
    }

    public RetentionRules rules() {
        return RetentionRules.of(values());
    }
}
