package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.Enlistment;
import io.flotilla.broker.coordinator.transaction.core.OpenWrites;
import io.flotilla.broker.coordinator.transaction.core.Participants;
import io.flotilla.broker.coordinator.transaction.core.ProducerIdAndEpoch;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.peer.TransactionPeers;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TransactionClient;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.ResolveRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Sends a participant's requests to transaction coordinators. Enlistments of one producer that arrive in the same loop
 * iteration share a request, and so one record. Thread-safe.
 */
public final class CoordinatorClient implements TransactionClient, LoopMember {
    private final TransactionPeers peers;
    private final CoordinatorLocator locator;
    private final Supplier<MetadataImage> image;
    private final Loop loop;
    /** Loop thread only. */
    private final Map<Key, Batch> unsent = new LinkedHashMap<>();

    private record Key(String transactionalId, ProducerIdAndEpoch producer) {}

    private record Caller(LongConsumer onPermitted, ResultCallback<Long> callback) {}

    private static final class Batch {
        final List<Caller> callers = new ArrayList<>();
        Participants participants = Participants.NONE;
    }

    /** @param image the applied metadata */
    public CoordinatorClient(
            TransactionPeers peers, CoordinatorLocator locator, Supplier<MetadataImage> image, Loop loop) {
        this.peers = peers;
        this.locator = locator;
        this.image = image;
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
        Consumer<FlotillaError> onFailure =
                error -> callers.forEach(caller -> caller.callback().onFailure(error));
        String id = request.transactionalId();
        Optional<Integer> coordinator = leader(locator.locate(id));
        if (coordinator.isEmpty()) {
            onFailure.accept(locator.notCoordinator(id));
            return;
        }
        peers.enlist(
                coordinator.get(),
                EnlistRequest.newBuilder()
                        .setProducer(TransactionSerde.message(id, request.producer()))
                        .setParticipants(TransactionSerde.message(request.participants()))
                        .setVerifyOnly(request.verifyOnly())
                        .setRevision(image.get().revision()),
                ResultCallback.of(response -> callers.forEach(caller -> onEnlisted(caller, response)), onFailure));
    }

    private static void onEnlisted(Caller caller, EnlistResponse response) {
        if (response.getConfirmed()) {
            caller.callback().onResult(response.getTransactionNumber());
        } else {
            caller.onPermitted().accept(response.getTransactionNumber());
        }
    }

    @Override
    public void resolve(OpenWrites writes, ResultCallback<Boolean> callback) {
        int partition = TransactionalProducerIds.partitionOf(writes.producer().id());
        // A metadata recovery can lose __transaction_state. No coordinator will then ever send a marker.
        if (MetadataImage.recoveriesBefore(image.get().revision()) > 0
                && locator.locatePartition(partition).isEmpty()) {
            callback.onResult(true);
            return;
        }
        Optional<Integer> coordinator = leader(locator.locatePartition(partition));
        if (coordinator.isEmpty()) {
            callback.onFailure(locator.notCoordinatorOf(partition));
            return;
        }
        peers.resolve(
                coordinator.get(),
                ResolveRequest.newBuilder()
                        .setProducer(TransactionSerde.message(writes.producer()))
                        .setTransactionNumber(writes.number())
                        .setParticipants(TransactionSerde.message(writes.participant()))
                        .setRevision(image.get().revision()),
                ResultCallback.of(response -> callback.onResult(response.getAbort()), callback::onFailure));
    }

    static Optional<Integer> leader(Optional<CoordinatorLocator.Location> location) {
        return location.map(CoordinatorLocator.Location::state)
                .filter(PartitionState::hasLeader)
                .map(PartitionState::leader);
    }
}
