package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.AddedPartition;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreatePartitionsResult;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Adds partitions to topics, each topic independently. */
final class CreatePartitions {
    private CreatePartitions() {}

    /** @param seed randomizes replica placement */
    static Administration.Result decide(Draft draft, CreatePartitionsRequest request, long seed) {
        CreatePartitionsResponse.Builder response = CreatePartitionsResponse.newBuilder();
        Set<String> names = new TreeSet<>();
        PartitionLimit limit = new PartitionLimit(draft.image());
        int before = draft.image().topics().partitionCount();
        for (int i = 0; i < request.getTopicsCount(); i++) {
            NewPartitions requested = request.getTopics(i);
            TopicsImage topics = draft.image().topics();
            Optional<FlotillaError> invalid = names.add(requested.getTopic())
                    ? topics.named(requested.getTopic())
                            .filter(TopicImage::isReadOnly)
                            .map(topic -> topic.isMirrored()
                                    ? AlterMirror.copiedByMirror(topic, "the partition count")
                                    : topic.readOnlyError().orElseThrow())
                    : Optional.of(NewTopic.duplicateName(requested.getTopic()));
            if (invalid.isEmpty()) {
                invalid = add(draft, requested, limit, topics.partitionCount() - before, seed + i);
            }
            CreatePartitionsResult.Builder result =
                    CreatePartitionsResult.newBuilder().setTopic(requested.getTopic());
            invalid.map(Errors::toStoredMessage).ifPresent(result::setError);
            response.addResults(result);
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setCreatePartitions(response.setRevision(
                                request.getValidateOnly() ? draft.nextRevision() - 1 : draft.revision())),
                response.getResultsCount());
    }

    /** Adds all of one topic's new partitions, or none and returns the error. */
    static Optional<FlotillaError> add(
            Draft draft, NewPartitions requested, PartitionLimit limit, int createdSoFar, long seed) {
        Optional<FlotillaError> invalid = validate(draft, requested, createdSoFar);
        List<List<Integer>> placed = invalid.isEmpty() ? place(draft, requested, seed) : List.of();
        invalid = invalid.or(() -> limit.reserveNew(requested.getTopic(), placed));
        if (invalid.isEmpty()) {
            create(draft, requested.getTopic(), placed);
        }
        return invalid;
    }

    private static List<List<Integer>> place(Draft draft, NewPartitions requested, long seed) {
        TopicImage topic = draft.image().topics().named(requested.getTopic()).orElseThrow();
        int added = requested.getCount() - topic.partitions().size();
        return requested.getAssignmentsCount() > 0
                ? requested.getAssignmentsList().stream()
                        .sorted((a, b) -> Integer.compare(a.getPartition(), b.getPartition()))
                        .map(AddedPartition::getBrokerIdsList)
                        .toList()
                : AutomaticAssignment.assign(draft.image(), added, replicationFactor(topic), seed);
    }

    private static void create(Draft draft, String name, List<List<Integer>> placed) {
        TopicImage topic = draft.image().topics().named(name).orElseThrow();
        int present = topic.partitions().size();
        for (int i = 0; i < placed.size(); i++) {
            PartitionState state = CreateTopics.newPartition(draft, topic.settings(), placed.get(i));
            state = NewHistory.ofAddedPartition(draft.image(), state);
            draft.add(new PartitionSet(topic.id(), present + i, state));
            if (state.leaderEpoch() > 0) { // a partition that a recovery dropped may have left a manifest
                draft.onPossibleLoss(topic, present + i, state);
            }
        }
    }

    private static int replicationFactor(TopicImage topic) {
        return topic.partitions().get(0).replicationFactor();
    }

    private static Optional<FlotillaError> validate(Draft draft, NewPartitions requested, int createdSoFar) {
        Optional<TopicImage> found = draft.image().topics().named(requested.getTopic());
        if (found.isEmpty()) {
            return refused(
                    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic named '" + requested.getTopic() + "'");
        }
        TopicImage topic = found.get();
        if (draft.image().isInternalTopic(topic.name())) { // coordinator keys map to its partitions by their hash
            return refused(
                    ErrorCode.POLICY_VIOLATION,
                    "topic '" + topic.name() + "' is internal; its partition count is fixed");
        }
        if (topic.partitions().stream().anyMatch(state -> state.plan().reassigns())) {
            return refused(
                    ErrorCode.REASSIGNMENT_IN_PROGRESS,
                    "partitions of topic '" + topic.name()
                            + "' are being moved; wait for the reassignment or cancel it");
        }
        int present = topic.partitions().size();
        if (requested.getCount() <= present || requested.getCount() > TopicImage.PARTITIONS_MAX) {
            return refused(
                    ErrorCode.INVALID_PARTITIONS,
                    "topic '" + topic.name() + "' has " + present + " partitions and cannot have "
                            + requested.getCount() + "; ask for more than " + present + " and at most "
                            + TopicImage.PARTITIONS_MAX);
        }
        if (createdSoFar + requested.getCount() - present > NewTopic.PARTITIONS_PER_REQUEST_MAX) {
            return Optional.of(NewTopic.tooManyPartitions());
        }
        return requested.getAssignmentsCount() > 0
                ? validateAssignments(draft, topic, requested)
                : AutomaticAssignment.check(draft.image(), replicationFactor(topic));
    }

    private static Optional<FlotillaError> validateAssignments(Draft draft, TopicImage topic, NewPartitions requested) {
        int first = topic.partitions().size();
        TreeSet<Integer> seen = new TreeSet<>();
        for (AddedPartition added : requested.getAssignmentsList()) {
            int number = added.getPartition();
            if (number < first || number >= requested.getCount() || !seen.add(number)) {
                return assignmentRefused(
                        topic,
                        "must name the partitions " + first + " to " + (requested.getCount() - 1)
                                + " once each; partition " + number + " does not fit");
            }
            if (added.getBrokerIdsCount() != replicationFactor(topic)) {
                return assignmentRefused(
                        topic,
                        "must give every partition " + replicationFactor(topic) + " replicas, as the topic has;"
                                + " partition " + number + " gets " + added.getBrokerIdsCount());
            }
            Optional<String> invalid = Assignments.validateNew(draft.image(), added.getBrokerIdsList());
            if (invalid.isPresent()) {
                return assignmentRefused(topic, "do not fit: partition " + number + ": " + invalid.get());
            }
        }
        return seen.size() == requested.getCount() - first
                ? Optional.empty()
                : assignmentRefused(
                        topic,
                        "must name the partitions " + first + " to " + (requested.getCount() - 1) + "; only " + seen
                                + " are there");
    }

    private static Optional<FlotillaError> assignmentRefused(TopicImage topic, String what) {
        return refused(ErrorCode.INVALID_REPLICA_ASSIGNMENT, "assignments of topic '" + topic.name() + "' " + what);
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
