package io.flotilla.kafka.api.metadata;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.MetadataImage;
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
 * @param unsupported the error for a transactional id below the feature level of transactions
 */
public record FindCoordinatorHandler(KafkaContext context, StaleMetadataFilter staleMetadata, Errors unsupported) {

    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final short BATCHED_VERSION = 4;
    private static final int GROUPS_PER_CALL_MAX = 1_000;

    public CompletableFuture<FindCoordinatorResponseData> handle(KafkaRequest request, CallContext caller) {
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
        if (type == TRANSACTION) {
            return CompletableFutures.allAsList(keys.stream()
                    .map(id -> findTransactionCoordinator(id, caller))
                    .toList());
        } else if (type != GROUP) {
            String message = "Flotilla has no coordinator of type " + type;
            return CompletableFuture.completedFuture(keys.stream()
                    .map(key -> failed(key, Errors.INVALID_REQUEST, message))
                    .toList());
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

    private CompletableFuture<Coordinator> findTransactionCoordinator(String id, CallContext caller) {
        return context.transactions().findCoordinator(id, caller).handle((brokerId, failure) -> {
            if (failure == null) {
                return coordinator(InternalTopics.TRANSACTION_STATE, id, brokerId);
            }
            FlotillaError error = KafkaErrors.of(failure);
            return error.code() == ErrorCode.UNSUPPORTED_VERSION
                    ? failed(id, unsupported, KafkaErrors.message(error))
                    : failed(id, error);
        });
    }

    private Coordinator coordinator(GroupCoordinator found) {
        return found.hasError()
                ? failed(found.getGroup(), KafkaErrors.of(found.getError()))
                : coordinator(InternalTopics.CONSUMER_OFFSETS, found.getGroup(), found.getBrokerId());
    }

    private Coordinator coordinator(String topic, String key, int brokerId) {
        MetadataImage image = context.image();
        if (staleMetadata.redirectsCoordinator(image, topic, key)) {
            return failed(
                    key,
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "this broker has lost contact with the cluster; another broker may be the coordinator now");
        }
        return image.brokers()
                .broker(brokerId)
                .flatMap(broker -> LiveBroker.evenIfFenced(broker, context.listener()))
                .map(broker -> new Coordinator()
                        .setKey(key)
                        .setErrorMessage(null)
                        .setNodeId(brokerId)
                        .setHost(broker.host())
                        .setPort(broker.port()))
                .orElseGet(() -> failed(
                        key,
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator is not registered with listener "
                                + context.listener().name()));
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
