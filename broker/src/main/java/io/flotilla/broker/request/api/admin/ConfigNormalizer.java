package io.flotilla.broker.request.api.admin;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.ValidValues;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.NewTopic;

/**
 * Rewrites config values in canonical form, accepting the spellings that Kafka accepts. Runs on the broker, so that
 * controllers of different versions all parse the same text. Stateless.
 */
final class ConfigNormalizer {
    private ConfigNormalizer() {}

    static CreateTopicsRequest normalize(CreateTopicsRequest request) {
        CreateTopicsRequest.Builder normalized = request.toBuilder();
        for (NewTopic.Builder topic : normalized.getTopicsBuilderList()) {
            topic.build().getConfigsMap().forEach((key, value) -> topic.putConfigs(key, normalize(key, value)));
        }
        return normalized.build();
    }

    static AlterConfigsRequest normalize(AlterConfigsRequest request) {
        AlterConfigsRequest.Builder normalized = request.toBuilder();
        for (ConfigAlteration.Builder alteration : normalized.getAlterationsBuilderList()) {
            for (ConfigChange.Builder change : alteration.getChangesBuilderList()) {
                if (change.hasValue()) {
                    change.setValue(normalize(change.getKey(), change.getValue()));
                }
            }
        }
        return normalized.build();
    }

    /** The resource type is not needed: a key that several resource types share has one value type. */
    private static String normalize(String key, String value) {
        return TopicConfigKey.named(key)
                .map(TopicConfigKey::validValues)
                .or(() -> BrokerConfigKey.named(key).map(BrokerConfigKey::validValues))
                .or(() -> GroupConfigKey.named(key).map(GroupConfigKey::validValues))
                .map(ValidValues::type)
                .map(type -> type.normalize(value))
                .orElse(value);
    }
}
