package io.flotilla.broker.request.api.admin;

import com.google.common.base.Ascii;
import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.CompactionSettings;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.GroupTimeouts;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreateTopicsRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Rejects a min.compaction.lag.ms above max.compaction.lag.ms. Checked on the broker, because a new controller check
 * would change how old commands replay. If concurrent requests still cause a conflict, the minimum wins.
 *
 * <p>Also rejects a group's session timeout that does not exceed its heartbeat interval, defaults that contradict
 * {@link GroupTimeouts}, and a limit of 0 connections per address without overrides.
 */
final class ConfigConflicts {
    private static final Set<String> KEYS =
            Set.of(TopicConfigKey.MIN_COMPACTION_LAG_MS.key(), TopicConfigKey.MAX_COMPACTION_LAG_MS.key());

    private ConfigConflicts() {}

    /** The error for the first new topic with conflicting configs. */
    static Optional<FlotillaError> in(CreateTopicsRequest request) {
        return request.getTopicsList().stream()
                .flatMap(topic -> refusal(topic.getName(), topic.getConfigsMap()).stream())
                .findFirst();
    }

    /** Whether the request can cause a conflict, so that {@link #in(AlterConfigsRequest, MetadataImage)} is needed. */
    static boolean isPossible(AlterConfigsRequest request) {
        return request.getAlterationsList().stream().anyMatch(ConfigConflicts::isPossible);
    }

    private static boolean isPossible(ConfigAlteration alteration) {
        return switch (alteration.getResource().getType()) {
            case CONFIG_RESOURCE_TYPE_TOPIC ->
                alteration.getChangesList().stream().anyMatch(change -> KEYS.contains(change.getKey()));
            case CONFIG_RESOURCE_TYPE_BROKER ->
                alteration.getChangesList().stream()
                        .anyMatch(change -> change.getKey()
                                .matches("max\\.connections\\.per\\.ip.*|group\\..*|.*\\.compaction\\.lag\\.ms"));
            case CONFIG_RESOURCE_TYPE_GROUP -> true;
            default -> false;
        };
    }

    /** The error for the first resource whose configs would conflict after the alteration. */
    static Optional<FlotillaError> in(AlterConfigsRequest request, MetadataImage image) {
        return request.getAlterationsList().stream()
                .filter(ConfigConflicts::isPossible)
                .flatMap(alteration -> refusal(alteration, image).stream())
                .findFirst();
    }

    private static Optional<FlotillaError> refusal(ConfigAlteration alteration, MetadataImage image) {
        String name = alteration.getResource().getName();
        if (alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER) {
            return brokerConflict(alteration, image.brokerConfigs())
                    .or(() -> groupConflict(alteration, image))
                    .map(conflict -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, conflict));
        }
        if (alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP) {
            return GroupConfigKey.conflict(image.brokerConfigs()
                            .groupDefaults()
                            .plusAll(altered(image.groupOverrides(name), alteration)))
                    .map(conflict -> FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "group '" + Ascii.truncate(name, ConfigLengths.CHARS_MAX, "...") + "': " + conflict));
        }
        return refusal(
                name,
                altered(
                        image.topics()
                                .named(name)
                                .<Map<String, String>>map(TopicImage::configs)
                                .orElse(Map.of()),
                        alteration));
    }

    private static Optional<String> brokerConflict(ConfigAlteration alteration, BrokerConfigsImage image) {
        Integer broker = Ints.tryParse(alteration.getResource().getName());
        Map<String, String> configs = new HashMap<>(image.of(BrokerConfigsImage.STATIC_CONTROLLER));
        configs.putAll(image.of(BrokerConfigsImage.STATIC_LOCAL));
        if (broker != null) {
            configs.putAll(image.of(BrokerConfigsImage.ALL));
        }
        configs.putAll(altered(image.of(broker == null ? BrokerConfigsImage.ALL : broker), alteration));
        if ("0".equals(configs.get(BrokerConfigKey.MAX_CONNECTIONS_PER_IP.key()))
                && configs.getOrDefault(BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES.key(), "")
                        .isEmpty()) {
            return Optional.of(BrokerConfigKey.NO_ADDRESS_ALLOWED);
        }
        return CompactionSettings.conflict(Maps.toMap(KEYS, key -> configs.getOrDefault("log.cleaner." + key, "")));
    }

    /** A contradiction that the cluster already has must not block the change of another key. */
    private static Optional<String> groupConflict(ConfigAlteration alteration, MetadataImage image) {
        if (!ClusterSettings.isInForce(image)
                || !alteration.getResource().getName().isEmpty()) {
            return Optional.empty(); // the controller rejects these keys
        }
        Map<String, String> dynamic = altered(image.brokerConfigs().of(BrokerConfigsImage.ALL), alteration);
        List<String> existing = GroupTimeouts.conflicts(key -> ClusterSettings.value(image, key));
        return GroupTimeouts.conflicts(key -> dynamic.getOrDefault(
                        key.key(), ClusterSettings.stored(image, key).orElse(key.defaultValue())))
                .stream()
                .filter(conflict -> !existing.contains(conflict))
                .findFirst();
    }

    static Map<String, String> altered(Map<String, String> before, ConfigAlteration alteration) {
        Map<String, String> configs = new HashMap<>(before);
        for (ConfigChange change : alteration.getChangesList()) {
            if (change.hasValue()) {
                configs.put(change.getKey(), change.getValue());
            } else {
                configs.remove(change.getKey());
            }
        }
        return configs;
    }

    private static Optional<FlotillaError> refusal(String topic, Map<String, String> configs) {
        return CompactionSettings.conflict(configs)
                .map(conflict ->
                        FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, "topic '" + topic + "': " + conflict));
    }
}
