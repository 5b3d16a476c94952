package io.flotilla.chaos.workload;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A queue's worker that calls Receive and Acknowledge through a generated stub. It retries an acknowledgement until it
 * is confirmed or refused, so the history has the outcome of each. Owned by one thread.
 */
final class GrpcWorker implements Runnable {
    private static final int WAIT_MS = 500;
    private static final int DEADLINE_MS = 4_000;
    private static final int RETRY_MS = 200;
    private static final int RECEIVES_AWAY = 20;

    private final JobQueue queue;
    private final Load load;
    private final GrpcBrokers brokers;
    private final int home;

    private int broker;
    private int process;

    /** @param home the index of the broker that it returns to after a failure, so that every broker serves a worker */
    GrpcWorker(JobQueue queue, GrpcBrokers brokers, int home) {
        this.queue = queue;
        this.load = queue.load;
        this.brokers = brokers;
        this.home = home;
    }

    @Override
    public void run() {
        process = load.newProcess(queue.workload);
        for (int receives = 0; !queue.isStopped(); receives++) {
            broker = receives % RECEIVES_AWAY == 0 ? home : broker;
            List<Delivery<String>> held = receive();
            if (!held.isEmpty() && queue.killsWorker()) {
                // These calls leave no session on a broker, so it cannot tell this from a killed process.
                load.history().write(process, OpType.INFO, Act.ABANDON, List.of());
                process = load.newProcess(queue.workload);
                continue;
            }
            while (!held.isEmpty() && !queue.isStopped()) {
                held = acknowledge(held);
            }
        }
    }

    private List<Delivery<String>> receive() {
        load.history().write(process, OpType.INVOKE, Act.RECEIVE, List.of());
        List<ReceivedRecord> records;
        try {
            records = stub().receive(ReceiveRequest.newBuilder()
                            .setGroup(queue.group())
                            .addTopics(load.topic())
                            .setMaxRecords(JobQueue.RECORDS_MAX)
                            .setWaitMs(WAIT_MS)
                            .setLockMs(JobQueue.LOCK_MS)
                            .build())
                    .getRecordsList();
        } catch (StatusRuntimeException e) {
            load.history().write(process, OpType.INFO, Act.RECEIVE, List.of());
            queue.onBusy();
            onFailure(GrpcBrokers.isRetriable(e), e.toString());
            return List.of();
        }
        List<Delivery<String>> held = records.stream().map(GrpcWorker::delivery).toList();
        List<Mop> mops = new ArrayList<>(held.stream().map(Delivery::read).toList());
        if (held.isEmpty()) {
            queue.onEmpty();
        } else {
            queue.onBusy();
            long lockId = Receipt.decode(held.get(0).receipt()).orElseThrow().lockId();
            mops.add(new Mop.StateEpoch(held.get(0).read().key(), lockId >>> Integer.SIZE));
        }
        load.history().write(process, OpType.OK, Act.RECEIVE, mops);
        return held;
    }

    private static Delivery<String> delivery(ReceivedRecord received) {
        ConsumedRecord record = received.getRecord();
        var partition = new TopicPartition(record.getTopic(), record.getPartition());
        return Delivery.of(
                partition,
                record.getOffset(),
                record.getValue().toByteArray(),
                received.getDeliveryCount(),
                received.getReceipt());
    }

    /** Returns the deliveries whose acknowledgement has an unknown outcome. */
    private List<Delivery<String>> acknowledge(List<Delivery<String>> held) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(queue.group());
        held.forEach(delivery -> request.addAcknowledgementsBuilder()
                .setReceipt(delivery.receipt())
                .setType(AcknowledgeType.valueOf("ACKNOWLEDGE_TYPE_" + delivery.outcome())));
        load.history().write(process, OpType.INVOKE, Act.ACKNOWLEDGE, Delivery.acks(held));
        List<AcknowledgeResult> results;
        try {
            results = stub().acknowledge(request.build()).getResultsList();
        } catch (StatusRuntimeException e) {
            queue.onAcknowledged(process, OpType.INFO, List.of());
            onFailure(GrpcBrokers.isRetriable(e), e.toString());
            return held;
        }
        List<Delivery<String>> confirmed = new ArrayList<>();
        List<Delivery<String>> unknown = new ArrayList<>();
        List<FlotillaError> endedLocks = new ArrayList<>();
        FlotillaError failure = null;
        for (int i = 0; i < held.size(); i++) {
            if (!results.get(i).hasError()) {
                confirmed.add(held.get(i));
                continue;
            }
            FlotillaError error = Errors.ofMessage(results.get(i).getError());
            if (error.code() == ErrorCode.INVALID_RECORD_STATE) {
                endedLocks.add(error);
            } else {
                unknown.add(held.get(i));
                failure = failure == null ? error : failure;
            }
        }
        queue.onAcknowledged(process, failure == null ? OpType.OK : OpType.INFO, Delivery.acks(confirmed));
        endedLocks.forEach(error -> load.recordHandledError(process, error.toString()));
        if (failure != null) {
            onFailure(failure.code().mayPass(), failure.toString());
        }
        return unknown;
    }

    private void onFailure(boolean retriable, String message) {
        if (retriable) {
            load.recordHandledError(process, message);
        } else {
            load.recordError(process, message);
        }
        broker++;
        process = load.newProcess(queue.workload);
        load.pause(RETRY_MS);
    }

    private StreamServiceGrpc.StreamServiceBlockingStub stub() {
        return StreamServiceGrpc.newBlockingStub(brokers.channel(broker))
                .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS);
    }
}
