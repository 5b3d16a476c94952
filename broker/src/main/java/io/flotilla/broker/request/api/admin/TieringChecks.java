package io.flotilla.broker.request.api.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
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
    Optional<FlotillaError> check(ConfigAlteration alteration) {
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
}
