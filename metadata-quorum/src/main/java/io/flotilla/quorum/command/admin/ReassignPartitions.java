package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.PartitionReassignment;
import io.flotilla.proto.v1.PartitionReassignmentResult;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;

/** Starts, changes and cancels reassignments, each partition independently. */
final class ReassignPartitions {
    private ReassignPartitions() {}

    static Administration.Result decide(Draft draft, AlterPartitionReassignmentsRequest request) {
        AlterPartitionReassignmentsResponse.Builder response = AlterPartitionReassignmentsResponse.newBuilder();
        PartitionLimit limit = new PartitionLimit(draft.image());
        for (PartitionReassignment requested : request.getReassignmentsList()) {
            PartitionReassignmentResult.Builder result = PartitionReassignmentResult.newBuilder()
                    .setTopic(requested.getTopic())
                    .setPartition(requested.getPartition());
            reassign(draft, requested, limit).map(Errors::toStoredMessage).ifPresent(result::setError);
            response.addResults(result);
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setAlterPartitionReassignments(response.setRevision(draft.revision())),
                response.getResultsCount());
    }

    private static Optional<FlotillaError> reassign(
            Draft draft, PartitionReassignment requested, PartitionLimit limit) {
        Optional<PartitionState> found =
                NamedPartitions.find(draft.image(), requested.getTopic(), requested.getPartition());
        if (found.isEmpty()) {
            return Optional.of(NamedPartitions.missing(draft.image(), requested.getTopic(), requested.getPartition()));
        }
        PartitionState state = found.get();
        boolean cancels = requested.getTargetCount() == 0;
        if (cancels && !state.plan().reassigns()) {
            return refused(
                    ErrorCode.NO_REASSIGNMENT_IN_PROGRESS,
                    "partition " + requested.getPartition() + " of topic '" + requested.getTopic()
                            + "' is not being moved");
        }
        List<Integer> target = cancels ? state.originalReplicas() : requested.getTargetList();
        Optional<String> invalid = Assignments.validate(draft.image(), target, state.replicaIds());
        if (invalid.isPresent()) {
            return refused(
                    ErrorCode.INVALID_REPLICA_ASSIGNMENT,
                    "partition " + requested.getPartition() + " of topic '" + requested.getTopic() + "': "
                            + invalid.get());
        }
        List<Integer> adding =
                target.stream().filter(id -> state.replica(id).isEmpty()).toList();
        Optional<FlotillaError> overLimit = limit.reserve(requested.getTopic(), List.of(adding));
        if (overLimit.isPresent()) {
            return overLimit;
        }
        TopicImage topic = draft.image().topics().named(requested.getTopic()).orElseThrow();
        draft.apply(
                topic,
                requested.getPartition(),
                draft.changeOf(topic.settings(), state).reassigns(target, draft.nextRevision()));
        return Optional.empty();
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
