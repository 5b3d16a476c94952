package io.flotilla.broker.request.security;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides, on one metadata image, whether a share group's failed records may move to its dead-letter topic.
 *
 * <p>Each write checks the ACLs again, since they may have been revoked after the dead-letter topic was set.
 */
public record DeadLetterPolicy(Authorizer authorizer, MetadataImage image, String group) {
    private static final TopicConfigKey OPT_IN = TopicConfigKey.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE;

    /** Empty if failed records are dropped. */
    public String target() {
        return image.shareGroupConfig(group).deadLetterTopic();
    }

    /** Whether the topic deletes a record once the group has finished it, so that the dead letter is the only copy. */
    public boolean needsWholeCopies(String source) {
        return retainingGroups(source).contains(group);
    }

    /** Why the failed records of one of these topics cannot be dead-lettered now, with the remedy. */
    public Optional<String> problem(Collection<String> sources) {
        String target = target();
        return target.isEmpty()
                ? Optional.empty()
                : defect(target, sources)
                        .or(() -> denial(AclOperation.WRITE, target))
                        .or(() -> sources.stream()
                                .flatMap(source -> denial(AclOperation.READ, source).stream())
                                .findFirst())
                        .or(() -> image.topics()
                                .named(target)
                                .flatMap(TopicImage::readOnlyError)
                                .map(FlotillaError::message))
                        .or(() -> topicProblem(target, sources));
    }

    /** Why this dead-letter topic can never work for a group that reads the sources. */
    public Optional<String> defect(String target, Collection<String> sources) {
        if (image.isInternalTopic(target)) {
            return Optional.of("dead-letter topic '" + target + "' is internal; choose another topic");
        }
        // The metadata names only those readers of a topic that it is retained for.
        Set<String> reached = new TreeSet<>(Set.of(target));
        Deque<String> pending = new ArrayDeque<>(reached);
        while (!pending.isEmpty()) {
            String topic = pending.remove();
            if (sources.contains(topic) || needsWholeCopies(topic)) {
                return Optional.of("dead-letter topic '" + target
                        + "' forms a cycle: its records return to the group; choose another topic");
            }
            for (String reader : retainingGroups(topic)) {
                String next = image.shareGroupConfig(reader).deadLetterTopic();
                if (reached.add(next)) {
                    pending.add(next);
                }
            }
        }
        return Optional.empty();
    }

    private Optional<String> denial(AclOperation operation, String topic) {
        return DeadLetterPrincipal.of(image, group)
                .filter(caller -> !authorizer.allows(caller, operation, Resource.topic(topic)))
                .map(caller -> Authorizer.principal(caller.principal()) + ", who configured the dead letters, lacks "
                        + operation + " on topic '" + topic + "'; allow it, or set "
                        + GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key() + " again as another user");
    }

    private Optional<String> topicProblem(String target, Collection<String> sources) {
        Map<String, String> configs = image.topics()
                .named(target)
                .<Map<String, String>>map(TopicImage::effectiveConfigs)
                .orElse(Map.of());
        if (!Boolean.parseBoolean(OPT_IN.valueIn(configs))) {
            return Optional.of("dead-letter topic '" + target + "' must exist, and have " + OPT_IN.key() + "=true");
        }
        boolean overwrites = TopicConfigKey.CLEANUP_POLICY.valueIn(configs).contains("compact")
                && retainingGroups(target).isEmpty();
        return overwrites && sources.stream().anyMatch(this::needsWholeCopies)
                ? Optional.of("compaction of dead-letter topic '" + target
                        + "' would remove the only copy of a record; set cleanup.policy=delete")
                : Optional.empty();
    }

    private List<String> retainingGroups(String topic) {
        return image.topics()
                .named(topic)
                .map(found -> Queues.retainingGroups(found.configs()))
                .orElse(List.of());
    }
}
