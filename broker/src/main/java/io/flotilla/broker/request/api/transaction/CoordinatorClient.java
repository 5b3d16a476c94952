package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.ResolveRequest;
import io.flotilla.proto.internal.v1.ResolveResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a participant's requests to transaction coordinators. Enlistments of one producer that arrive in the same loop
 * iteration share a request, and so one record. Thread-safe.
 */
public final class CoordinatorClient implements TransactionClient, LoopMember {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorClient.class);

    private final Router<?, ?> router;
    private final GrpcPeerClient peers;
    private final Loop loop;
    /** Loop thread only. */
    private final Map<Key, Batch> unsent = new LinkedHashMap<>();

    private record Key(String transactionalId, ProducerIdAndEpoch producer) {}

    private record Caller(LongConsumer onPermitted, ResultCallback<Long> callback) {}

    private static final class Batch {
        final List<Caller> callers = new ArrayList<>();
        Participants participants = Participants.NONE;
    }

    /** @param router finds transaction coordinators */
    public CoordinatorClient(Router<?, ?> router, GrpcPeerClient peers, Loop loop) {
        this.router = router;
        this.peers = peers;
        this.loop = loop;
    }

    @Override
    public void enlist(Enlistment request, LongConsumer onPermitted, ResultCallback<Long> callback) {
        var caller = new Caller(onPermitted, callback);
        if (request.verifyOnly()) { // alone, or one partition that the client did not add would fail the others
            send(request, List.of(caller));
            return;
        }
        loop.execute(() -> {
            Batch batch =
                    unsent.computeIfAbsent(new Key(request.transactionalId(), request.producer()), key -> new Batch());
            batch.participants = batch.participants.plus(request.participants());
            batch.callers.add(caller);
            loop.markDirty(this);
        });
    }

    @Override
    public void afterIteration(long nowNanos) {
        unsent.forEach((key, batch) ->
                send(new Enlistment(key.transactionalId(), key.producer(), batch.participants, false), batch.callers));
        unsent.clear();
    }

    @Override
    public boolean onTick(long nowNanos) {
        return false;
    }

    private void send(Enlistment request, List<Caller> callers) {
        String id = request.transactionalId();
        EnlistRequest message = EnlistRequest.newBuilder()
                .setProducer(TransactionSerde.message(id, request.producer()))
                .setParticipants(TransactionSerde.message(request.participants()))
                .setVerifyOnly(request.verifyOnly())
                .setRevision(router.image().revision())
                .build();
        var permit = new CompletableFuture<EnlistResponse>();
        var permitted = permit.thenAccept(response -> {
            if (response != null) {
                callers.forEach(
                        caller -> runCallback(() -> caller.onPermitted().accept(response.getTransactionNumber())));
            }
        });
        var method = peers.streaming(
                TransactionCoordinationServiceGrpc.getEnlistMethod(), EnlistResponse::getConfirmed, permit::complete);
        var number = router.with(method)
                .toExisting(id, message, Router.TIMEOUT_MS)
                .thenApply(EnlistResponse::getTransactionNumber);
        // A move fails the call on another thread, and no caller may be permitted after it has heard of a failure.
        var unusedEnd = number.whenComplete((confirmed, failure) -> permit.complete(null));
        var unused = permitted.thenRun(() -> callers.forEach(caller -> forward(number, caller.callback())));
    }

    @Override
    public void resolve(OpenWrites writes, ResultCallback<Boolean> callback) {
        int partition = TransactionalProducerIds.partitionOf(writes.producer().id());
        // A metadata recovery can lose __transaction_state. No coordinator will then ever send a marker.
        if (MetadataImage.recoveriesBefore(router.image().revision()) > 0
                && router.locator().locatePartition(partition).isEmpty()) {
            callback.onResult(true);
            return;
        }
        ResolveRequest request = ResolveRequest.newBuilder()
                .setProducer(TransactionSerde.message(writes.producer()))
                .setTransactionNumber(writes.number())
                .setParticipants(TransactionSerde.message(writes.participant()))
                .setRevision(router.image().revision())
                .build();
        forward(
                router.with(peers.method(TransactionCoordinationServiceGrpc.getResolveMethod()))
                        .toShard(partition, request, Router.TIMEOUT_MS)
                        .thenApply(ResolveResponse::getAbort),
                callback);
    }

    private static <T> void forward(CompletableFuture<T> result, ResultCallback<T> callback) {
        var unused = result.whenComplete((value, failure) -> {
            if (failure == null) {
                runCallback(() -> callback.onResult(value));
            } else {
                runCallback(() -> callback.onFailure(StatusErrors.ofFailure(failure)));
            }
        });
    }

    /** A future would hide the exception, and leave the request's other callers without a result. */
    private static void runCallback(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error e) {
            LOG.error("unexpected error while handling a transaction coordinator's response", e);
        }
    }
}
