package io.flotilla.broker.request.api.admin;

import com.google.common.base.Strings;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResponse;
import io.flotilla.proto.v1.DescribeConfigsResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles DescribeConfigs: effective values and their sources, from one metadata image and the static config. */
final class DescribeConfigsHandler {
    private static final List<String> REPLICATION_FACTORS =
            List.of(BrokerConfigKey.DEFAULT_REPLICATION_FACTOR.key(), "offsets.topic.replication.factor");

    /** By the topic key that falls back to each. */
    private static final Map<String, String> BROKER_KEYS = Stream.of(BrokerConfigKey.values())
            .filter(key -> key.topicKey().isPresent())
            .collect(Collectors.toMap(key -> key.topicKey().orElseThrow().key(), BrokerConfigKey::key));

    private final StaticBrokerConfig own;
    private final LoggerConfigs loggers;
    private final MetadataImage image;

    DescribeConfigsHandler(StaticBrokerConfig file, LoggerConfigs loggers, MetadataImage image) {
        this.loggers = loggers;
        this.own = file.at(image);
        this.image = image;
    }

    DescribeConfigsResponse describe(DescribeConfigsRequest request, CallContext caller) {
        DescribeConfigsResponse.Builder response = DescribeConfigsResponse.newBuilder();
        Map<String, List<ConfigEntry>> synonyms = new TreeMap<>();
        Function<String, List<ConfigEntry>> ofBrokerKey =
                key -> synonyms.computeIfAbsent(key, same -> brokerSynonyms(key, image.brokerConfigs()));
        for (ConfigResource resource : request.getResourcesList()) {
            DescribeConfigsResult.Builder result = describe(resource, caller).setResource(resource);
            if (request.getIncludeSynonyms()
                    && resource.getType() != ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER) {
                result.getEntriesBuilderList().forEach(entry -> addSynonyms(resource, entry, ofBrokerKey));
            }
            response.addResults(result);
        }
        return response.build();
    }

    private DescribeConfigsResult.Builder describe(ConfigResource resource, CallContext caller) {
        return switch (resource.getType()) {
            case CONFIG_RESOURCE_TYPE_TOPIC ->
                image.topics()
                        .named(resource.getName())
                        .map(topic -> topic(topic.configs()))
                        .orElseGet(() -> refused(
                                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                                "there is no topic named '" + resource.getName() + "'"));
            case CONFIG_RESOURCE_TYPE_BROKER ->
                resource.getName().isEmpty() ? everyBroker(image.brokerConfigs()) : broker(resource.getName(), caller);
            case CONFIG_RESOURCE_TYPE_BROKER_LOGGER -> loggers.describe(resource);
            case CONFIG_RESOURCE_TYPE_GROUP ->
                GroupConfigKey.validateGroup(resource.getName())
                        .map(invalid -> refused(ErrorCode.INVALID_REQUEST, invalid))
                        .orElseGet(() -> group(resource.getName()));
            default ->
                refused(
                        ErrorCode.INVALID_REQUEST,
                        "a resource of type " + resource.getType()
                                + " has no configs; only topics, brokers and groups do");
        };
    }

