package io.flotilla.sim.queue;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** A worker that calls StreamService on random brokers, and acknowledges records by their receipts. */
abstract class StubWorker extends WorkerProcess {
    private static final int TRIES_MAX = 4;

    private final Map<Delivery, String> receipts = new HashMap<>();

    StubWorker(Setup setup) {
        super(setup);
    }

    /** Passes on the records of one Receive call; none if it fails. */
    final void receive(int recordsMax, int lockMs, Consumer<List<Delivery>> onRecords) {
        List<String> topics = topics();
        var from = group.isBound()
                ? ReceiveRequest.newBuilder().addQueues(group.name())
                : ReceiveRequest.newBuilder()
                        .setGroup(group.name())
                        .addAllTopics(random.nextInt(4) == 0 ? topics.subList(0, 1) : topics);
        var request = from.setMaxRecords(recordsMax)
                .setWaitMs(random.nextInt(4) * 1_000)
                .setLockMs(lockMs)
                .build();
        var sent = new Delivery.Request(nowMs(), lockMs, false);
        calls.rpc(broker(), StreamServiceGrpc.getReceiveMethod(), request)
                .send(response -> onRecords.accept(onReceived(response.getRecordsList(), sent)), error -> {
                    onError(error);
                    within(400, () -> onRecords.accept(List.of()));
                });
    }

    /** In random order. */
    final List<String> topics() {
        List<String> topics = new ArrayList<>(
                context.names().stream().map(PartitionName::topic).distinct().toList());
        Collections.shuffle(topics, random);
        return topics;
    }

    /** Any broker at first; then the coordinator, because a node that is not healed would time out many requests. */
    private Optional<PartitionId> broker() {
        return isHealed() ? checker.logs.statePartition(group) : Optional.empty();
    }

    final List<Delivery> onReceived(List<ReceivedRecord> records, Delivery.Request request) {
        List<Delivery> deliveries =
                records.stream().map(record -> onReceived(record, request)).toList();
        checker.afterResponse();
        return deliveries;
    }

    private Delivery onReceived(ReceivedRecord received, Delivery.Request request) {
        Receipt receipt = Receipt.decode(received.getReceipt()).orElseThrow();
        long offset = received.getRecord().getOffset();
        Delivery delivery =
                onDelivered(receipt.partition(), offset, receipt.lockId(), received.getDeliveryCount(), request);
        receipts.put(delivery, received.getReceipt());
        checker.onValue(
                delivery, received.getRecord().getValue().asReadOnlyByteBuffer().getLong());
        return delivery;
    }

    /** @param delayMs as in {@link Ack} */
    final Ack ack(Delivery delivery, AcknowledgeType type, int delayMs) {
        Ack ack = checker.onSending(delivery, type, delayMs, nowMs());
        say("sends %s", ack);
        return ack;
    }

    /** Retries a few times. Passes on the errors of the acknowledgements that were not confirmed. */
    final void send(List<Ack> acks, Consumer<List<FlotillaError>> onDone) {
        send(acks, 1 + random.nextInt(TRIES_MAX), onDone);
    }

    private void send(List<Ack> acks, int tries, Consumer<List<FlotillaError>> onDone) {
        if (acks.isEmpty()) {
            onDone.accept(List.of());
            return;
        }
        var request = AcknowledgeRequest.newBuilder().setGroup(group.name()).addAllAcknowledgements(messages(acks));
        calls.rpc(broker(), StreamServiceGrpc.getAcknowledgeMethod(), request.build())
                .send(response -> onDone.accept(onResults(acks, response.getResultsList())), error -> {
                    onError(error);
                    within(400, tries > 1 ? () -> send(acks, tries - 1, onDone) : () -> onDone.accept(List.of(error)));
                });
    }

    final List<Acknowledgement> messages(List<Ack> acks) {
        return acks.stream()
                .map(ack -> {
                    var message = Acknowledgement.newBuilder()
                            .setReceipt(receipts.get(ack.delivery()))
                            .setType(ack.type());
                    return (ack.delayMs() < 0 ? message : message.setDelayMs(ack.delayMs())).build();
                })
                .toList();
    }

    /** Returns the errors among the results. */
    final List<FlotillaError> onResults(List<Ack> acks, List<AcknowledgeResult> results) {
        List<FlotillaError> errors = new ArrayList<>();
        for (int i = 0; i < acks.size(); i++) {
            if (results.get(i).hasError()) {
                FlotillaError error = Errors.ofMessage(results.get(i).getError());
                errors.add(error);
                // A broker may not know the new feature level yet.
                if (acks.get(i).type() != Ack.POSTPONE || error.code() != ErrorCode.UNSUPPORTED_VERSION) {
                    onError(error);
                }
                if (error.code() == ErrorCode.INVALID_RECORD_STATE) {
                    checker.onRefused(acks.get(i), nowMs());
                }
            } else {
                say("has a confirmation of %s", acks.get(i));
                checker.onConfirmed(acks.get(i));
            }
        }
        checker.afterResponse();
        return errors;
    }
}
