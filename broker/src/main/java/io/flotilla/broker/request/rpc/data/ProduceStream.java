package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.ProduceApi;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.rpc.ResponseQueue;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.Durability;
import io.flotilla.proto.v1.ProduceResponse;
import io.grpc.ServerCall;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Adapts one Produce stream to {@link ProduceApi}. gRPC calls it on one thread; results arrive from partition loops and
 * are sent as they complete. Stops reading at the limits on buffered bytes and in-flight requests. Submitted requests
 * are appended even if the call is cancelled.
 */
final class ProduceStream extends ServerCall.Listener<RawProduceRequest>
        implements ResponseQueue.Hooks<ProduceResponse> {

    private final ServerCall<RawProduceRequest, ProduceResponse> call;
    private final CallContext context;
    private final DataPath path;
    private final ProduceApi api;
    private final ResponseQueue<ProduceResponse> responses;

    /** Bytes of requests that partitions still hold. */
    private final AtomicLong heldBytes = new AtomicLong();

    private final CallMemory memory;
    private final InFlightRequests requests;
    /** Reading is paused at a limit; the thread that clears this requests the next message. */
    private final AtomicBoolean paused = new AtomicBoolean();

    ProduceStream(ServerCall<RawProduceRequest, ProduceResponse> call, CallContext context, DataPath path) {
        this.call = call;
        this.context = context;
        this.path = path;
        this.api = new ProduceApi(path);
        // Responses are small, so the partition loop writes them itself, which saves a thread hop.
        this.responses = new ResponseQueue<>(call, Runnable::run, this);
        this.memory = CallMemory.of(call);
        this.requests = new InFlightRequests(responses, memory);
    }

    @Override
    public void onMessage(RawProduceRequest request) {
        if (request.isMalformed()) {
            responses.fail(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, request.defect()));
            return;
        }
        long nowNanos = path.clock().nanos();
        PendingProduce waiting = new PendingProduce(request, nowNanos);
        try {
            api.produce(request.fields(), request.batches(), context, nowNanos, waiting);
        } catch (RuntimeException e) {
            waiting.onConsumed();
            throw e;
        }
        requestNext();
    }

    /** Requests the next message unless a limit is reached. */
    private void requestNext() {
        if (hasRoom()) {
            call.request(1);
            return;
        }
        paused.set(true);
        maybeResume();
    }

    private void maybeResume() {
        if (hasRoom() && paused.compareAndSet(true, false)) {
            call.request(1);
        }
    }

    private boolean hasRoom() {
        return heldBytes.get() < path.settings().produceBytesMax()
                && requests.count() < path.settings().produceRequestsMax();
    }

    @Override
    public void onHalfClose() {
        requests.onHalfClose();
    }

    @Override
    public void onReady() {
        responses.resume();
    }

    @Override
    public void onCancel() {
        responses.stop();
    }

    @Override
    public void onWritten(ProduceResponse response) {
        requests.onResponse();
        maybeResume();
    }

    private static ProduceResponse acknowledged(long correlationId, AppendResult result) {
        return ProduceResponse.newBuilder()
                .setCorrelationId(correlationId)
                .setBaseOffset(result.baseOffset())
                .setLastOffset(result.lastOffset())
                .setLeaderEpoch(result.leaderEpoch())
                .setAppendTimeMs(result.appendTimeMs())
                .setLogStartOffset(result.logStartOffset())
                .setDurability(
                        switch (result.durability()) {
                            case SYNCED -> Durability.DURABILITY_SYNCED;
                            case REPLICATED -> Durability.DURABILITY_REPLICATED;
                        })
                .setDuplicate(result.duplicate())
                .build();
    }

    /** An in-flight request. Called on the partition loop or the stream's thread. */
    private final class PendingProduce implements AppendCallback {
        private final long correlationId;
        private final int sizeBytes;
        private final boolean expectsResponse;
        private final long arrivedNanos;
        private final Runnable releaseMemory = memory.retainRequest();

        /** Null once consumed: a request may wait long for its acknowledgement. */
        private MessagePool.@Nullable Lease message;

        PendingProduce(RawProduceRequest request, long arrivedNanos) {
            this.arrivedNanos = arrivedNanos;
            this.correlationId = request.fields().getCorrelationId();
            this.message = request.message();
            this.sizeBytes = message.bytes().limit();
            this.expectsResponse = request.fields().getAcks() != Acks.ACKS_NONE;
            heldBytes.addAndGet(sizeBytes);
            if (expectsResponse) {
                requests.onRequest();
            }
        }

        @Override
        public void onConsumed() {
            if (message != null) {
                message.close();
                message = null;
                releaseMemory.run();
                heldBytes.addAndGet(-sizeBytes);
                maybeResume();
            }
        }

        @Override
        public void onLocalAppend() {
            path.events().onAppended(path.clock().nanos() - arrivedNanos);
        }

        @Override
        public void onAcknowledged(AppendResult result) {
            respond(acknowledged(correlationId, result));
        }

        @Override
        public void onFailed(FlotillaError error) {
            path.events().onProduceFailed(error.code());
            respond(ProduceResponse.newBuilder()
                    .setCorrelationId(correlationId)
                    .setError(Errors.toMessage(error))
                    .build());
        }

        private void respond(ProduceResponse response) {
            if (expectsResponse) {
                responses.add(response);
                path.events().onProduced(path.clock().nanos() - arrivedNanos);
            }
        }
    }
}
