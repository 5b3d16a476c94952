package io.flotilla.gateway.rpc;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.replication.partition.request.Cancellation;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.FetchApi;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.client.internal.routing.Location;
import io.flotilla.client.internal.rpc.GrpcFetchTransport;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.TopicRef;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Fetches from this broker's replicas through {@link FetchApi}. Other brokers and offset lookups are left to
 * {@code remote}. Called by the loop.
 *
 * @param pool holds the batches of a response until its receiver releases them
 */
record LocalFetchTransport(
        Endpoint self,
        DataPath path,
        MessagePool pool,
        CallContext caller,
        Executor loop,
        boolean readCommitted,
        FetchTransport remote)
        implements FetchTransport {
    /** Copying this much from the page cache takes a partition loop less time than waking a reader thread. */
    private static final int INLINE_BYTES_MAX = 64 << 10;

    @Override
    public FetchStream open(Endpoint broker, StreamListener listener) {
        return broker.equals(self) ? new LocalStream(listener) : remote.open(broker, listener);
    }

    @Override
    public void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs) {
        remote.findOffsets(leader, queries, timeoutMs);
    }

    @Override
    public void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener) {
        remote.endOfEpoch(where, epoch, timeoutMs, listener);
    }

    /** The batches before the first corrupt one (R19), with fillers for those that were aborted. */
    private static MessagePool.Lease copy(LogSlice slice, MessagePool pool) {
        try (MessagePool.Lease copy = pool.allocate(slice.length())) {
            VerifiedSlice.copy(slice, copy.bytes());
            return slice.aborted().isEmpty() ? copy.share() : withoutAborted(copy.bytes(), slice.aborted(), pool);
        }
    }

    private static MessagePool.Lease withoutAborted(ByteBuffer batches, AbortedTransactions aborted, MessagePool pool) {
        List<ByteBuffer> entries = new ArrayList<>();
        for (int at = 0; at < batches.limit(); ) {
            BatchView batch = BatchView.at(batches, at);
            entries.add(aborted.contains(batch) ? BatchRewrite.filler(batch, batch.lastOffset()) : batch.entry());
            at = batch.end();
        }
        // The exact size, because that is what the stream's lease shrinks to.
        MessagePool.Lease visible =
                pool.allocate(entries.stream().mapToInt(ByteBuffer::remaining).sum());
        entries.forEach(visible.bytes()::put);
        visible.bytes().flip();
        return visible;
    }

    /** Confined to the loop. */
    private final class LocalStream implements FetchStream {
        private final FetchApi api = new FetchApi(path);
        private final Set<PendingFetch> pending = new LinkedHashSet<>();
        private final StreamListener listener;

        LocalStream(StreamListener listener) {
            this.listener = listener;
        }

        @Override
        public void send(FetchCommand command) {
            IsolationLevel isolation = readCommitted
                    ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                    : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
            var request = GrpcFetchTransport.request(command, false, isolation);
            PendingFetch fetch = new PendingFetch(this, command, request.getTopic());
            pending.add(fetch);
            api.fetch(request, /* ownFollower= */ true, caller, fetch.sentNanos, fetch);
        }

        void deliver(PendingFetch fetch, FetchResult response) {
            if (pending.remove(fetch)) {
                path.events().onSent(response.batches().remaining());
                listener.onResponse(response);
            }
        }

        @Override
        public void close() {
            pending.forEach(PendingFetch::cancel);
            pending.clear();
        }
    }

    /** Thread-safe. */
    private final class PendingFetch implements FetchApi.Callback {
        private final LocalStream stream;
        private final FetchCommand command;
        private final TopicRef topic;
        private final long sentNanos = path.clock().nanos();

        /** Completes if the stream closes first. Cleanup cannot wait for the loop, which then drops its tasks. */
        private final CompletableFuture<@Nullable Void> cancelled = new CompletableFuture<>();

        PendingFetch(LocalStream stream, FetchCommand command, TopicRef topic) {
            this.topic = topic;
            this.stream = stream;
            this.command = command;
        }

        void cancel() {
            cancelled.complete(null);
        }

        @Override
        public void onSubmitted(Cancellation cancellation) {
            var unused = cancelled.thenRun(cancellation::cancel);
        }

        @Override
        public void onReadable(CommittedLog log, FetchParams params, Runnable submit) {
            try {
                Runnable dequeue = path.readers()
                        .startCopy(log.view(), params.offset(), guard(() -> openAndRead(log, params, submit)));
                var unused = cancelled.thenRun(dequeue);
            } catch (RejectedExecutionException shuttingDown) {
                submit.run();
            }
        }

        private Runnable guard(Runnable step) {
            return CallFailures.guard("a fetch", step, this::fail);
        }

        private void openAndRead(CommittedLog log, FetchParams params, Runnable submit) {
            var result = log.read(params);
            if (result == null) {
                submit.run();
            } else if (result.records().length() > params.maxBatchBytes()) {
                result.records().close();
                submit.run();
            } else {
                path.events().onFetched(path.clock().nanos() - sentNanos);
                read(result.records(), log.readableEnd(readCommitted), result.preferredReadReplica());
            }
        }

        @Override
        public void onResult(io.flotilla.broker.replication.partition.request.FetchResult result) {
            long nowNanos = path.clock().nanos();
            path.events().onFetched(nowNanos - sentNanos);
            LogSlice slice = result.records();
            long endOffset = readCommitted ? result.lastStableOffset() : result.highWatermark();
            Runnable read = guard(() -> read(slice, endOffset, result.preferredReadReplica()));
            if (slice.length() <= INLINE_BYTES_MAX && path.readers().isCached(slice)) {
                read.run();
                return;
            }
            try {
                path.readers().executor(slice).execute(read);
            } catch (RejectedExecutionException shuttingDown) {
                slice.close();
                fail(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "the broker is shutting down"));
            }
        }

        private void read(LogSlice slice, long endOffset, int preferredReadReplica) {
            try (slice) {
                if (!cancelled.isDone()) {
                    // A long poll's response is small, and would pin a whole slab while its client is stalled.
                    MessagePool.Lease copy = copy(slice, command.maxWait().waitMsMax() > 0 ? MessagePool.NONE : pool);
                    try {
                        path.readers().onCopied(slice);
                        path.events()
                                .onPartitionRead(
                                        TopicReference.of(topic), copy.bytes().remaining());
                    } catch (RuntimeException e) {
                        copy.close();
                        throw e;
                    }
                    var unused = cancelled.thenRun(copy::close);
                    respond(new FetchResult(
                            command.correlationId(),
                            copy.bytes(),
                            endOffset,
                            null,
                            true,
                            preferredReadReplica,
                            copy::close));
                }
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                fail(FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + e.getMessage()));
            }
        }

        @Override
        public void onFailure(FlotillaError error) {
            path.events().onFetched(path.clock().nanos() - sentNanos);
            fail(error);
        }

        private void fail(FlotillaError error) {
            respond(new FetchResult(command.correlationId(), ByteBuffer.allocate(0), 0, error));
        }

        private void respond(FetchResult response) {
            loop.execute(() -> stream.deliver(this, response));
        }
    }
}
