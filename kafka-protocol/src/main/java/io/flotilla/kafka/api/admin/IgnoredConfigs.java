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
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Drops changes to Kafka configs that have no effect and that the controller cannot store, mostly at a lower feature
 * level, so that the request still succeeds. In the maps, a null value deletes its key.
 */
final class IgnoredConfigs {
    private static final BrokerConfigKey LEADER_THROTTLE = BrokerConfigKey.LEADER_REPLICATION_THROTTLED_RATE;

    private IgnoredConfigs() {}

    /** The changes to send to the controller. */
    static Map<String, @Nullable String> filterTopic(
            String topic, Map<String, ? extends @Nullable String> changes, int featureLevel, Consumer<String> log) {
        Map<String, @Nullable String> kept = new TreeMap<>();
        List<String> ignored = new ArrayList<>();
        changes.forEach((name, value) -> {
            Optional<TopicConfigKey> key = TopicConfigKey.named(name);
            if (value != null
                    && !key.map(known -> isIgnored(known, value, featureLevel)).orElse(false)) {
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
            String broker, Map<String, @Nullable String> changes, int featureLevel, Consumer<String> log) {
        Map<String, @Nullable String> kept = new TreeMap<>(changes);
        if (featureLevel < LEADER_THROTTLE.featureLevel() && kept.remove(LEADER_THROTTLE.key()) != null) {
            warn(List.of(LEADER_THROTTLE.key()), broker, log);
        }
        kept.entrySet()
                .removeIf(change -> change.getValue() == null
                        && BrokerConfigKey.named(change.getKey())
                                .filter(key -> key.featureLevel() <= featureLevel)
                                .isEmpty());
        return kept;
    }

    /** The changes to send to the controller. As in Kafka, deleting an unknown key succeeds. */
    static Map<String, @Nullable String> filterGroup(Map<String, @Nullable String> changes, int featureLevel) {
        Map<String, @Nullable String> kept = new TreeMap<>(changes);
        kept.entrySet()
                .removeIf(change -> change.getValue() == null
                        && GroupConfigKey.named(change.getKey())
                                .filter(key -> !key.isHidden() || key.featureLevel() <= featureLevel)
                                .isEmpty());
        return kept;
    }

    private static boolean isIgnored(TopicConfigKey key, String value, int featureLevel) {
        if (key.isHidden()) {
            return featureLevel < key.featureLevel();
        }
        if (key.hasEffect() && !key.isCompression() && !key.isTiering()) {
            return false;
        }
        ConfigType type = key.validValues().type();
        if (type == ConfigType.LIST && value.length() > ConfigLengths.LIST_CHARS_MAX) {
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
