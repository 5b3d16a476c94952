package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.GroupConfigsSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BindingRules;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.quorum.command.decision.Draft;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Changes the configs of a group. As in Kafka, the group need not exist, and its configs outlive it. */
final class GroupConfigs {
    private GroupConfigs() {}

    /** Applies all changes to the draft, or none and returns the error. */
    static Optional<FlotillaError> alter(Draft draft, String group, List<ConfigChange> changes) {
        MetadataImage image = draft.image();
        if (image.featureLevel() < FeatureRange.SHARE_GROUPS) {
            return refused(
                    ErrorCode.INVALID_CONFIG,
                    "group configs need feature level " + FeatureRange.SHARE_GROUPS + " and the cluster is at "
                            + image.featureLevel() + "; upgrade every node, then run 'flotilla features --upgrade'");
        }
        Optional<String> invalidId = GroupConfigKey.validateGroup(group);
        if (invalidId.isPresent()) {
            return refused(ErrorCode.INVALID_REQUEST, invalidId.get());
        }
        Map<String, String> before = image.groupOverrides(group);
        Map<String, String> after = new TreeMap<>(before);
        for (ConfigChange change : changes) {
            Optional<String> value = change.hasValue() ? Optional.of(change.getValue()) : Optional.empty();
            Optional<String> invalid =
                    change.getKey().equals(DeadLetterPrincipal.KEY) && image.featureLevel() >= FeatureRange.QUEUES
                            ? Optional.empty()
                            : GroupConfigKey.validate(image.featureLevel(), change.getKey(), value);
            if (invalid.isPresent()) {
                return refused(ErrorCode.INVALID_CONFIG, invalid.get());
            }
            after.compute(change.getKey(), (key, old) -> value.orElse(null));
        }
        if (GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.valueIn(after).isEmpty()) {
            after.remove(DeadLetterPrincipal.KEY);
        }
        if (after.equals(before)) {
            return Optional.empty();
        }

        Optional<String> conflict = BindingRules.validateGroup(image, group, after)
                .or(() -> FilterRules.validateGroup(image, group, after));
        if (conflict.isPresent()) {
            return refused(ErrorCode.INVALID_CONFIG, conflict.get());
        }
        if (before.isEmpty() && image.groupConfigs().size() >= GroupConfigKey.GROUPS_MAX) {
            return refused(
                    ErrorCode.POLICY_VIOLATION,
                    GroupConfigKey.GROUPS_MAX
                            + " groups have configs, which is the limit; delete those of unused groups");
        }
        draft.add(new GroupConfigsSet(group, after));
        String previous = Queues.source(image, group);
        String source = Queues.source(draft.image(), group);
        if (!source.equals(previous)) {
            changeRetainingGroups(draft, previous, groups -> groups.remove(group));
            changeRetainingGroups(draft, source, groups -> groups.add(group));
        }
        return Optional.empty();
    }

    /** A mirror copies the list of its topics, and {@link NewTopic} makes that of a topic that does not exist yet. */
    private static void changeRetainingGroups(Draft draft, String topic, Predicate<Set<String>> change) {
        draft.image()
                .topics()
                .named(topic)
                .filter(found -> !found.followsSourceConfigs())
                .ifPresent(found -> {
                    Set<String> groups = new LinkedHashSet<>(Queues.retainingGroups(found.configs()));
                    if (change.test(groups)) {
                        draft.add(new TopicConfigSet(
                                found.id(),
                                TopicConfigKey.RETENTION_SHARE_GROUPS.key(),
                                Optional.of(String.join(",", groups)).filter(list -> !list.isEmpty())));
                    }
                });
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
