package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import io.flotilla.chaos.history.Workload;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One Consume stream. An acknowledgement is recorded as a commit that completes when the broker confirms it. Owned by
 * one thread.
 */
final class GrpcConsumer {
    private static final int ROUNDS_MIN = 15;
    private static final int ROUNDS_MAX = 50;
    private static final int POLL_MS = 5;
    private static final int PAUSE_MS = 200;
    private static final int LEAVE_MS = 5_000;

    private final Load load;
    private final int process;
    private final BlockingClientCall<ConsumeRequest, ConsumeResponse> call;
    private final Map<String, Mop.Position> unacknowledged = new TreeMap<>();
    private final NavigableMap<Long, List<Mop.Position>> unconfirmed = new TreeMap<>();
    private List<TopicPartition> owned = List.of();
    private long deliveryId;

    private GrpcConsumer(Load load, ManagedChannel channel) {
        this.load = load;
        this.process = load.newProcess(Workload.CONSUME);
        this.call = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
    }

    /** Opens one stream after another, each on the next broker. Without churn, a stream lasts until it fails. */
    static void run(Load load, GrpcBrokers brokers, int firstBroker, boolean churn, SplittableRandom random) {
        for (int broker = firstBroker; !load.isEnding(); broker++) {
            new GrpcConsumer(load, brokers.channel(broker))
                    .consume(churn ? random.nextInt(ROUNDS_MIN, ROUNDS_MAX) : Integer.MAX_VALUE);
            load.pause(PAUSE_MS);
        }
    }

    private void consume(int rounds) {
        try {
            write(ConsumeRequest.newBuilder()
                    .setSubscribe(Subscribe.newBuilder()
                            .setGroup(load.topic() + "-consume")
                            .addTopics(load.topic()))
                    .build());
            for (int i = 0; i < rounds && !load.isEnding(); i++) {
                if (!receive(POLL_MS)) {
                    load.recordError(process, "the broker completed the stream before the client half-closed it");
                    return;
                }
                acknowledge();
                load.pause(PAUSE_MS);
            }
            call.halfClose();
            receive(LEAVE_MS);
        } catch (StatusException e) {
            if (GrpcBrokers.isRetriable(e)) {
                load.recordHandledError(process, e.toString());
            } else {
                load.recordError(process, e.toString());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            load.end();
        } finally {
            call.cancel("the member left", null);
            assign(List.of());
        }
    }

    /** Reads responses while the write is blocked: gRPC reports a closed stream only after all of them are read. */
    private void write(ConsumeRequest request) throws StatusException, InterruptedException {
        while (true) {
            try {
                call.write(request, PAUSE_MS, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                if (!receive(POLL_MS) || load.isEnding()) {
                    return;
                }
            }
        }
    }

    /** Handles responses until none arrives in time. Returns false at the end of the stream. */
    private boolean receive(int timeoutMs) throws StatusException, InterruptedException {
        try {
            while (true) {
                ConsumeResponse response = call.read(timeoutMs, TimeUnit.MILLISECONDS);
                if (response == null) {
                    return false;
                }
                onResponse(response);
            }
        } catch (TimeoutException e) {
            return true;
        }
    }

    private void onResponse(ConsumeResponse response) {
        Map<Long, List<Mop.Position>> confirmed = unconfirmed.headMap(response.getCommittedDeliveryId(), true);
        confirmed.values().forEach(offsets -> load.committed(process, Workload.CONSUME, offsets));
        confirmed.clear();
        if (response.hasAssignment()) {
            assign(response.getAssignment().getTopicsList().stream()
                    .flatMap(topic -> topic.getPartitionsList().stream()
                            .map(partition -> new TopicPartition(topic.getTopic(), partition)))
                    .toList());
        }
        if (response.getRecordsCount() > 0) {
            List<Mop.Read> reads =
                    response.getRecordsList().stream().map(GrpcConsumer::read).toList();
            load.history().write(process, OpType.OK, Act.POLL, reads);
            reads.forEach(read -> unacknowledged.put(read.key(), new Mop.Position(read.key(), read.offset() + 1)));
            deliveryId = response.getDeliveryId();
        }
    }

    private static Mop.Read read(ConsumedRecord record) {
        TopicPartition partition = new TopicPartition(record.getTopic(), record.getPartition());
        return new Mop.Read(
                partition.toString(),
                record.getOffset(),
                Payload.decode(partition, record.getOffset(), record.getValue().toByteArray()));
    }

    private void assign(List<TopicPartition> next) {
        // INFO, because the broker releases a partition before the client learns of it.
        load.rebalanced(
                process,
                OpType.INFO,
                Act.GROUP_REVOKE,
                owned.stream().filter(partition -> !next.contains(partition)).toList());
        load.rebalanced(
                process,
                OpType.OK,
                Act.GROUP_ASSIGN,
                next.stream().filter(partition -> !owned.contains(partition)).toList());
        owned = next;
    }

    private void acknowledge() throws StatusException, InterruptedException {
        if (!unacknowledged.isEmpty()) {
            List<Mop.Position> offsets = List.copyOf(unacknowledged.values());
            unacknowledged.clear();
            unconfirmed.put(deliveryId, offsets);
            load.history().write(process, OpType.INVOKE, Act.COMMIT, offsets);
            write(ConsumeRequest.newBuilder().setAck(deliveryId).build());
        }
    }
}
