package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Alters topic, broker and group configs. Each resource is altered atomically, independently of the others. */
final class AlterConfigs {
    private AlterConfigs() {}

    static Administration.Result decide(Draft draft, AlterConfigsRequest request) {
        RequestBounds.check(request.getAlterationsCount());
        RequestBounds.checkDistinct(request.getAlterationsList().stream()
                .map(ConfigAlteration::getResource)
                .map(resource -> typeAt(draft.image().featureLevel(), resource) + " " + resource.getName())
                .toList());
        AlterConfigsResponse.Builder response = AlterConfigsResponse.newBuilder();
        for (ConfigAlteration alteration : request.getAlterationsList()) {
            AlterConfigsResult.Builder result = AlterConfigsResult.newBuilder().setResource(alteration.getResource());
            alter(draft, alteration).map(Errors::toStoredMessage).ifPresent(result::setError);
            response.addResults(result);
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setAlterConfigs(response.setRevision(
                                request.getValidateOnly() ? draft.nextRevision() - 1 : draft.revision())),
                response.getResultsCount());
    }

    /** Older voters cannot tell one unknown type from another, and all voters must find the same duplicates. */
    private static ConfigResourceType typeAt(int featureLevel, ConfigResource resource) {
        return resource.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER
                        || (resource.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP
                                && featureLevel < FeatureRange.SHARE_GROUPS)
                ? ConfigResourceType.UNRECOGNIZED
                : resource.getType();
    }

    private static Optional<FlotillaError> alter(Draft draft, ConfigAlteration alteration) {
        ConfigResource resource = alteration.getResource();
        Set<String> keys = new TreeSet<>();
        for (ConfigChange change : alteration.getChangesList()) {
            if (!keys.add(change.getKey())) {
                return refused(ErrorCode.INVALID_REQUEST, "config '" + change.getKey() + "' is named twice");
            }
        }
        return switch (resource.getType()) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> {
                Optional<TopicImage> topic = draft.image().topics().named(resource.getName());
                yield topic.isPresent()
                        ? AlterTopicConfigs.alter(draft, topic.get(), alteration.getChangesList())
                        : refused(
                                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                                "there is no topic named '" + resource.getName() + "'");
            }
            case CONFIG_RESOURCE_TYPE_BROKER ->
                BrokerConfigs.alter(draft, resource.getName(), alteration.getChangesList());
            case CONFIG_RESOURCE_TYPE_GROUP ->
                GroupConfigs.alter(draft, resource.getName(), alteration.getChangesList());
            default ->
                refused(
                        ErrorCode.INVALID_REQUEST,
                        "a resource of type " + resource.getType()
                                + " has no configs; topics, brokers and groups have");
        };
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
