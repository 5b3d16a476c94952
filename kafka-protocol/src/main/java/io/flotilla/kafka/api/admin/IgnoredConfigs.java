package io.flotilla.kafka.api.admin;

import io.flotilla.broker.request.api.admin.ConfigLengths;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TieringRules;
import io.flotilla.model.image.TopicConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Drops changes to Kafka configs that have no effect in Flotilla and that the controller cannot store, so that the
 * request still succeeds. In the maps, a null value deletes its key.
 */
final class IgnoredConfigs {
    /** Internal to Kafka, or removed in Kafka 4.0 but still brought along by mirrored topics. */
    private static final Set<String> TOPIC =
            Set.of("internal.segment.bytes", "message.downconversion.enable", "message.format.version");

    private static final String LEADER_THROTTLE = "leader.replication.throttled.rate";

    private IgnoredConfigs() {}

    /** The changes to send to the controller. */
    static Map<String, @Nullable String> filterTopic(
            String topic, Map<String, ? extends @Nullable String> changes, int featureLevel, Consumer<String> log) {
        Map<String, @Nullable String> kept = new TreeMap<>();
        List<String> ignored = new ArrayList<>();
        changes.forEach((name, value) -> {
            Optional<TopicConfigKey> key = TopicConfigKey.named(name);
            if (value != null
                    && !key.map(known -> isIgnored(known, value, featureLevel)).orElse(TOPIC.contains(name))) {
                kept.put(name, value);
                return;
            }
            if (value != null) {
                ignored.add(name);
            }
            if (key.isPresent() && key.get().featureLevel() <= featureLevel) {
                kept.put(name, null); // deletes any previously stored value
            }
        });
        warn(ignored, topic, log);
        return kept;
    }

    /** The changes to send to the controller. */
    static Map<String, @Nullable String> filterBroker(
            String broker, Map<String, @Nullable String> changes, Consumer<String> log) {
        Map<String, @Nullable String> kept = new TreeMap<>(changes);
        if (kept.remove(LEADER_THROTTLE) != null) {
            warn(List.of(LEADER_THROTTLE), broker, log);
        }
        kept.entrySet()
                .removeIf(change -> change.getValue() == null
                        && BrokerConfigKey.named(change.getKey()).isEmpty());
        return kept;
    }

    /** The changes to send to the controller. As in Kafka, deleting an unknown key succeeds. */
    static Map<String, @Nullable String> filterGroup(Map<String, @Nullable String> changes) {
        Map<String, @Nullable String> kept = new TreeMap<>(changes);
        kept.entrySet()
                .removeIf(change -> change.getValue() == null
                        && GroupConfigKey.named(change.getKey()).isEmpty());
        return kept;
    }

    private static boolean isIgnored(TopicConfigKey key, String value, int featureLevel) {
        if (key.hasEffect() && !key.isCompression() && !key.isTiering()) {
            return false;
        }
        ConfigType type = key.validValues().type();
        if (type == ConfigType.LIST && value.length() > ConfigLengths.CHARS_MAX) {
            return true; // the throttled replicas of a large reassignment
        }
        String normalized = type.normalize(value);
        return featureLevel < key.featureLevel()
                && key.validValues().contains(normalized)
                && !TieringRules.isEnabled(Map.of(key.key(), normalized))
                && !key.requestsFsync(normalized);
    }

    private static void warn(List<String> keys, String resource, Consumer<String> log) {
        if (!keys.isEmpty()) {
            log.accept("Ignoring the configs " + keys + " of '" + resource + "': they have no effect in Flotilla");
        }
    }
}