    private static void addSynonyms(
            ConfigResource resource, ConfigEntry.Builder entry, Function<String, List<ConfigEntry>> ofBrokerKey) {
        String brokerKey = switch (resource.getType()) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> BROKER_KEYS.get(entry.getKey());
            case CONFIG_RESOURCE_TYPE_BROKER -> entry.getKey();
            default -> null;
        };
        if ((brokerKey == null && !entry.getValue().isEmpty())
                || entry.getSource() == ConfigSource.CONFIG_SOURCE_DYNAMIC_TOPIC) {
            entry.addSynonyms(entry(entry.getKey(), entry.getValue(), entry.getSource()));
        }
        if (brokerKey != null) {
            ofBrokerKey.apply(brokerKey).stream()
                    .filter(synonym -> !resource.getName().isEmpty() || synonym.getSource() == entry.getSource())
                    .forEach(entry::addSynonyms);
        }
    }

    /** The values of a broker key and of its variants in other units, highest precedence first. */
    private List<ConfigEntry> brokerSynonyms(String key, BrokerConfigsImage configs) {
        List<ConfigEntry> found = new ArrayList<>();
        for (String name : StaticBrokerConfig.UNITS.stream()
                .filter(names -> names.contains(key))
                .findFirst()
                .orElse(List.of(key))) {
            Map<ConfigSource, @Nullable String> values = new EnumMap<>(ConfigSource.class);
            values.put(
                    ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER,
                    configs.of(own.brokerId()).get(name));
            values.put(
                    ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER,
                    configs.of(BrokerConfigsImage.ALL).get(name));
            own.settings().stream()
                    .filter(setting -> setting.key().equals(name))
                    .forEach(setting -> {
                        values.put(ConfigSource.CONFIG_SOURCE_STATIC_BROKER, setting.given() ? setting.value() : null);
                        values.put(ConfigSource.CONFIG_SOURCE_DEFAULT, Strings.emptyToNull(setting.defaultValue()));
                    });
            if (BrokerConfigKey.named(name)
                            .filter(BrokerConfigKey::isClusterWide)
                            .isPresent()
                    && !configs.of(BrokerConfigsImage.STATIC_LOCAL).containsKey(name)) {
                values.put(
                        ConfigSource.CONFIG_SOURCE_STATIC_BROKER,
                        configs.of(BrokerConfigsImage.STATIC_CONTROLLER).get(name));
            }
            values.forEach((source, value) -> {
                if (value != null) {
                    found.add(entry(name, value, source).build());
                }
            });
        }
        found.sort(Comparator.comparing(ConfigEntry::getSource));
        // As in Kafka, a key without a value has no synonyms.
        return found.stream().anyMatch(synonym -> synonym.getKey().equals(key)) ? found : List.of();
    }

    DescribeConfigsResult.Builder topic(Map<String, String> overrides) {
        BrokerConfigsImage configs = image.brokerConfigs();
        DescribeConfigsResult.Builder result = DescribeConfigsResult.newBuilder();
        Map<String, ConfigEntry> entries = new TreeMap<>();
        for (TopicConfigKey key : TopicConfigKey.values()) {
            entries.put(
                    key.key(),
                    entry(key.key(), key.defaultValue(), ConfigSource.CONFIG_SOURCE_DEFAULT)
                            .setReadOnly(key == TopicConfigKey.DURABILITY)
                            .build());
        }
        own.topicDefaults().forEach(setting -> entries.put(setting.key(), ofFile(setting)));
        for (BrokerConfigKey key : BrokerConfigKey.values()) {
            key.topicKey()
                    .map(TopicConfigKey::key)
                    .filter(image.topics().defaults()::containsKey)
                    .ifPresent(name -> entries.put(name, clusterDefault(name, key, configs)));
        }
        configs.topicDefaultsOf(own.brokerId())
                .forEach((key, value) -> entries.put(
                        key,
                        entry(key, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER)
                                .build()));
        overrides.forEach((key, value) -> entries.computeIfPresent(
                key,
                (same, behind) -> behind.toBuilder()
                        .setInheritedValue(behind.getValue())
                        .setValue(value)
                        .setSource(ConfigSource.CONFIG_SOURCE_DYNAMIC_TOPIC)
                        .build()));
        entries.computeIfPresent(TopicConfigKey.DURABILITY.key(), (key, entry) -> inheritedDurability(entry));
        Stream.of(TopicConfigKey.values())
                .filter(key -> key.isHidden() && !overrides.containsKey(key.key()))
                .forEach(key -> entries.remove(key.key()));
        return result.addAllEntries(entries.values());
    }

    /** Every topic stores its durability, which counts as an override only if it differs from the cluster's default. */
    private ConfigEntry inheritedDurability(ConfigEntry stored) {
        List<ConfigEntry> defaults = brokerSynonyms(BrokerConfigKey.LOG_DURABILITY.key(), image.brokerConfigs());
        if (!stored.getValue().equals(own.value(BrokerConfigKey.LOG_DURABILITY, image))) {
            return stored;
        }
        return stored.toBuilder()
                .clearInheritedValue()
                .setSource(
                        defaults.isEmpty()
                                ? ConfigSource.CONFIG_SOURCE_DEFAULT
                                : defaults.get(0).getSource())
                .build();
    }

    private DescribeConfigsResult.Builder group(String group) {
        Map<String, ConfigEntry.Builder> entries = new TreeMap<>();
        for (GroupConfigKey key : GroupConfigKey.values()) {
            if (!key.isHidden()) {
                entries.put(key.key(), entry(key.key(), key.defaultValue(), ConfigSource.CONFIG_SOURCE_DEFAULT));
            }
        }
        image.brokerConfigs()
                .groupDefaults()
                .forEach((key, value) -> entries.put(key, entry(key, value, sourceOfGroupDefault(key))));
        image.groupOverrides(group)
                .forEach((key, value) -> entries.put(key, entry(key, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_GROUP)));
        entries.remove(DeadLetterPrincipal.KEY);
        DescribeConfigsResult.Builder result = DescribeConfigsResult.newBuilder();
        entries.values().forEach(result::addEntries);
        return result;
    }

    private ConfigSource sourceOfGroupDefault(String key) {
        return image.brokerConfigs().of(BrokerConfigsImage.ALL).containsKey("group." + key)
                ? ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER
                : ConfigSource.CONFIG_SOURCE_STATIC_BROKER;
    }

    private ConfigEntry clusterDefault(String name, BrokerConfigKey key, BrokerConfigsImage configs) {
        ConfigSource source = ConfigSource.CONFIG_SOURCE_DEFAULT;
        if (configs.of(BrokerConfigsImage.ALL).containsKey(key.key())) {
            source = ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER;
        } else if (configs.of(BrokerConfigsImage.STATIC_LOCAL).containsKey(key.key())
                || configs.of(BrokerConfigsImage.STATIC_CONTROLLER).containsKey(key.key())) {
            source = ConfigSource.CONFIG_SOURCE_STATIC_BROKER;
        }
        return entry(name, configs.value(own.brokerId(), key), source).build();
    }

    private static ConfigEntry ofFile(StaticBrokerConfig.Setting setting) {
        ConfigSource source =
                setting.given() ? ConfigSource.CONFIG_SOURCE_STATIC_BROKER : ConfigSource.CONFIG_SOURCE_DEFAULT;
        return entry(setting.key(), setting.value(), source).build();
    }

    private static DescribeConfigsResult.Builder everyBroker(BrokerConfigsImage configs) {
        DescribeConfigsResult.Builder result = DescribeConfigsResult.newBuilder();
        configs.of(BrokerConfigsImage.ALL)
                .forEach((key, value) ->
                        result.addEntries(entry(key, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER)));
        return result;
    }

    private DescribeConfigsResult.Builder broker(String name, CallContext caller) {
        if (!name.equals(Integer.toString(own.brokerId()))) {
            return elsewhere(name, caller);
        }
        Map<String, ConfigEntry> entries = new TreeMap<>();
        for (BrokerConfigKey key : BrokerConfigKey.values()) {
            entries.put(
                    key.key(),
                    entry(key.key(), key.defaultValue(), ConfigSource.CONFIG_SOURCE_DEFAULT)
                            .build());
        }
        for (StaticBrokerConfig.Setting setting : own.settings()) {
            entries.put(
                    setting.key(),
                    ofFile(setting).toBuilder()
                            .setReadOnly(BrokerConfigKey.named(setting.key()).isEmpty())
                            .build());
        }
        BrokerConfigsImage configs = image.brokerConfigs();
        for (BrokerConfigKey key : BrokerConfigKey.values()) {
            if (key.isClusterWide() && image.featureLevel() >= FeatureRange.CLUSTER_DEFAULTS) {
                entries.put(key.key(), clusterDefault(key.key(), key, configs));
            }
        }
        configs.of(BrokerConfigsImage.ALL)
                .forEach((key, value) -> entries.put(
                        key,
                        entry(key, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER)
                                .build()));
        configs.of(own.brokerId())
                .forEach((key, value) -> entries.put(
                        key,
                        entry(key, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER)
                                .build()));
        for (String key : REPLICATION_FACTORS) {
            entries.computeIfPresent(key, (same, entry) -> resolveReplicationFactor(entry));
        }
        return DescribeConfigsResult.newBuilder().addAllEntries(entries.values());
    }

    /** Replaces 0 (automatic) with the effective replication factor, because tools pass the value to CreateTopics. */
    private ConfigEntry resolveReplicationFactor(ConfigEntry entry) {
        int automatic = Math.max(1, image.defaultReplicationFactor());
        return entry.getValue().equals("0")
                ? entry.toBuilder().setValue(Integer.toString(automatic)).build()
                : entry;
    }

    private DescribeConfigsResult.Builder elsewhere(String name, CallContext caller) {
        Optional<BrokerRegistration> known = image.brokers().all().stream()
                .filter(broker -> name.equals(Integer.toString(broker.brokerId())))
                .findFirst();
        return known.isEmpty()
                ? refused(ErrorCode.BROKER_ID_NOT_REGISTERED, "there is no broker '" + name + "'")
                : refused(
                        ErrorCode.INVALID_REQUEST,
                        "broker " + own.brokerId() + " cannot describe the static config of broker " + name
                                + "; send the request to that broker"
                                + known.get()
                                        .clientEndpoint(caller.clientListener())
                                        .map(endpoint -> " at " + endpoint)
                                        .orElse(""));
    }

    private static ConfigEntry.Builder entry(String key, String value, ConfigSource source) {
        return ConfigEntry.newBuilder().setKey(key).setValue(value).setSource(source);
    }

    private static DescribeConfigsResult.Builder refused(ErrorCode code, String message) {
        return DescribeConfigsResult.newBuilder().setError(Errors.toMessage(FlotillaError.notApplied(code, message)));
    }
}
