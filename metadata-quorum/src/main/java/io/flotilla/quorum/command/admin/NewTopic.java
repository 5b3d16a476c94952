package io.flotilla.quorum.command.admin;

import static io.flotilla.model.image.TopicImage.PARTITIONS_MAX;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.BackupRules;
import io.flotilla.model.image.BindingRules;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.FilterRules;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TieringRules;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AssignedReplicas;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicToCreate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Validates one topic of a create request and resolves its defaults. */
final class NewTopic {
    /** The maximum per request; keeps the metadata delta and the response to a few megabytes. */
    static final int PARTITIONS_PER_REQUEST_MAX = 20_000;

    private final MetadataImage image;
    private final TopicToCreate requested;
    private final TopicDefaults defaults;

    NewTopic(MetadataImage image, TopicToCreate requested, TopicDefaults defaults) {
        this.image = image;
        this.requested = requested;
        this.defaults = defaults;
    }

    static FlotillaError tooManyPartitions() {
        return error(
                ErrorCode.INVALID_PARTITIONS,
                "one request can create at most " + PARTITIONS_PER_REQUEST_MAX
                        + " partitions; create the rest in another");
    }

    static FlotillaError duplicateName(String name) {
        return error(ErrorCode.INVALID_REQUEST, "the request names topic '" + name + "' twice");
    }

    String name() {
        return requested.getName();
    }

    boolean isAutoCreated() {
        return requested.getAutoCreated() && image.featureLevel() >= FeatureRange.QUEUE_OPERATIONS;
    }

    TopicId id() {
        return Ids.topic(requested.getId());
    }

    /** Why the topic cannot be created; empty when it can. */
    Optional<FlotillaError> validate() {
        Optional<String> badName = TopicName.validate(name());
        if (badName.isPresent()) {
            return refused(ErrorCode.INVALID_TOPIC_EXCEPTION, badName.get());
        }
        if (image.topics().named(name()).isPresent()) {
            return refused(ErrorCode.TOPIC_ALREADY_EXISTS, "topic '" + name() + "' already exists");
        }
        if (image.topics().withId(id()).isPresent()) {
            return refused(ErrorCode.INVALID_REQUEST, "topic id " + id() + " is taken");
        }
        Map<String, String> configs = configs();
        for (Map.Entry<String, String> config : configs.entrySet()) {
            Optional<String> badConfig =
                    TopicConfigKey.validate(image.featureLevel(), config.getKey(), config.getValue(), configs);
            if (badConfig.isPresent()) {
                return refused(ErrorCode.INVALID_CONFIG, badConfig.get());
            }
        }
        Optional<String> conflict = TieringRules.validate(image, name(), configs)
                .or(() -> BackupRules.validate(image, name(), configs))
                .or(() -> FilterRules.validateTopic(image, name(), configs));
        if (conflict.isPresent()) {
            return refused(ErrorCode.INVALID_CONFIG, conflict.get());
        }
        InternalTopic internal =
                InternalTopic.named(name(), image.featureLevel()).orElse(null);
        if (internal != null && !suitsItsCoordinator(internal)) {
            return refused(ErrorCode.POLICY_VIOLATION, internal.creationRefusal());
        }
        return requested.getAssignmentsCount() > 0 ? validateAssignments() : validateCounts();
    }

    /** A broker that has not yet applied the feature level that reserves the name still forwards a user's request. */
    private boolean suitsItsCoordinator(InternalTopic internal) {
        return partitionCount() <= internal.partitionsMax()
                && requested
                        .getConfigsMap()
                        .entrySet()
                        .containsAll(internal.fixedConfigs().entrySet());
    }

