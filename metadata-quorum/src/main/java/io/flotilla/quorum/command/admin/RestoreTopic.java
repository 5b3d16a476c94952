package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.AssignedReplicas;
import io.flotilla.proto.internal.v1.CreateRestoredTopic;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.internal.v1.TopicRestoreOperation;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Decides the first or the last step of a topic's restore. Both can be repeated. */
final class RestoreTopic {
    private final Draft draft;
    private final TopicRestoreOperation operation;
    private TopicId id;

    RestoreTopic(Draft draft, TopicRestoreOperation operation) {
        this.draft = draft;
        this.operation = operation;
        this.id = Ids.topic(operation.getTopicId());
    }

    /** @param seed randomizes replica placement */
    Optional<FlotillaError> decide(TopicDefaults defaults, long seed) {
        return switch (operation.getStepCase()) {
            case CREATE -> create(operation.getCreate(), defaults, seed);
            case COMPLETE -> complete();
            case STEP_NOT_SET -> refused(ErrorCode.INVALID_REQUEST, "this version does not support the restore's step");
        };
    }

    Administration.Result result() {
        var result = AdministrativeResult.newBuilder();
        result.getTopicRestoreBuilder().setTopicId(Ids.bytes(id));
        return new Administration.Result(result, 1);
    }

    private Optional<FlotillaError> create(CreateRestoredTopic request, TopicDefaults defaults, long seed) {
        String name = request.getTopic().getName();
        String checkpoint = request.getSource().getCheckpoint();
        if (checkpoint.isEmpty() || checkpoint.length() > TopicRestore.CHECKPOINT_LENGTH_MAX) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "the checkpoint's id has " + checkpoint.length() + " characters; 1 to "
                            + TopicRestore.CHECKPOINT_LENGTH_MAX + " are allowed");
        } else if (draft.image().isInternalTopic(name)) {
            return refused(ErrorCode.POLICY_VIOLATION, "topic '" + name + "' is internal; choose another name");
        }
        var state = TopicRestore.begun(checkpoint, Ids.topic(request.getSource().getTopicId()));
        TopicImage existing = draft.image().topics().named(name).orElse(null);
        if (existing != null && existing.restore().equals(Optional.of(state))) {
            id = existing.id();
            return Optional.empty();
        }
        TopicToCreate topic = TopicToCreate.newBuilder()
                .setName(name)
                .setId(operation.getTopicId())
                .setPartitions(request.getTopic().getPartitions())
                .setReplicationFactor(request.getTopic().getReplicationFactor())
                .putAllConfigs(request.getTopic().getConfigsMap())
                .addAllAssignments(assignments(request))
                .build();
        var plan = new NewTopic(
                draft.image(), topic, BrokerConfigs.topicDefaults(draft.image().brokerConfigs(), defaults));
        Optional<FlotillaError> invalid = plan.validate()
                .or(() -> checkOtherRestores(state))
                .or(() -> CreateTopics.place(
                        draft, plan, new PartitionLimit(draft.image()), plan.partitionCount(), seed));
        if (invalid.isEmpty()) {
            draft.add(new TopicRestoreSet(id, state));
        }
        return invalid;
    }

    /** A move deletes the segments that another restore from the same trash would read. */
    private Optional<FlotillaError> checkOtherRestores(TopicRestore state) {
        if (draft.image().featureLevel() < FeatureRange.BOUND_QUEUES
                || !state.checkpoint().startsWith(TrashRules.SOURCE_PREFIX)) {
            return Optional.empty();
        }
        boolean moves = state.checkpoint().startsWith(TrashRules.MOVE_PREFIX);
        return draft.image().topics().byName().values().stream()
                .filter(other -> TrashRules.isRestoring(other) && (moves || TrashRules.isMoving(other)))
                .filter(other -> other.restore().orElseThrow().sourceId().equals(state.sourceId()))
                .findFirst()
                .flatMap(other -> refused(
                        ErrorCode.POLICY_VIOLATION,
                        "these records are already being restored as topic '" + other.name()
                                + "'; to complete that restore, repeat the command with --as " + other.name()));
    }

    private List<AssignedReplicas> assignments(CreateRestoredTopic request) {
        return draft.image().featureLevel() < FeatureRange.BOUND_QUEUES
                ? List.of()
                : request.getTopic().getAssignmentsList().stream()
                        .map(assigned -> AssignedReplicas.newBuilder()
                                .setPartition(assigned.getPartition())
                                .addAllBrokerIds(assigned.getBrokerIdsList())
                                .build())
                        .toList();
    }

    /** No leader epoch holds both restored and new records. */
    private Optional<FlotillaError> complete() {
        TopicImage topic = draft.image().topics().withId(id).orElse(null);
        List<Long> starts = draft.image().featureLevel() < FeatureRange.RESTORED_START_OFFSETS
                ? List.of()
                : operation.getStartOffsetsList();
        if (topic == null) {
            return refused(ErrorCode.UNKNOWN_TOPIC_ID, "there is no topic with id " + id);
        } else if (topic.restore().isEmpty()) {
            return refused(ErrorCode.POLICY_VIOLATION, "topic '" + topic.name() + "' is not being restored");
        } else if (starts.size() > topic.partitions().size() || starts.stream().anyMatch(start -> start < 0)) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "the request has " + starts.size() + " start offsets, of which the lowest is "
                            + Collections.min(starts) + "; topic '" + topic.name() + "' takes up to "
                            + topic.partitions().size() + ", each at least 0");
        } else if (topic.isRestoring()) {
            draft.add(new TopicRestoreSet(id, topic.restore().orElseThrow().completed(starts)));
            draft.changePartitions(
                    topic,
                    (settings, state) ->
                            Optional.of(draft.changeOf(settings, state).bumpLeaderEpoch()));
        }
        return Optional.empty();
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
