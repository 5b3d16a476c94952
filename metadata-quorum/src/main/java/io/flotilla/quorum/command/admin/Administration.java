package io.flotilla.quorum.command.admin;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeOperation.OperationCase;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;

/**
 * Decides any administrative operation. A retry with the same request id gets the original result, so that a client
 * that lost the response does not get an "already exists" error.
 */
public final class Administration {
    /** Larger results are not cached for retries, so a non-idempotent operation is limited to this many items. */
    private static final int CACHED_RESULTS_MAX = 1000;

    private Administration() {}

    record Result(AdministrativeResult.Builder result, int itemCount) {}

    public static Decision decide(MetadataImage image, Command command) {
        AdministrativeOperation operation = command.getAdminister();
        ResponseCache cache = new ResponseCache(operation.getRequestId());
        Optional<byte[]> cached = cache.response(image);
        if (cached.isPresent()) {
            AdministrativeResult first = ResponseCache.read(AdministrativeResult.parser(), cached.get());
            if (first.getResultCase().getNumber()
                    != operation.getOperationCase().getNumber()) {
                throw new IllegalArgumentException("the request id was already used for a different request type");
            }
            return Decision.response(result(first));
        }
        return rejection(image, operation).orElseGet(() -> decide(image, command, cache));
    }

    private static Decision decide(MetadataImage image, Command command, ResponseCache cache) {
        AdministrativeOperation operation = command.getAdminister();
        Draft draft = new Draft(image);
        Result outcome;
        switch (operation.getOperationCase()) {
            case ELECT_LEADERS -> outcome = ElectLeaders.decide(draft, operation.getElectLeaders());
            case ALTER_CONFIGS -> {
                outcome = AlterConfigs.decide(draft, operation.getAlterConfigs());
                if (operation.getAlterConfigs().getValidateOnly()) {
                    return unchanged(image, outcome);
                }
            }
            case CREATE_PARTITIONS -> {
                outcome = CreatePartitions.decide(draft, operation.getCreatePartitions(), command.getSeed());
                if (operation.getCreatePartitions().getValidateOnly()) {
                    return unchanged(image, outcome);
                }
            }
            case ALTER_PARTITION_REASSIGNMENTS ->
                outcome = ReassignPartitions.decide(draft, operation.getAlterPartitionReassignments());
            case UPDATE_FEATURES -> {
                outcome = UpdateFeatures.decide(draft, operation);
                if (operation.getUpdateFeatures().getValidateOnly()) {
                    return unchanged(image, outcome);
                }
            }
            case ALTER_SECURITY -> outcome = AlterSecurity.decide(draft, operation.getAlterSecurity());
            case GROW_OFFSETS_TOPIC -> outcome = GrowInternalTopic.decide(draft, operation.getGrowOffsetsTopic());
            case REBALANCE -> outcome = RequestRebalance.decide(draft, operation.getRebalance());
            case UNREGISTER_BROKER -> outcome = UnregisterBroker.decide(draft, operation.getUnregisterBroker());
            case REMOTE_STORAGE -> outcome = AlterRemoteStorage.decide(draft, operation.getRemoteStorage());
            case MIRROR -> {
                AlterMirror change = new AlterMirror(draft, operation.getMirror());
                Optional<FlotillaError> invalid =
                        change.decide(command.getTopicDefaults(), command.getSeed(), command.getNowMs());
                if (invalid.isPresent()) {
                    return Decision.reject(invalid.get());
                }
                outcome = change.result();
            }
            case TOPIC_RESTORE -> {
                RestoreTopic step = new RestoreTopic(draft, operation.getTopicRestore());
                Optional<FlotillaError> invalid = step.decide(command.getTopicDefaults(), command.getSeed());
                if (invalid.isPresent()) {
                    return Decision.reject(invalid.get());
                }
                outcome = step.result();
            }
            default -> {
                return Decision.reject(ErrorCode.INVALID_REQUEST, "this version does not support the operation type");
            }
        }
        AdministrativeResult result =
                outcome.result().setRevision(draft.revision()).build();
        if (outcome.itemCount() <= CACHED_RESULTS_MAX) {
            cache.put(draft, result);
        }
        return draft.accept(result(result));
    }

    /** Returns a rejection of the whole operation, or empty if it may proceed. */
    private static Optional<Decision> rejection(MetadataImage image, AdministrativeOperation operation) {
        int level = switch (operation.getOperationCase()) {
            case ALTER_SECURITY -> FeatureRange.SECURITY;
            case GROW_OFFSETS_TOPIC -> FeatureRange.KAFKA_PARITY;
            case REBALANCE, UNREGISTER_BROKER -> FeatureRange.BROKER_REMOVAL;
            case MIRROR -> FeatureRange.MIRRORS;
            // The restore of an offline backup sets a hold at any level, and this operation ends it.
            case REMOTE_STORAGE -> ExpiryHold.isIn(image) ? 0 : FeatureRange.REMOTE_STORAGE;
            case TOPIC_RESTORE -> FeatureRange.TOPIC_RESTORE;
            default -> FeatureRange.OPERATIONS;
        };
        if (image.featureLevel() < level && operation.getOperationCase() != OperationCase.UPDATE_FEATURES) {
            return Optional.of(Decision.reject(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "the cluster runs at feature level " + image.featureLevel() + ", and this needs level "
                            + level + "; raise it with 'flotilla features --upgrade' once every node"
                            + " runs this version"));
        }
        if (operation.hasRebalance()) {
            return RequestRebalance.validate(image, operation.getRebalance()).map(Decision::reject);
        } else if (operation.hasUnregisterBroker()) {
            return UnregisterBroker.validate(image, operation.getUnregisterBroker())
                    .map(Decision::reject);
        }
        int changeCount = operation.getCreatePartitions().getTopicsCount()
                + operation.getAlterPartitionReassignments().getReassignmentsCount()
                + AlterSecurity.entries(operation.getAlterSecurity());
        return changeCount <= CACHED_RESULTS_MAX
                ? Optional.empty()
                : Optional.of(Decision.reject(
                        ErrorCode.INVALID_REQUEST,
                        changeCount + " changes were requested, but " + CACHED_RESULTS_MAX
                                + " is the limit; send the rest in another request"));
    }

    private static Decision unchanged(MetadataImage image, Result outcome) {
        return Decision.response(
                result(outcome.result().setRevision(image.revision()).build()));
    }

    private static CommandResult result(AdministrativeResult result) {
        return CommandResult.newBuilder().setAdminister(result).build();
    }
}
