package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.OpenReplicaStream;
import io.flotilla.proto.internal.v1.ReplicaAnswer;
import io.flotilla.proto.internal.v1.ReplicaPosition;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The follower's end of a replica stream over gRPC. Any thread may queue requests. One thread at a time drains the
 * queue into merged messages. That thread also cancels the call, because gRPC forbids sending after a cancellation.
 */
final class GrpcReplicaStream extends ClientCall.Listener<GrpcReplicaFrame> implements ReplicaTransport.Stream {
    private static final int POSITIONS_PER_MESSAGE_MAX = 1_024;

    private final ClientCall<FetchReplicaRequest, GrpcReplicaFrame> call;
    private final ReplicaTransport.Events events;
    private final Consumer<StatusRuntimeException> failed;

    private final Queue<ReplicaPosition> positions = new ConcurrentLinkedQueue<>();
    private final AtomicLong grantedBytes = new AtomicLong();
    private final AtomicBoolean heartbeatDue = new AtomicBoolean();
    /** Pending wake-ups; the thread that raises it from 0 drains the queue. */
    private final AtomicInteger work = new AtomicInteger();

    private final AtomicBoolean closed = new AtomicBoolean();
    /** The reason for a pending cancellation, which the draining thread carries out. */
    private final AtomicReference<@Nullable String> pendingCancel = new AtomicReference<>();

    /** @param failed called with the status if the peer or the transport ends the call */
    GrpcReplicaStream(
            ClientCall<FetchReplicaRequest, GrpcReplicaFrame> call,
            ReplicaTransport.Events events,
            Consumer<StatusRuntimeException> failed) {
        this.call = call;
        this.events = events;
        this.failed = failed;
    }

    /** Opens the stream. Must be called first. */
    void start(ReplicaStreamParams params, long creditBytes) {
        work.set(1);
        call.start(this, new Metadata());
        // Inbound data is limited by the byte credit granted to the leader, not by a message count.
        call.request(Integer.MAX_VALUE);
        call.sendMessage(FetchReplicaRequest.newBuilder()
                .setOpen(OpenReplicaStream.newBuilder()
                        .setClusterId(params.clusterId())
                        .setFollowerId(params.followerId())
                        .setFollowerEpoch(params.followerEpoch())
                        .setFollowerIncarnation(Ids.bytes(params.followerIncarnation()))
                        .setLeaderBrokerEpoch(params.leaderEpoch())
                        .setCreditBytes(creditBytes)
                        .setMergeBatches(true))
                .build());
        work();
    }

    @Override
    public void enqueue(PartitionId partition, ReplicaRequest replicaRequest) {
        positions.add(ReplicaMessages.position(partition, replicaRequest));
    }

    @Override
    public void send() {
        if (!positions.isEmpty()) {
            workOnce();
        }
    }

    @Override
    public void grant(long bytes) {
        grantedBytes.addAndGet(bytes);
        workOnce();
    }

    @Override
    public void heartbeat() {
        heartbeatDue.set(true);
        workOnce();
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            cancel("the follower cancelled the stream");
        }
    }

    private void cancel(String reason) {
        pendingCancel.set(reason);
        workOnce();
    }

    /** Drains the queue on this thread, unless another thread is already draining it. */
    private void workOnce() {
        if (work.getAndIncrement() == 0) {
            work();
        }
    }

    private void work() {
        int seen = work.get();
        do {
            sendQueued();
            seen = work.addAndGet(-seen);
        } while (seen != 0);
    }

    private void sendQueued() {
        while (!closed.get() && call.isReady()) {
            FetchReplicaRequest.Builder request = FetchReplicaRequest.newBuilder();
            ReplicaPosition next = positions.poll();
            while (next != null) {
                request.addPositions(next);
                next = request.getPositionsCount() < POSITIONS_PER_MESSAGE_MAX ? positions.poll() : null;
            }
            request.setCreditBytes(grantedBytes.getAndSet(0));
            boolean heartbeat = heartbeatDue.getAndSet(false);
            if (request.getPositionsCount() == 0 && request.getCreditBytes() == 0 && !heartbeat) {
                break;
            }
            call.sendMessage(request.build());
        }
        String reason = pendingCancel.getAndSet(null);
        if (reason != null) {
            call.cancel(reason, null);
        }
    }

    @Override
    public void onReady() {
        workOnce();
    }

    @Override
    public void onMessage(GrpcReplicaFrame frame) {
        try {
            if (!closed.get()) {
                handle(frame);
            }
        } finally {
            frame.message().close();
        }
    }

    private void handle(GrpcReplicaFrame frame) {
        if (!frame.defect().isEmpty()) {
            fail(frame.defect());
        } else if (frame.fields().getHeartbeat()) {
            events.onHeartbeat();
        } else if (frame.fields().getAnswersCount() == 0) {
            fail("a message contains neither a fetch response nor a heartbeat");
        } else {
            dispatch(frame);
        }
    }

    private void dispatch(GrpcReplicaFrame frame) {
        List<ReplicaAnswer> responses = frame.fields().getAnswersList();
        int position = 0;
        for (int at = 0; at < responses.size(); at++) {
            ReplicaAnswer response = responses.get(at);
            PartitionId partition;
            try {
                partition = ReplicaMessages.partition(response);
            } catch (IllegalArgumentException e) {
                fail("a fetch response has no valid partition: " + e.getMessage());
                return;
            }
            int left = frame.batches().limit() - position;
            int bytes = at == responses.size() - 1 ? left : response.getBatchesBytes();
            if (bytes < 0 || bytes > left) {
                fail("a fetch response has batches_bytes " + bytes + ", but its message has " + left + " bytes left");
                return;
            }
            ByteBuffer batches = frame.batches().slice(position, bytes);
            position += bytes;
            events.onResponse(
                    partition,
                    new ReceivedResponse(ReplicaMessages.header(response), batches),
                    frame.message().share()::close);
        }
    }

    /** Closes the stream after a protocol violation by the leader. */
    private void fail(String defect) {
        if (closed.compareAndSet(false, true)) {
            cancel(defect);
            events.onClosed(FlotillaError.unknown(ErrorCode.CORRUPT_MESSAGE, defect));
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (closed.compareAndSet(false, true)) {
            StatusRuntimeException failure = status.asRuntimeException(trailers);
            failed.accept(failure);
            events.onClosed(StatusErrors.ofFailure(failure));
        }
    }
}
