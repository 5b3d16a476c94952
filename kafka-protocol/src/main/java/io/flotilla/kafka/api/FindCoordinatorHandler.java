package io.flotilla.kafka.api;

import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.GroupCoordinator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles FindCoordinator.
 *
 * @param unsupported the error for a transactional id
 */
record FindCoordinatorHandler(KafkaContext context, Errors unsupported) {
    static final String NO_TRANSACTIONS = "Flotilla does not support transactions; unset transactional.id";

    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final short BATCHED_VERSION = 4;
    private static final int GROUPS_PER_CALL_MAX = 1_000;

    CompletableFuture<FindCoordinatorResponseData> handle(KafkaRequest request, CallContext caller) {
        FindCoordinatorRequestData body = request.body(FindCoordinatorRequestData.class);
        if (request.version() >= BATCHED_VERSION) {
            return find(body.keyType(), body.coordinatorKeys(), caller)
                    .thenApply(found -> new FindCoordinatorResponseData().setCoordinators(found));
        }
        return find(body.keyType(), List.of(body.key()), caller)
                .thenApply(found -> found.get(0))
                .thenApply(found -> new FindCoordinatorResponseData()
                        .setErrorCode(found.errorCode())
                        .setErrorMessage(found.errorMessage())
                        .setNodeId(found.nodeId())
                        .setHost(found.host())
                        .setPort(found.port()));
    }

    private CompletableFuture<List<Coordinator>> find(byte type, List<String> keys, CallContext caller) {
        if (type != GROUP) {
            String message = type == TRANSACTION ? NO_TRANSACTIONS : "Flotilla has no coordinator of type " + type;
            Errors error = type == TRANSACTION ? unsupported : Errors.INVALID_REQUEST;
            return CompletableFuture.completedFuture(
                    keys.stream().map(key -> failed(key, error, message)).toList());
        }
        return Chunks.run(
                keys,
                GROUPS_PER_CALL_MAX,
                chunk -> context.groups()
                        .findCoordinators(
                                FindCoordinatorsRequest.newBuilder()
                                        .addAllGroups(chunk)
                                        .build(),
                                true,
                                caller)
                        .handle((found, failure) -> failure == null
                                ? found.getCoordinatorsList().stream()
                                        .map(this::coordinator)
                                        .toList()
                                : chunk.stream()
                                        .map(key -> failed(key, KafkaErrors.of(failure)))
                                        .toList()));
    }

    private Coordinator coordinator(GroupCoordinator found) {
        if (found.hasError()) {
            return failed(found.getGroup(), KafkaErrors.of(found.getError()));
        }
        if (found.getEndpoint().isEmpty()) {
            return failed(found.getGroup(), Errors.COORDINATOR_NOT_AVAILABLE, "the coordinator is not registered");
        }
        if (context.apis().isolation().isIsolatedCoordinator(context.image(), found.getGroup())) {
            return failed(
                    found.getGroup(),
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "this broker has lost contact with the cluster; another broker may be the coordinator now");
        }
        Endpoint endpoint = Endpoint.parse(found.getEndpoint());
        return new Coordinator()
                .setKey(found.getGroup())
                .setErrorMessage(null)
                .setNodeId(found.getBrokerId())
                .setHost(endpoint.host())
                .setPort(endpoint.port());
    }

    private static Coordinator failed(String key, FlotillaError error) {
        return failed(key, KafkaErrors.ofCoordinator(error), KafkaErrors.message(error));
    }

    private static Coordinator failed(String key, Errors error, String message) {
        return new Coordinator()
                .setKey(key)
                .setErrorCode(error.code())
                .setErrorMessage(message)
                .setNodeId(-1)
                .setPort(-1);
    }
}
