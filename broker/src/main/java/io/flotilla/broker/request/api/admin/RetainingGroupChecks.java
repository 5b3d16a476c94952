package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.NewTopic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks changes of a topic's {@code retention.share.groups} against this broker's metadata. Binding a queue is such a
 * change too. Thread-safe.
 */
record RetainingGroupChecks(Authorizer authorizer, Supplier<MetadataImage> image) {
    private static final String KEY = TopicConfigKey.RETENTION_SHARE_GROUPS.key();
    private static final String RETENTION_MS = TopicConfigKey.RETENTION_MS.key();

    Optional<FlotillaError> check(NewTopic topic, CallContext caller) {
        return checkAdded(List.of(), parse(topic.getConfigsOrDefault(KEY, "")), caller);
    }

    Optional<FlotillaError> check(ConfigAlteration alteration, CallContext caller) {
        if (alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP) {
            return checkBinding(alteration, caller);
        } else if (alteration.getResource().getType() != ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC) {
            return Optional.empty();
        }
        String name = alteration.getResource().getName();
        List<String> before = image.get()
                .topics()
                .named(name)
                .map(topic -> Queues.retainingGroups(topic.configs()))
                .orElse(List.of());
        boolean needsOwnGroup = before.contains(name)
                && alteration.getChangesList().stream()
                        .noneMatch(change -> change.getKey().equals(RETENTION_MS) && change.hasValue());
        return alteration.getChangesList().stream()
                .filter(change -> change.getKey().equals(KEY))
                .map(change -> parse(change.getValue()))
                .map(after -> needsOwnGroup && !after.contains(name)
                        ? Optional.of(ownGroupRemoved(name))
                        : checkAdded(before, after, caller))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<FlotillaError> checkBinding(ConfigAlteration alteration, CallContext caller) {
        String group = alteration.getResource().getName();
        return alteration.getChangesList().stream()
                .filter(change -> change.getKey().equals(GroupConfigKey.SHARE_SOURCE_TOPIC.key()))
                .map(change -> ConfigType.STRING.normalize(change.getValue()))
                .filter(source -> !source.isEmpty() && !source.equals(Queues.source(image.get(), group)))
                .flatMap(source -> authorizer
                        .check(caller, AclOperation.READ, Resource.topic(source))
                        .or(() -> authorizer.check(caller, AclOperation.ALTER_CONFIGS, Resource.topic(source)))
                        .or(() -> authorizer.check(caller, AclOperation.READ, Resource.group(group)))
                        .stream())
                .findFirst();
    }

    /** The topic counts in an added group's depth, and prevents the group's deletion. */
    private Optional<FlotillaError> checkAdded(List<String> before, List<String> after, CallContext caller) {
        return after.stream()
                .filter(group -> !before.contains(group))
                .flatMap(group -> authorizer.check(caller, AclOperation.READ, Resource.group(group)).stream())
                .findFirst();
    }

    private static FlotillaError ownGroupRemoved(String topic) {
        return FlotillaError.notApplied(
                ErrorCode.POLICY_VIOLATION,
                "without group '" + topic + "' in " + KEY + ", retention deletes the queue's unfinished jobs; set "
                        + RETENTION_MS + " in the same request (-1 keeps them)");
    }

    private static List<String> parse(String value) {
        return Queues.retainingGroups(Map.of(KEY, ConfigType.LIST.normalize(value)));
    }
}
