package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.replication.fetcher.ReplicaMessages;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.ResponseQueue;
import io.flotilla.broker.request.rpc.SliceRegion;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import io.flotilla.proto.internal.v1.OpenReplicaStream;
import io.flotilla.proto.internal.v1.ReplicaPosition;
import io.grpc.ServerCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The leader's end of a replica stream: passes a follower's requests to partitions, and sends responses while it has
 * credit. gRPC calls it on one thread, and responses arrive from partition loops. Unless they are small, a thread that
 * no consumer can occupy sends them, and the heartbeats.
 */
final class ReplicaStream extends ServerCall.Listener<FetchReplicaRequest>
        implements ResponseQueue.Hooks<BatchesResponse>, LoopMember {
    private static final BatchesResponse HEARTBEAT = BatchesResponse.of(
            FetchReplicaResponse.newBuilder().setHeartbeat(true).build());

    private static final int RESPONSES_PER_MESSAGE_MAX = 1_024;

    /** Up to this many queued bytes are sent from the partition loop, saving a thread hop. */
    private static final int ON_LOOP_BYTES_MAX = 256 << 10;

    private final ServerCall<FetchReplicaRequest, BatchesResponse> call;
    private final DataPath path;
    private final ReplicaStreams streams;
    private final ResponseQueue<BatchesResponse> responses;
    /** The partitions that the follower is fetching. */
    private final Map<PartitionId, Partition> requested = new ConcurrentHashMap<>();

    private final ReplicaWindow window;

    private final AtomicBoolean closed = new AtomicBoolean();

    private volatile @Nullable FollowerStream follower;
    private volatile boolean mergeBatches;
    private volatile long heardAtNanos;
    private volatile long writtenAtNanos;

    ReplicaStream(ServerCall<FetchReplicaRequest, BatchesResponse> call, DataPath path, ReplicaStreams streams) {
        this.call = call;
        this.path = path;
        this.streams = streams;
        this.responses = new ResponseQueue<>(call, path.readers().replication(), this);
        this.window = new ReplicaWindow(responses::enqueue);
        this.heardAtNanos = path.clock().nanos();
        this.writtenAtNanos = heardAtNanos;
    }

    @Override
    public void onMessage(FetchReplicaRequest request) {
        heardAtNanos = path.clock().nanos();
        try {
            FollowerStream from = follower;
            if (from == null) {
                from = open(request);
            } else if (request.hasOpen()) {
                throw new IllegalArgumentException("the replica stream is already open");
            }
            if (request.getCreditBytes() > 0) {
                window.onGranted(request.getCreditBytes());
                responses.resume();
            }
            for (ReplicaPosition position : request.getPositionsList()) {
                dispatch(from, ReplicaMessages.partition(position), ReplicaMessages.request(position));
            }
        } catch (FlotillaException e) {
            fail(e.error());
        } catch (IllegalArgumentException e) {
            fail(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage())));
        }
        call.request(1);
    }

    private FollowerStream open(FetchReplicaRequest request) {
        if (!request.hasOpen()) {
            throw new IllegalArgumentException("the first message of a replica stream must open it");
        }
        OpenReplicaStream open = request.getOpen();
        if (open.getCreditBytes() <= 0) {
            throw new IllegalArgumentException("credit_bytes is " + open.getCreditBytes() + "; it must be positive");
        }
        FollowerStream admitted = streams.admit(open);
        window.open(open.getCreditBytes());
        mergeBatches = open.getMergeBatches();
        follower = admitted;
        streams.opened(this, admitted);
        responses.addUrgent(HEARTBEAT);
        return admitted;
    }

    private void dispatch(FollowerStream from, PartitionId id, ReplicaRequest params) {
        Partition partition;
        try {
            partition = path.partitions().find(id);
        } catch (FlotillaException e) {
            requested.remove(id);
            refuse(id, params, e.error());
            return;
        }
        if (params.type() instanceof ReplicaRequestType.Stop) {
            requested.remove(id);
        } else {
            requested.put(id, partition);
        }
        partition.onReplicaRequest(from, params, new Responder(partition));
    }

    private final class Responder implements ReplicaResponseCallback {
        private final Partition partition;

        Responder(Partition partition) {
            this.partition = partition;
        }

        @Override
        public void onResult(ReplicaResponse response) {
            RegionBytes batches = response.records() == null ? RegionBytes.NONE : new SliceRegion(response.records());
            window.add(
                    partition.id(),
                    new BatchesResponse(
                            message(partition.id(), response.header(), batches.sizeBytes()),
                            response.onSent() == null ? batches : new RenewingRegion(batches, response.onSent())));
            partition.loop().markDirty(ReplicaStream.this);
        }

        @Override
        public boolean mayRenew() {
            return window.hasSpareCredit();
        }
    }

    /** The transport closes a region once it has read it. */
    private record RenewingRegion(RegionBytes batches, Runnable onSent) implements RegionBytes {
        @Override
        public int sizeBytes() {
            return batches.sizeBytes();
        }

        @Override
        public int read(int position, ByteBuffer target) throws IOException {
            return batches.read(position, target);
        }

        @Override
        public void close() {
            batches.close();
            onSent.run();
        }
    }

    /** Sends the responses of all partitions of a loop iteration together. */
    @Override
    public void afterIteration(long nowNanos) {
        if (window.queuedBytes() <= ON_LOOP_BYTES_MAX) {
            responses.sendOne();
        } else {
            responses.resume();
        }
    }

    @Override
    public boolean onTick(long nowNanos) {
        return false;
    }

    private void refuse(PartitionId id, ReplicaRequest params, FlotillaError error) {
        if (params.type() instanceof ReplicaRequestType.Fetch fetch) {
            ReplicaResponseHeader header = new ReplicaResponseHeader(
                    params.leaderEpoch(), params.session(), fetch.logEnd(), -1, -1, 0, null, null, error);
            window.add(id, BatchesResponse.of(message(id, header, 0)));
            responses.resume();
        }
    }

    private static FetchReplicaResponse message(PartitionId id, ReplicaResponseHeader header, int batchesBytes) {
        return FetchReplicaResponse.newBuilder()
                .addAnswers(ReplicaMessages.response(id, header, batchesBytes))
                .build();
    }

    private void fail(FlotillaError error) {
        responses.fail(error);
        end();
    }

    /** Closes this stream because the follower opened a newer one. */
    void supersede() {
        fail(FlotillaError.notApplied(ErrorCode.STALE_BROKER_EPOCH, "the follower opened another stream"));
    }

    /** Sends a heartbeat if the stream has been idle for this long. */
    void heartbeatAfter(long silenceNanos, long nowNanos) {
        if (nowNanos - writtenAtNanos >= silenceNanos) {
            responses.addUrgent(HEARTBEAT);
        }
    }

    /** When the follower's last message arrived. */
    long heardAtNanos() {
        return heardAtNanos;
    }

    @Override
    public void onHalfClose() {
        responses.finish();
        end();
    }

    @Override
    public void onReady() {
        responses.resume();
    }

    @Override
    public void onCancel() {
        responses.stop();
        FollowerStream from = follower;
        List<Partition> partitions = List.copyOf(requested.values());
        if (end() && from != null) {
            streams.broken(from, partitions);
        }
    }

    /** Unregisters the stream. Returns false if it was already closed. */
    private boolean end() {
        if (!closed.compareAndSet(false, true)) {
            return false;
        }
        window.close();
        responses.resume();
        FollowerStream from = follower;
        if (from != null) {
            streams.closed(this, from);
            requested.values().forEach(partition -> partition.onReplicaStreamClosed(from));
            requested.clear();
        }
        return true;
    }

    @Override
    public boolean canSend(BatchesResponse response) {
        return !response.hasBatches() || window.hasCredit();
    }

    @Override
    public BatchesResponse coalesce(BatchesResponse first, Queue<BatchesResponse> waiting) {
        return first.coalesce(waiting, RESPONSES_PER_MESSAGE_MAX, mergeBatches && window.hasCredit());
    }

    @Override
    public void onWritten(BatchesResponse response) {
        long bytes = response.batches().sizeBytes();
        window.onWritten(bytes);
        path.events().onSent(bytes);
        writtenAtNanos = path.clock().nanos();
    }

    @Override
    public void onDropped(BatchesResponse response) {
        response.batches().close();
    }
}
