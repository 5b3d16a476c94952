package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ConfigType;
import io.flotilla.model.image.DeadLetterPrincipal;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks changes of the group configs that decide which records move to a dead-letter topic, and records their
 * principal. {@link DeadLetterPolicy} checks that principal again on each write. Thread-safe.
 *
 * @param shareTopics finds the topics that a share group has read
 */
record DeadLetterConfigs(
        Authorizer authorizer,
        Clock clock,
        Supplier<MetadataImage> image,
        Function<String, CompletableFuture<Set<String>>> shareTopics) {
    private static final int CONCURRENT_LOOKUPS_MAX = 100;
    private static final String TOPIC_NAME = GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key();
    private static final Set<String> KEYS = Set.of(
            TOPIC_NAME,
            GroupConfigKey.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE.key(),
            GroupConfigKey.SHARE_RECORD_TTL_MS.key(),
            GroupConfigKey.SHARE_DELIVERY_COUNT_LIMIT.key());

    /** The topics of the groups that need a check. They are unknown if the coordinator is unavailable. */
    CompletableFuture<Map<String, Optional<Set<String>>>> sources(AlterConfigsRequest request, CallContext caller) {
        List<String> groups = request.getAlterationsList().stream()
                .filter(alteration ->
                        movesRecords(alteration) && !target(alteration).isEmpty())
                .map(alteration -> alteration.getResource().getName())
                .filter(group -> GroupConfigKey.validateGroup(group).isEmpty()
                        && authorizer.allows(caller, AclOperation.ALTER_CONFIGS, Resource.group(group)))
                .distinct()
                .toList();
        List<CompletableFuture<Map.Entry<String, Optional<Set<String>>>>> lookups = new ArrayList<>();
        for (String group : groups) {
            int previous = lookups.size() - CONCURRENT_LOOKUPS_MAX;
            lookups.add(
                    previous < 0
                            ? lookUp(group, caller)
                            : lookups.get(previous).thenCompose(done -> lookUp(group, caller)));
        }
        return CompletableFutures.allAsList(lookups)
                .thenApply(found -> found.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    private CompletableFuture<Map.Entry<String, Optional<Set<String>>>> lookUp(String group, CallContext caller) {
        if (caller.expired(clock.nanos())) { // fails the request, because unknown topics would pass some checks
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "the deadline passed before group '" + group + "' was checked; send fewer groups")
                    .exception());
        }
        return shareTopics
                .apply(group)
                .thenApply(Optional::of)
                .exceptionally(failure -> isNewGroup(failure) ? Optional.of(Set.of()) : Optional.empty())
                .thenApply(topics -> Map.entry(group, topics));
    }

    private static boolean isNewGroup(Throwable failure) {
        return StatusErrors.ofFailure(failure).code() == ErrorCode.GROUP_ID_NOT_FOUND;
    }

    Optional<FlotillaError> check(
            ConfigAlteration alteration, Map<String, Optional<Set<String>>> sources, CallContext caller) {
        String target = movesRecords(alteration) ? target(alteration) : "";
        if (target.isEmpty()) {
            return Optional.empty();
        }
        MetadataImage metadata = image.get();
        String group = alteration.getResource().getName();
        var policy = new DeadLetterPolicy(authorizer, metadata, group);
        Set<String> topics =
                new TreeSet<>(sources.getOrDefault(group, Optional.empty()).orElse(Set.of()));
        if (policy.needsWholeCopies(group)) { // a queue, which may not have been read yet
            topics.add(group);
        }
        return authorizer
                .check(caller, AclOperation.WRITE, Resource.topic(target))
                .or(() -> checkLookup(alteration, sources, caller))
                .or(() -> topics.stream()
                        .flatMap(name -> metadata.topics().named(name).stream())
                        .flatMap(topic -> checkRead(topic, caller).stream())
                        .findFirst())
                .or(() -> newTarget(alteration)
                        .flatMap(name -> policy.defect(name, topics))
                        .map(defect -> FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, defect)));
    }

    private Optional<FlotillaError> checkLookup(
            ConfigAlteration alteration, Map<String, Optional<Set<String>>> sources, CallContext caller) {
        String group = alteration.getResource().getName();
        if (authorizer.isUnrestricted(caller.principal())
                || GroupConfigKey.validateGroup(group).isPresent()) {
            return Optional.empty();
        }
        // No write checks a caller that does not become the principal.
        if (sources.getOrDefault(group, Optional.empty()).isEmpty() && keepsPrincipal(alteration)) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE,
                    "the coordinator of group '" + group + "' has not listed its topics for the ACL check; retry"));
        }
        return Optional.empty();
    }

    /** A change of the TTL, for example, does not approve the topic that another user chose. */
    private boolean keepsPrincipal(ConfigAlteration alteration) {
        return newTarget(alteration).isEmpty()
                && DeadLetterPrincipal.of(image.get(), alteration.getResource().getName())
                        .isPresent();
    }

    private Optional<FlotillaError> checkRead(TopicImage topic, CallContext caller) {
        String shownName = authorizer.mayDescribeTopic(caller, topic.name()) ? topic.name() : "";
        return authorizer.checkTopic(caller, AclOperation.READ, shownName, Optional.of(topic.id()));
    }

    /** Ignores a client's own change of the principal, which Kafka's non-incremental AlterConfigs implies. */
    ConfigAlteration withPrincipal(ConfigAlteration alteration, CallContext caller) {
        ConfigAlteration.Builder result = alteration.toBuilder().clearChanges();
        alteration.getChangesList().stream()
                .filter(change -> !change.getKey().equals(DeadLetterPrincipal.KEY))
                .forEach(result::addChanges);
        if (movesRecords(alteration)
                && !keepsPrincipal(alteration)
                && image.get().featureLevel() >= FeatureRange.QUEUES) {
            ConfigChange.Builder change = result.addChangesBuilder().setKey(DeadLetterPrincipal.KEY);
            // Recording an anonymous caller would stop the group's dead letters once ACLs are enabled.
            if (authorizer.isEnabled()) {
                change.setValue(DeadLetterPrincipal.encode(caller));
            }
        }
        return result.build();
    }

    private static boolean movesRecords(ConfigAlteration alteration) {
        return alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP
                && alteration.getChangesList().stream().anyMatch(change -> KEYS.contains(change.getKey()));
    }

    private String target(ConfigAlteration alteration) {
        return newTarget(alteration)
                .orElseGet(() -> image.get()
                        .shareGroupConfig(alteration.getResource().getName())
                        .deadLetterTopic());
    }

    static Optional<String> newTarget(ConfigAlteration alteration) {
        return alteration.getChangesList().stream()
                .filter(change -> change.getKey().equals(TOPIC_NAME))
                .map(change -> ConfigType.STRING.normalize(change.getValue()))
                .findFirst();
    }
}
