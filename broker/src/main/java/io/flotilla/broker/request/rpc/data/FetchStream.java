package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.replication.partition.request.Cancellation;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.FetchApi;
import io.flotilla.broker.request.network.CallControl;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.FileBackedBytes;
import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.ResponseQueue;
import io.flotilla.broker.request.rpc.SliceRegion;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.TopicRef;
import io.grpc.ServerCall;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Adapts one Fetch stream to {@link FetchApi}. gRPC calls it on one thread. Partition loops deliver the results, and
 * send the responses that cannot block. The reader pool sends the others. Requests beyond the in-flight limit wait in
 * the transport. Cancelling the call cancels all pending fetches.
 */
final class FetchStream extends ServerCall.Listener<FetchRequest> implements ResponseQueue.Hooks<BatchesResponse> {
    /** Copying this much from the page cache takes a partition loop less time than waking a reader thread. */
    private static final int INLINE_COPY_BYTES_MAX = 64 << 10;

    private final ServerCall<FetchRequest, BatchesResponse> call;
    private final DataPath path;
    private final CallContext context;
    private final FetchApi api;
    private final ResponseQueue<BatchesResponse> responses;
    private final Set<PendingFetch> waiting = ConcurrentHashMap.newKeySet();
    private final InFlightRequests requests;
    private final CallMemory memory;
    private final @Nullable CallControl transport;
    /** Requests received; call thread only. */
    private long received;

    private volatile boolean ended;

    /** The slice that was last loaded again; drain task only. */
    private @Nullable LogSlice reloaded;

    private volatile CompletableFuture<?> reload = CompletableFuture.completedFuture(null);

    FetchStream(ServerCall<FetchRequest, BatchesResponse> call, CallContext context, DataPath path) {
        this.call = call;
        this.path = path;
        this.context = context;
        this.api = new FetchApi(path);
        this.responses = new ResponseQueue<>(call, path.readers().cached(), this);
        this.memory = CallMemory.of(call);
        this.transport = call.getAttributes().get(CallControl.ATTRIBUTE);
        this.requests = new InFlightRequests(responses, memory);
    }

    @Override
    public void onMessage(FetchRequest request) {
        requests.onRequest();
        long nowNanos = path.clock().nanos();
        var conversion = new BatchConversion(
                request.getOffset(),
                api.bytesMax(request),
                FetchApi.batchBytesMax(request),
                request.getAcceptKafkaEncoding());
        PendingFetch fetch = new PendingFetch(request, received++, nowNanos, conversion);
        waiting.add(fetch);
        api.fetch(request, context, nowNanos, fetch);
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
        ended = true;
        // Cancel in arrival order: set iteration order is not deterministic.
        waiting.stream().sorted(Comparator.comparingLong(fetch -> fetch.number)).forEach(PendingFetch::cancel);
        responses.stop();
        reload.cancel(false);
    }

    /** A response that waited for a slow client may have left the page cache. It is loaded again, once. */
    @Override
    public boolean canSend(BatchesResponse response) {
        LogSlice slice = sliceOf(response.batches());
        if (slice != null && slice != reloaded && !path.readers().isCached(slice)) {
            reloaded = slice;
            reload = path.readers().reload(slice);
            var unused = reload.whenComplete((done, failure) -> responses.resume());
        }
        return reload.isDone();
    }

    private static @Nullable LogSlice sliceOf(RegionBytes batches) {
        if (batches instanceof FileBackedBytes file) {
            return file.slice();
        }
        if (batches instanceof ConvertedRegion converted) {
            return converted.slice();
        }
        return batches instanceof SliceRegion stored ? stored.slice() : null;
    }

    @Override
    public boolean mayBlock(BatchesResponse response) {
        if (!(response.batches() instanceof FileBackedBytes file)) {
            return response.batches() instanceof ConvertedRegion || response.hasBatches();
        }
        int bytes = file.sizeBytes();
        boolean cheap = bytes <= INLINE_COPY_BYTES_MAX || (transport != null && transport.prefersFileRegion(bytes));
        return !cheap || !file.slice().isRecentlyVerified(path.clock().nanos());
    }

    /** R19: corrupt batches are never served. The client retries, and finds the replica that takes over. */
    @Override
    public BatchesResponse prepare(BatchesResponse response) {
        try {
            if (response.batches() instanceof ConvertedRegion region) {
                region.prepare(path.events());
            } else if (response.batches() instanceof FileBackedBytes file) {
                return new BatchesResponse(response.fields(), verifyUnlessRecent(file));
            } else if (response.hasBatches() && response.batches() instanceof SliceRegion stored) {
                return new BatchesResponse(response.fields(), VerifiedSlice.of(stored.slice()));
            }
            return response;
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            return failed(
                    response,
                    FlotillaError.notApplied(
                            ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + e.getMessage()));
        } catch (FlotillaException e) {
            return failed(response, e.error());
        }
    }

