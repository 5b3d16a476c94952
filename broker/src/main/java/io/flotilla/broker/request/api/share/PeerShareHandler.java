package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.ShareDecision;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AcknowledgeRecords;
import io.flotilla.proto.internal.v1.ListedShareWorkers;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.LockAcknowledgement;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AcknowledgeResponse;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Handles the share requests of brokers, as a coordinator or as a partition leader. Thread-safe; never blocks. */
public record PeerShareHandler(
        GroupCoordinatorService coordinator,
        SharePartitionManager partitions,
        LogReaders readers,
        MemoryPool readMemory,
        ShareWorkers workers) {

    /** Fails with a FlotillaException. Completing the result cancels a request for records, and undoes its locks. */
    public CompletableFuture<ShareResponse> handle(ShareRequest request) {
        return handle(request, CompletableFuture.completedFuture(true));
    }

    /** @param sent completes when the transport no longer holds the response, whose records count until then */
    public CompletableFuture<ShareResponse> handle(ShareRequest request, CompletableFuture<?> sent) {
        String group = request.getGroup();
        ShareResponse.Builder response = ShareResponse.newBuilder();
        return switch (request.getKindCase()) {
            case LOAD ->
                load(group, request.getLoad())
                        .thenApply(loaded -> response.setLoaded(loaded).build());
            case WRITE ->
                submit(group, (groups, now) -> groups.write(group, request.getWrite()))
                        .thenApply(written -> response.setWritten(written).build());
            case READ_FINISHED ->
                submit(group, (groups, now) -> groups.readFinished(group, request.getReadFinished()))
                        .thenApply(finished -> response.setFinished(finished).build());
            case ACQUIRE -> {
                if (request.getAcquire().hasWorker()) {
                    workers.onRequest(group, request.getAcquire().getWorker());
                }
                yield new RecordDelivery(this, group, request.getAcquire(), sent).start();
            }
            case LIST_WORKERS ->
                CompletableFuture.completedFuture(
                        response.setWorkers(ListedShareWorkers.newBuilder().addAllWorkers(workers.list(group)))
                                .build());
            case ACKNOWLEDGE ->
                acknowledge(group, request.getAcknowledge())
                        .thenApply(results -> response.setAcknowledged(results).build());
            case LIST,
                    DESCRIBE,
                    RESET,
                    DELETE_TOPICS,
                    DELETE,
                    REDRIVEN,
                    UNLOAD,
                    READ_RECORD,
                    READ_DEAD_LETTERS,
                    REOPEN,
                    PURGE,
                    CANCEL,
                    LOCK_RECORD,
                    RETRY_FAILED,
                    EXPORT_STATE,
                    IMPORT_STATE -> new ShareAdminHandler(coordinator, partitions, group).handle(request);
            case KIND_NOT_SET ->
                CompletableFuture.failedFuture(
                        FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the request specifies no operation")
                                .exception());
        };
    }

    private CompletableFuture<LoadedShareState> load(String group, LoadShareState request) {
        return CallbackFuture.of(reply -> coordinator.submitShare(
                group, request.getPrincipal(), (groups, now) -> groups.load(group, request), reply));
    }

    private <R> CompletableFuture<R> submit(
            String group, BiFunction<ShareGroups, EventTime, ShareDecision<R>> operation) {
        return CallbackFuture.of(reply -> coordinator.submitShare(group, operation, reply));
    }

    private CompletableFuture<AcknowledgeResponse> acknowledge(String group, AcknowledgeRecords request) {
        return partitions.update(
                group, ShareGroups.partitionId(request.getPartition()), request.getDeferrable(), (state, now) -> {
                    state.progress().keepFailed(); // below feature level 18, a new leader does not know it yet
                    AcknowledgeResponse.Builder response = AcknowledgeResponse.newBuilder();
                    for (LockAcknowledgement ack : request.getAcknowledgementsList()) {
                        response.addResults(state.locks()
                                .acknowledge(
                                        new LockAck(
                                                ack.getOffset(),
                                                ack.getLockId(),
                                                action(ack.getType()),
                                                ack.hasDelayMs() ? ack.getDelayMs() : LockAck.DEFAULT_DELAY,
                                                ack.getReason(),
                                                request.getStreamBrokerEpoch()),
                                        now)
                                .map(error -> AcknowledgeResult.newBuilder()
                                        .setError(Errors.toMessage(error))
                                        .build())
                                .orElse(AcknowledgeResult.getDefaultInstance()));
                    }
                    return response.build();
                });
    }

    private static LockAction action(AcknowledgeType type) {
        return switch (type) {
            case ACKNOWLEDGE_TYPE_ACCEPT -> LockAction.ACCEPT;
            case ACKNOWLEDGE_TYPE_RELEASE -> LockAction.RELEASE;
            case ACKNOWLEDGE_TYPE_REJECT -> LockAction.REJECT;
            case ACKNOWLEDGE_TYPE_RENEW -> LockAction.RENEW;
            case ACKNOWLEDGE_TYPE_POSTPONE -> LockAction.POSTPONE;
            case ACKNOWLEDGE_TYPE_UNSPECIFIED, UNRECOGNIZED -> LockAction.UNDO;
        };
    }
}
