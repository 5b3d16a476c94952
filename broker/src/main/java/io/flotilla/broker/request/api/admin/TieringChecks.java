package io.flotilla.broker.request.api.admin;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TieringRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Checks a tiered topic against this broker's own defaults, which the controller does not know. Thread-safe. */
record TieringChecks(AdminOperations operations, Supplier<MetadataImage> image) {
    private static final String RETENTION_KEYS = "log\\.(local\\.)?retention\\.(ms|bytes)";

    Optional<FlotillaError> check(ConfigAlteration alteration) {
        if (alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER) {
            return checkDefaults(alteration);
        }
        return image.get()
                .topics()
                .named(alteration.getResource().getName())
                .filter(topic -> alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC)
                .flatMap(topic -> check(ConfigConflicts.altered(topic.configs(), alteration)));
    }

    Optional<FlotillaError> check(Map<String, String> requested) {
        if (!Boolean.parseBoolean(
                TopicConfigKey.REMOTE_STORAGE_ENABLE.valueIn(requested).strip())) {
            return Optional.empty();
        }
        Map<String, String> effective = new TreeMap<>();
        for (var entry : operations.describeNewTopic(requested, image.get())) {
            TopicConfigKey.named(entry.getKey())
                    .map(TopicConfigKey::validValues)
                    .flatMap(valid -> Optional.of(valid.type().normalize(entry.getValue()))
                            .filter(valid::contains))
                    .ifPresent(value -> effective.put(entry.getKey(), value)); // the controller rejects the others
        }
        String policy = TopicConfigKey.CLEANUP_POLICY.key();
        Optional<String> conflict = "".equals(effective.get(policy)) && !requested.containsKey(policy)
                ? Optional.of("log.cleanup.policy is empty, so set cleanup.policy together with remote.storage.enable")
                : TieringRules.conflict(effective);
        return conflict.map(message -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, message));
    }

    /** As in Kafka, a dynamic change must not leave the default local retention above the total one. */
    private Optional<FlotillaError> checkDefaults(ConfigAlteration alteration) {
        if (alteration.getChangesList().stream()
                .noneMatch(change -> change.getKey().matches(RETENTION_KEYS))) {
            return Optional.empty();
        }
        BrokerConfigsImage stored = image.get().brokerConfigs();
        Integer broker = Ints.tryParse(alteration.getResource().getName());
        Map<String, String> dynamic = new TreeMap<>(broker == null ? Map.of() : stored.of(BrokerConfigsImage.ALL));
        dynamic.putAll(
                ConfigConflicts.altered(stored.of(broker == null ? BrokerConfigsImage.ALL : broker), alteration));
        Map<String, String> defaults = new TreeMap<>();
        for (var ofFile : operations.staticTopicDefaults(image.get())) {
            String key = "log." + ofFile.key();
            String value = dynamic.getOrDefault(key, ofFile.value()).strip();
            if (key.matches(RETENTION_KEYS) && Longs.tryParse(value) != null) {
                defaults.put(ofFile.key(), value);
            }
        }
        return TieringRules.conflict(defaults)
                .map(message -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, "as a default, " + message));
    }
}