    /** Safe to skip: a client that finds a bad CRC refetches without client_checks_crcs, which always verifies. */
    private FileBackedBytes verifyUnlessRecent(FileBackedBytes file) {
        LogSlice slice = file.slice();
        long nowNanos = path.clock().nanos();
        if (slice.isRecentlyVerified(nowNanos)) {
            return file;
        }
        VerifiedSlice verified = VerifiedSlice.of(slice);
        slice.markVerified(verified.sizeBytes(), nowNanos);
        return new FileBackedBytes(verified, slice);
    }

    private static BatchesResponse failed(BatchesResponse response, FlotillaError error) {
        response.batches().close();
        return toResponse(((FetchResponse) response.fields()).getCorrelationId(), error);
    }

    @Override
    public void onWritten(BatchesResponse response) {
        if (((FetchResponse) response.fields()).hasAnnouncedNextOffset()) {
            return; // the request is still in flight
        }
        path.events().onSent(response.batches().sizeBytes());
        call.request(1);
        requests.onResponse();
    }

    @Override
    public void onDropped(BatchesResponse response) {
        response.batches().close();
    }

    private static FetchResponse toResponse(long correlationId, FetchResult response) {
        FetchResponse.Builder fields = FetchResponse.newBuilder()
                .setCorrelationId(correlationId)
                .setHighWatermark(response.highWatermark())
                .setLastStableOffset(response.lastStableOffset())
                .setLogStartOffset(response.logStart())
                .setLeaderEpoch(response.leaderEpoch());
        if (response.isRedirect()) {
            fields.setPreferredReadReplica(response.preferredReadReplica());
        }
        return fields.build();
    }

    private static BatchesResponse toResponse(long correlationId, FlotillaError error) {
        return BatchesResponse.of(FetchResponse.newBuilder()
                .setCorrelationId(correlationId)
                .setError(Errors.toMessage(error))
                .build());
    }

    /** An in-flight request. */
    private final class PendingFetch implements FetchApi.Callback {
        private final long correlationId;
        private final TopicRef topic;
        private final boolean clientChecksCrcs;
        private final boolean announcesNextOffset;
        private final boolean readCommitted;
        private final long number;
        private final long arrivedNanos;
        private final BatchConversion conversion;

        private volatile @Nullable Cancellation cancellation;

        PendingFetch(FetchRequest request, long number, long arrivedNanos, BatchConversion conversion) {
            this.conversion = conversion;
            this.topic = request.getTopic();
            this.correlationId = request.getCorrelationId();
            this.clientChecksCrcs = request.getClientChecksCrcs();
            this.announcesNextOffset = request.getAnnounceNextOffset();
            this.readCommitted = FetchApi.isReadCommitted(request.getIsolationLevel());
            this.number = number;
            this.arrivedNanos = arrivedNanos;
        }

        @Override
        public void onSubmitted(Cancellation ofPartition) {
            cancellation = ofPartition;
            if (ended) {
                cancel();
            }
        }

        void cancel() {
            Cancellation known = cancellation;
            if (known != null && waiting.remove(this)) {
                known.cancel();
            }
        }

        @Override
        public void onResult(FetchResult response) {
            path.events()
                    .onPartitionRead(
                            TopicReference.of(topic), response.records().length());
            RegionBytes batches = batchesOf(response.records());
            if (announcesNextOffset && !(batches instanceof ConvertedRegion)) { // a conversion may end early
                announceNextOffset(response);
            }
            respond(new BatchesResponse(toResponse(correlationId, response), batches));
        }

        private void announceNextOffset(FetchResult response) {
            LogSlice slice = response.records();
            long endOffset = readCommitted ? response.lastStableOffset() : response.highWatermark();
            if (!slice.isEmpty() && slice.nextOffset() < endOffset) {
                responses.enqueue(BatchesResponse.of(FetchResponse.newBuilder()
                        .setCorrelationId(correlationId)
                        .setAnnouncedNextOffset(slice.nextOffset())
                        .build()));
            }
        }

        private RegionBytes batchesOf(LogSlice slice) {
            SliceRegion stored = new SliceRegion(slice);
            if (slice.isEmpty()) {
                return stored;
            }
            if (transport != null) {
                transport.onSliceQueued(slice);
            }
            if (!conversion.acceptsKafkaEncoding()
                    || slice.mayHaveMarkers()
                    || !slice.aborted().isEmpty()) {
                return new ConvertedRegion(slice, conversion, memory);
            }
            return clientChecksCrcs ? new FileBackedBytes(stored, slice) : stored;
        }

        @Override
        public void onFailure(FlotillaError error) {
            respond(toResponse(correlationId, error));
        }

        private void respond(BatchesResponse response) {
            waiting.remove(this);
            responses.enqueue(response);
            responses.sendOne();
            path.events().onFetched(path.clock().nanos() - arrivedNanos);
        }
    }
}
