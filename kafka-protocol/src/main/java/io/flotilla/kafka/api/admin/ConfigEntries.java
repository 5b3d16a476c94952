package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.KafkaContext.DescribedKey;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ConfigDescriptions;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.ValidValues;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/** Presents the described configs of a resource as Kafka does. Immutable. */
record ConfigEntries(Map<String, DescribedKey> serverKeys) {
    private static final Pattern LISTENER_PREFIX =
            Pattern.compile("^listener\\.name\\..+?\\.(?=ssl\\.|sasl\\.|gssapi\\.)");
    private static final Pattern LINK = Pattern.compile("\\[(.+?)]\\(.+?\\)");

    /** The group configs whose default, in Kafka, is a broker key with the prefix "group.". */
    private static final Pattern INHERITED_BY_GROUPS = Pattern.compile(
            "(consumer|streams)\\..*|share\\.(session|heartbeat|assign|record\\.lock|partition|delivery\\.count).*");

    /** Kafka describes these as empty while they are unset, and other texts as null. */
    private static final Set<String> EMPTY_BY_DEFAULT = Set.of(
            GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key(),
            BrokerConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX.key(),
            BrokerConfigKey.AUTHORIZER_CLASS_NAME.key(),
            BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES.key());

    /** The entries that a Kafka client sees, given those of the request layer. */
    List<ConfigEntry> of(ConfigResource resource, List<ConfigEntry> entries, BrokerConfigsImage configs) {
        if (resource.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP) {
            return entries.stream().map(entry -> ofGroup(entry, configs)).toList();
        }
        return resource.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER
                        && !resource.getName().isEmpty()
                        && !entries.isEmpty()
                ? ofBroker(entries)
                : entries;
    }

    private List<ConfigEntry> ofBroker(List<ConfigEntry> entries) {
        Map<String, ConfigEntry> byKey = new TreeMap<>();
        entries.forEach(entry -> byKey.put(entry.getKey(), entry));
        // Kafka's tools take a throttle that is described for one that is set.
        byKey.values()
                .removeIf(entry -> entry.getSource() == ConfigSource.CONFIG_SOURCE_DEFAULT
                        && BrokerConfigKey.named(entry.getKey())
                                .filter(BrokerConfigKey::isThrottle)
                                .isPresent());
        serverKeys.forEach((key, described) -> {
            ConfigSource source = key.equals("broker.id")
                    ? ConfigSource.CONFIG_SOURCE_STATIC_BROKER
                    : ConfigSource.CONFIG_SOURCE_DEFAULT;
            ConfigEntry entry = byKey.getOrDefault(
                    key, entry(key, "", source).setReadOnly(true).build());
            if (entry.getValue().isEmpty() && !described.value().isEmpty()) {
                byKey.put(key, entry.toBuilder().setValue(described.value()).build());
            }
        });
        return List.copyOf(byKey.values());
    }

    private static ConfigEntry ofGroup(ConfigEntry entry, BrokerConfigsImage configs) {
        String key = entry.getKey();
        if (key.equals(GroupConfigKey.SHARE_AUTO_OFFSET_RESET.key())
                && entry.getValue().isEmpty()) {
            // The default depends on the protocol of the group's first consumer.
            return entry.toBuilder().setValue("latest").clearSynonyms().build();
        }
        if (entry.getSynonymsCount() == 0 || !INHERITED_BY_GROUPS.matcher(key).matches()) {
            return entry;
        }
        ConfigEntry.Builder named = entry.toBuilder();
        if (entry.getSource() != ConfigSource.CONFIG_SOURCE_DYNAMIC_GROUP) {
            named.clearSynonyms();
        }
        String brokerKey = "group." + key;
        Optional.ofNullable(configs.of(BrokerConfigsImage.ALL).get(brokerKey))
                .ifPresent(value ->
                        named.addSynonyms(entry(brokerKey, value, ConfigSource.CONFIG_SOURCE_DYNAMIC_DEFAULT_BROKER)));
        Optional.ofNullable(configs.of(BrokerConfigsImage.STATIC_CONTROLLER)
                        .plusAll(configs.of(BrokerConfigsImage.STATIC_LOCAL))
                        .get(brokerKey))
                .ifPresent(
                        value -> named.addSynonyms(entry(brokerKey, value, ConfigSource.CONFIG_SOURCE_STATIC_BROKER)));
        GroupConfigKey.named(key)
                .ifPresent(known ->
                        named.addSynonyms(entry(brokerKey, known.defaultValue(), ConfigSource.CONFIG_SOURCE_DEFAULT)));
        return named.build();
    }

    /** As in Kafka, a password is null, and so is a key that is unset and has no default. */
    DescribeConfigsResourceResult toKafka(ConfigResourceType resource, ConfigEntry entry, boolean documented) {
        ConfigType type = type(resource, entry.getKey());
        boolean sensitive = type == ConfigType.PASSWORD;
        boolean unset = entry.getValue().isEmpty()
                && entry.getSource() == ConfigSource.CONFIG_SOURCE_DEFAULT
                && type != ConfigType.LIST
                && !EMPTY_BY_DEFAULT.contains(entry.getKey());
        List<DescribeConfigsSynonym> synonyms = entry.getSynonymsList().stream()
                .map(synonym -> new DescribeConfigsSynonym()
                        .setName(synonym.getKey())
                        .setValue(sensitive ? null : synonym.getValue())
                        .setSource(ConfigsHandler.source(synonym.getSource())))
                .toList();
        return new DescribeConfigsResourceResult()
                .setName(entry.getKey())
                .setValue(sensitive || unset ? null : entry.getValue())
                .setReadOnly(entry.getReadOnly())
                .setIsSensitive(sensitive)
                .setConfigSource(ConfigsHandler.source(entry.getSource()))
                .setConfigType(
                        DescribeConfigsResponse.ConfigType.valueOf(type.name()).id())
                .setDocumentation(documented ? documentation(resource, entry.getKey()) : null)
                .setSynonyms(synonyms);
    }

    ConfigType type(ConfigResourceType resource, String key) {
        Optional<ValidValues> dynamic = switch (resource) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> TopicConfigKey.named(key).map(TopicConfigKey::validValues);
            case CONFIG_RESOURCE_TYPE_GROUP -> GroupConfigKey.named(key).map(GroupConfigKey::validValues);
            default -> BrokerConfigKey.named(key).map(BrokerConfigKey::validValues);
        };
        return dynamic.map(ValidValues::type)
                .or(() -> serverKey(key).map(DescribedKey::type))
                .orElse(ConfigType.STRING);
    }

    private @Nullable String documentation(ConfigResourceType resource, String key) {
        Optional<String> markdown = switch (resource) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> TopicConfigKey.named(key).map(ConfigDescriptions::of);
            case CONFIG_RESOURCE_TYPE_GROUP -> GroupConfigKey.named(key).map(GroupConfigKey::documentation);
            default ->
                serverKey(key)
                        .map(DescribedKey::documentation)
                        .or(() -> BrokerConfigKey.named(key).flatMap(ConfigDescriptions::of));
        };
        return markdown.map(text -> LINK.matcher(text).replaceAll("$1").replace("`", ""))
                .orElse(null);
    }

    private Optional<DescribedKey> serverKey(String key) {
        return Optional.ofNullable(serverKeys.get(LISTENER_PREFIX.matcher(key).replaceFirst("")));
    }

    private static ConfigEntry.Builder entry(String key, String value, ConfigSource source) {
        return ConfigEntry.newBuilder().setKey(key).setValue(value).setSource(source);
    }
}
