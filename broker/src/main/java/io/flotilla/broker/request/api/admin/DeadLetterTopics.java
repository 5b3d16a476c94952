package io.flotilla.broker.request.api.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreateTopicsRequest;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Applies the broker configs of KIP-1191 when a group is given a dead-letter topic. Kafka applies them at the first
 * dead letter, when no caller can be told of a mistake. Thread-safe.
 */
record DeadLetterTopics(StaticBrokerConfig configs, Supplier<MetadataImage> image) {
    Optional<FlotillaError> checkPrefix(ConfigAlteration alteration) {
        BrokerConfigKey key = BrokerConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX;
        return target(alteration).flatMap(name -> {
            String prefix = configs.value(key, image.get());
            return name.startsWith(prefix)
                    ? Optional.empty()
                    : Optional.of(FlotillaError.notApplied(
                            ErrorCode.INVALID_CONFIG,
                            "the name of a dead-letter topic must start with '" + prefix + "'; choose such a topic, or"
                                    + " change the broker config " + key.key()));
        });
    }

    /** The missing topics of the alterations that succeeded; none unless automatic creation is enabled. */
    CreateTopicsRequest toCreate(AlterConfigsRequest request, AlterConfigsResponse response) {
        CreateTopicsRequest.Builder create = CreateTopicsRequest.newBuilder();
        BrokerConfigKey enable = BrokerConfigKey.ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE;
        if (!request.getValidateOnly() && Boolean.parseBoolean(configs.value(enable, image.get()))) {
            IntStream.range(0, response.getResultsCount())
                    .filter(i -> !response.getResults(i).hasError())
                    .mapToObj(request::getAlterations)
                    .flatMap(alteration -> target(alteration).stream())
                    .distinct()
                    .filter(name -> image.get().topics().named(name).isEmpty())
                    .forEach(name -> create.addTopicsBuilder()
                            .setName(name)
                            .putConfigs(TopicConfigKey.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.key(), "true"));
        }
        return create.build();
    }

    private static Optional<String> target(ConfigAlteration alteration) {
        return alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP
                ? DeadLetterConfigs.newTarget(alteration).filter(name -> !name.isEmpty())
                : Optional.empty();
    }
}
