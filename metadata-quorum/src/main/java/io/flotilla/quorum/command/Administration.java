package io.flotilla.quorum.command;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeOperation.OperationCase;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.CommandResult;
import java.util.Optional;

/**
 * Decides any administrative operation. A retry with the same request id gets the original result, so that a client
 * that lost the response does not get an "already exists" error.
 */
final class Administration {
    /** Larger results are not cached for retries, so a non-idempotent operation is limited to this many items. */
    private static final int RESULTS_KEPT_MAX = 1000;

    private Administration() {}

    /** An operation's result and the number of items in it. */
    record Answer(AdministrativeResult.Builder result, int results) {}

    /** @param seed randomizes replica placement */
    static Decision decide(MetadataImage image, AdministrativeOperation operation, long seed) {
        AnsweredRequests requests = new AnsweredRequests(operation.getRequestId());
        Optional<byte[]> answered = requests.answer(image);
        if (answered.isPresent()) {
            AdministrativeResult first = AnsweredRequests.read(AdministrativeResult.parser(), answered.get());
            if (first.getResultCase().getNumber()
                    != operation.getOperationCase().getNumber()) {
                throw new IllegalArgumentException("the request id was already used for a different request type");
            }
            return Decision.answer(result(first));
        }
        Optional<Decision> refusal = refusal(image, operation);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        Draft draft = new Draft(image);
        Answer answer;
        switch (operation.getOperationCase()) {
            case ELECT_LEADERS -> answer = ElectLeaders.decide(draft, operation.getElectLeaders());
            case ALTER_CONFIGS -> {
                answer = AlterConfigs.decide(draft, operation.getAlterConfigs());
                if (operation.getAlterConfigs().getValidateOnly()) {
                    return unchanged(image, answer);
                }
            }
            case CREATE_PARTITIONS -> {
                answer = CreatePartitions.decide(draft, operation.getCreatePartitions(), seed);
                if (operation.getCreatePartitions().getValidateOnly()) {
                    return unchanged(image, answer);
                }
            }
            case ALTER_PARTITION_REASSIGNMENTS ->
                answer = ReassignPartitions.decide(draft, operation.getAlterPartitionReassignments());
            case UPDATE_FEATURES -> {
                answer = UpdateFeatures.decide(draft, operation.getUpdateFeatures());
                if (operation.getUpdateFeatures().getValidateOnly()) {
                    return unchanged(image, answer);
                }
            }
            case ALTER_SECURITY -> answer = AlterSecurity.decide(draft, operation.getAlterSecurity());
            case GROW_OFFSETS_TOPIC -> answer = GrowOffsetsTopic.decide(draft);
            default -> {
                return Decision.reject(ErrorCode.INVALID_REQUEST, "this version does not support the operation type");
            }
        }
        AdministrativeResult kept =
                answer.result().setRevision(draft.revision()).build();
        if (answer.results() <= RESULTS_KEPT_MAX) {
            requests.remember(draft, kept);
        }
        return draft.accept(result(kept));
    }

    /** Returns a rejection of the whole operation, or empty if it may proceed. */
    private static Optional<Decision> refusal(MetadataImage image, AdministrativeOperation operation) {
        int level = switch (operation.getOperationCase()) {
            case ALTER_SECURITY -> FeatureRange.SECURITY;
            case GROW_OFFSETS_TOPIC -> FeatureRange.KAFKA_PARITY;
            default -> FeatureRange.OPERATIONS;
        };
        if (image.featureLevel() < level && operation.getOperationCase() != OperationCase.UPDATE_FEATURES) {
            return Optional.of(Decision.reject(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "the cluster runs at feature level " + image.featureLevel() + ", and this needs level "
                            + level + "; raise it with 'flotilla features --upgrade' once every node"
                            + " runs this version"));
        }
        int wishes = operation.getCreatePartitions().getTopicsCount()
                + operation.getAlterPartitionReassignments().getReassignmentsCount()
                + AlterSecurity.entries(operation.getAlterSecurity());
        return wishes <= RESULTS_KEPT_MAX
                ? Optional.empty()
                : Optional.of(Decision.reject(
                        ErrorCode.INVALID_REQUEST,
                        wishes + " changes were requested, but " + RESULTS_KEPT_MAX
                                + " is the limit; send the rest in another request"));
    }

    private static Decision unchanged(MetadataImage image, Answer answer) {
        return Decision.answer(
                result(answer.result().setRevision(image.revision()).build()));
    }

    private static CommandResult result(AdministrativeResult result) {
        return CommandResult.newBuilder().setAdminister(result).build();
    }
}