    /** The configs to store: those in the request, plus the current value of each default that is fixed at creation. */
    SortedMap<String, String> configs() {
        SortedMap<String, String> configs = new TreeMap<>();
        for (TopicConfigKey key : List.of(TopicConfigKey.DURABILITY, TopicConfigKey.MIN_INSYNC_REPLICAS)) {
            configs.put(key.key(), key.defaultValue());
        }
        configs.putAll(defaults.getConfigsMap());
        configs.keySet().removeAll(image.topics().defaults().keySet());
        if (usesAutomaticReplicationFactor() && image.cordonLowersDefaultReplicationFactor()) {
            configs.put(TopicConfigKey.ADD_REPLICAS_ON_UNCORDON.key(), "true");
        }
        configs.putAll(requested.getConfigsMap());
        Set<String> retained = BindingRules.retainingGroups(image, name(), configs);
        if (!Queues.retainingGroups(configs).containsAll(retained)) { // a queue's source is created again
            configs.put(TopicConfigKey.RETENTION_SHARE_GROUPS.key(), String.join(",", retained));
        }
        return configs;
    }

    /** Replicas by partition, in order of preference. {@link #validate} must have returned empty. */
    List<List<Integer>> assignments(long seed) {
        return requested.getAssignmentsCount() > 0
                ? requested.getAssignmentsList().stream()
                        .sorted((a, b) -> Integer.compare(a.getPartition(), b.getPartition()))
                        .map(AssignedReplicas::getBrokerIdsList)
                        .toList()
                : AutomaticAssignment.assign(image, partitions(), replicationFactor(), seed);
    }

    int partitionCount() {
        return requested.getAssignmentsCount() > 0 ? requested.getAssignmentsCount() : partitions();
    }

    private int partitions() {
        return requested.getPartitions() != 0 ? requested.getPartitions() : Math.max(1, defaults.getPartitions());
    }

    /** Whether the broker count sets the factor. False for an internal topic: {@link GrowInternalTopic} raises it. */
    private boolean usesAutomaticReplicationFactor() {
        return requested.getAssignmentsCount() == 0
                && requested.getReplicationFactor() == 0
                && defaults.getReplicationFactor() == 0
                && !image.isInternalTopic(name());
    }

    private int replicationFactor() {
        if (requested.getReplicationFactor() != 0) {
            return requested.getReplicationFactor();
        }
        return defaults.getReplicationFactor() != 0
                ? defaults.getReplicationFactor()
                : image.defaultReplicationFactor();
    }

    private Optional<FlotillaError> validateCounts() {
        if (partitions() < 1 || partitions() > PARTITIONS_MAX) {
            return refused(
                    ErrorCode.INVALID_PARTITIONS,
                    "topic '" + name() + "' cannot have " + partitions() + " partitions; 1 to " + PARTITIONS_MAX
                            + " are allowed");
        }
        if (replicationFactor() < 0) {
            return refused(
                    ErrorCode.INVALID_REPLICATION_FACTOR, "replication factor " + replicationFactor() + " is below 1");
        }
        return AutomaticAssignment.check(image, replicationFactor());
    }

    private Optional<FlotillaError> validateAssignments() {
        if (requested.getPartitions() != 0 || requested.getReplicationFactor() != 0) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "topic '" + name() + "' has replica assignments; leave out partitions and replication factor");
        }
        int count = requested.getAssignmentsCount();
        if (count > PARTITIONS_MAX) {
            return refused(
                    ErrorCode.INVALID_PARTITIONS,
                    "topic '" + name() + "' cannot have " + count + " partitions; at most " + PARTITIONS_MAX
                            + " are allowed");
        }
        TreeSet<Integer> seen = new TreeSet<>();
        for (AssignedReplicas assigned : requested.getAssignmentsList()) {
            int partition = assigned.getPartition();
            if (partition < 0 || partition >= count || !seen.add(partition)) {
                return refused(
                        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
                        "assignments of topic '" + name() + "' must name the partitions 0 to " + (count - 1)
                                + " once each; partition " + partition + " does not fit");
            }
            Optional<String> invalid = validateReplicas(assigned.getBrokerIdsList());
            if (invalid.isPresent()) {
                return refused(
                        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
                        "partition " + partition + " of topic '" + name() + "': " + invalid.get());
            }
        }
        return Optional.empty();
    }

    private Optional<String> validateReplicas(List<Integer> replicas) {
        int expected = requested.getAssignments(0).getBrokerIdsCount();
        return replicas.size() != expected
                ? Optional.of("has " + replicas.size() + " replicas; every partition must have the same number, from 1")
                : Assignments.validateNew(image, replicas);
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(error(code, message));
    }

    private static FlotillaError error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message);
    }
}
