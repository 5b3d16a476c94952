package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.broker.coordinator.transaction.TransactionCoordinatorService;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.Transaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import io.flotilla.proto.internal.v1.ResolveRequest;
import io.flotilla.proto.internal.v1.ResolveResponse;
import io.flotilla.proto.internal.v1.WriteMarkersRequest;
import io.flotilla.proto.internal.v1.WriteMarkersResponse;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Handles the transaction requests of other brokers, as a coordinator or as a participant. Thread-safe; never blocks.
 */
public final class PeerTransactionHandler {
    private final TransactionCoordinatorService coordinator;
    private final GroupCoordinatorService groups;
    private final TransactionDescriptions descriptions;
    private final Function<PartitionId, Optional<Partition>> partitions;

    /** @param partitions finds a local replica */
    public PeerTransactionHandler(
            TransactionCoordinatorService coordinator,
            GroupCoordinatorService groups,
            TransactionDescriptions descriptions,
            Function<PartitionId, Optional<Partition>> partitions) {
        this.coordinator = coordinator;
        this.groups = groups;
        this.descriptions = descriptions;
        this.partitions = partitions;
    }

    /** Calls {@code onResult} for each response. Ends with a confirmed response or a failure. */
    public void enlist(EnlistRequest request, ResultCallback<EnlistResponse> callback) {
        var enlistment = new Enlistment(
                request.getProducer().getTransactionalId(),
                TransactionSerde.producer(request.getProducer()),
                TransactionSerde.participants(request.getParticipants()),
                request.getVerifyOnly());
        coordinator.enlist(
                enlistment,
                request.getRevision(),
                number -> callback.onResult(enlisted(number, false)),
                ResultCallback.of(number -> callback.onResult(enlisted(number, true)), callback::onFailure));
    }

    private static EnlistResponse enlisted(long number, boolean confirmed) {
        return EnlistResponse.newBuilder()
                .setTransactionNumber(number)
                .setConfirmed(confirmed)
                .build();
    }

    public CompletableFuture<ResolveResponse> resolve(ResolveRequest request) {
        var writes = new OpenWrites(
                TransactionSerde.producer(request.getProducer()),
                request.getTransactionNumber(),
                TransactionSerde.participants(request.getParticipants()));
        return CallbackFuture.<Boolean>of(reply -> coordinator.resolve(writes, request.getRevision(), reply))
                .thenApply(abort -> ResolveResponse.newBuilder().setAbort(abort).build());
    }

    public CompletableFuture<WriteMarkersResponse> writeMarkers(WriteMarkersRequest request, CallContext caller) {
        EndedTransaction ended = TransactionSerde.ended(request.getEnded());
        Transaction transaction = ended.transaction();
        ProducerIdAndEpoch producer = transaction.producer();
        var marker = new TransactionMarker(
                producer.id(),
                ended.markerEpoch(),
                ended.committed(),
                request.getCoordinatorEpoch(),
                producer.epoch(),
                transaction.number(),
                TransactionMarker.NO_OFFSET);
        List<CompletableFuture<Participants>> failures = new ArrayList<>();
        for (PartitionId id : transaction.participants().partitions()) {
            Participants participant = Participants.ofPartitions(List.of(id));
            failures.add(partitions
                    .apply(id)
                    .map(partition -> PeerTransactionHandler.<AppendResult>ifFailed(
                            participant, reply -> partition.writeMarker(marker, caller, reply)))
                    .orElseGet(() -> CompletableFuture.completedFuture(participant)));
        }
        var pending = new TransactionRef(producer.id(), producer.epoch(), transaction.number());
        for (String group : transaction.participants().groups()) {
            failures.add(PeerTransactionHandler.<Decision.Nothing>ifFailed(
                    Participants.ofGroup(group),
                    reply -> groups.submit(
                            group, (core, now) -> core.endTransaction(group, pending, ended.committed()), reply)));
        }
        return CompletableFutures.allAsList(failures)
                .thenApply(all -> WriteMarkersResponse.newBuilder()
                        .setFailed(TransactionSerde.message(all.stream().reduce(Participants.NONE, Participants::plus)))
                        .build());
    }

    /** Completes with the participant if the write fails, and with none otherwise. */
    private static <R> CompletableFuture<Participants> ifFailed(
            Participants participant, Consumer<ResultCallback<R>> write) {
        var failed = new CompletableFuture<Participants>();
        write.accept(
                ResultCallback.of(result -> failed.complete(Participants.NONE), error -> failed.complete(participant)));
        return failed;
    }

    public CompletableFuture<ForwardTransactionResponse> forward(ForwardTransactionRequest request) {
        return switch (request.getRequestCase()) {
            case INIT -> init(request);
            case END -> end(request);
            case LIST, DESCRIBE -> descriptions.handle(request);
            case REQUEST_NOT_SET ->
                throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the request specifies no operation")
                        .exception();
        };
    }

    private CompletableFuture<ForwardTransactionResponse> init(ForwardTransactionRequest request) {
        String id = request.getInit().getTransactionalId();
        int timeoutMs = request.getInit().getTimeoutMs();
        return withProducer(id, reply -> {
            if (request.hasSequence()) {
                coordinator.beginAttempt(id, timeoutMs, request.getSequence(), request.getPrincipal(), reply);
            } else {
                coordinator.init(
                        id,
                        timeoutMs,
                        ProducerIdAndEpoch.NONE,
                        request.getInit().getLock().getToken(),
                        request.getPrincipal(),
                        reply);
            }
        });
    }

    private CompletableFuture<ForwardTransactionResponse> end(ForwardTransactionRequest request) {
        TransactionalProducer producer = request.getEnd().getProducer();
        if (producer.getTransactionalId().isEmpty() && !request.getEnd().getCommit()) { // see KafkaTransactionApi.abort
            return withProducer("", reply -> coordinator.abort(TransactionSerde.producer(producer), reply));
        }
        var end = new TransactionCore.End(
                producer.getTransactionalId(),
                TransactionSerde.producer(producer),
                request.getEnd().getCommit(),
                true,
                request.hasSequence() ? request.getSequence() : null);
        return withProducer(end.id(), reply -> coordinator.end(end, reply));
    }

    private static CompletableFuture<ForwardTransactionResponse> withProducer(
            String id, Consumer<ResultCallback<ProducerIdAndEpoch>> request) {
        return CallbackFuture.of(request)
                .thenApply(producer -> producer.equals(ProducerIdAndEpoch.NONE)
                        ? ForwardTransactionResponse.getDefaultInstance()
                        : ForwardTransactionResponse.newBuilder()
                                .setProducer(TransactionSerde.message(id, producer))
                                .build());
    }
}
