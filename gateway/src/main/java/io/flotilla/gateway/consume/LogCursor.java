package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.request.api.data.LocalReplica;
import io.flotilla.broker.request.api.data.PartitionWatch;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.payload.ConsumedRecordWriter;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of a stream from this broker's own replica. It reports no error of the log. Where it cannot
 * continue, it becomes {@link State#UNAVAILABLE}, and the fetcher finds the leader or the error. Confined to the loop.
 */
final class LogCursor implements RecordSource {
    /** Slices double in size between these, so that a short read loads little. */
    private static final int SLICE_BYTES_MIN = 128 << 10;

    private static final int SLICE_BYTES_MAX = 2 << 20;

    /** A slice that is copied to the heap stays below the size at which the collector treats it as humongous. */
    private static final int COPIED_SLICE_BYTES_MAX = 256 << 10;

    private static final int READ_BYTES_MIN = 4 << 10;

    enum State {
        /** {@link #drainTo} has records to deliver, or offsets to skip. */
        READY,
        /** For records or the disk. The cursor will run its {@code wake} task. */
        WAITING,
        UNAVAILABLE
    }

    /**
     * What the cursors of one stream share.
     *
     * @param needsBatches whether the stream filters or decodes, and so cannot use encoded chunks
     * @param release closes batches once no worker reads them
     */
    record Ports(
            AbstractSession<?> session,
            SharedChunks shared,
            SliceLoader loader,
            boolean readCommitted,
            boolean needsBatches,
            Consumer<FetchedBatches> release) {}

    private final PartitionPosition partition;
    private final LocalReplica replica;
    private final Ports ports;
    private final Runnable wake;
    private final PartitionWatch watch;
    private final SharedChunks.@Nullable Tail shared;
    private final ConsumedRecordWriter writer;

    /** The undelivered end of what was last read; at most one of them is set. */
    private @Nullable RecordChunk chunk;

    private @Nullable FetchedBatches batches;

    /** The memory of either, which is requested before batches are copied. */
    private MemoryPool.@Nullable Lease lease;

    /** The slice that follows them, and the one after it. Both are null while the log's tail is read. */
    private SliceLoader.@Nullable Load load;

    private SliceLoader.@Nullable Load nextLoad;

    private int sliceBytes = SLICE_BYTES_MIN;

    // The sizes of an average record of the last chunk.
    private int storedRecordBytes = 256;
    private int encodedRecordBytes = 256;

    /** The batches below this offset have been counted in the metrics. */
    private long countedOffset;

    /** The position at the last {@link #check}. */
    private long checkedOffset = -1;

    /** The next batch fits no chunk. */
    private boolean oversized;

    /** The current slice is read even if it seems to have left the page cache again, so that the stream advances. */
    private boolean reloaded;

    private boolean failed;
    private boolean timedOut;

    /** @param wake runs on the loop when {@link #poll} may have a new result */
    LogCursor(PartitionPosition partition, LocalReplica replica, Ports ports, Consumer<LogCursor> wake) {
        this.partition = partition;
        this.replica = replica;
        this.ports = ports;
        this.wake = () -> wake.accept(this);
        this.watch = new PartitionWatch(() -> ports.session().execute(this.wake));
        this.shared = ports.needsBatches() ? null : ports.shared().open(partition.id(), ports.readCommitted());
        this.writer = new ConsumedRecordWriter(partition.name.topic(), partition.name.partition());
    }

    /** Whether a cursor could read at this position or wait there, apart from permissions and the disk. */
    static boolean canServe(
            LocalReplica replica, CommittedLog log, long offset, boolean readCommitted, GatewayContext context) {
        return offset >= log.view().logStart()
                && offset <= log.highWatermark()
                && (offset < log.readableEnd(readCommitted)
                        || (replica.servesTail() && !context.controllerLost().getAsBoolean()));
    }

    private @Nullable CommittedLog log() {
        CommittedLog log = failed ? null : replica.log();
        return log != null && canServe(replica, log, partition.offset, ports.readCommitted(), ports.session().context)
                ? log
                : null;
    }

    /** Starts what the next records need: a watch, or a load. Called between turns. */
    State poll() {
        releaseHeld();
        oversized = false;
        CommittedLog log = log();
        if (log != null && !hasRecords(log)) {
            replica.watch(watch);
            log = log();
        }
        if (log == null) {
            return State.UNAVAILABLE;
        } else if (!hasRecords(log)) {
            return State.WAITING;
        } else if (load == null
                && !replica.readers().isCached(log.view(), partition.offset)
                && findShared(log) == null) {
            load = startLoad(log, partition.offset);
            return State.WAITING;
        }
        return load == null || load.isDone() ? State.READY : State.WAITING;
    }

    private @Nullable RecordChunk findShared(CommittedLog log) {
        return shared == null ? null : shared.find(log, partition.offset);
    }

    private boolean hasRecords(CommittedLog log) {
        return partition.offset < log.readableEnd(ports.readCommitted());
    }

    boolean isBacklogged() {
        CommittedLog log = replica.log();
        return log != null && hasRecords(log);
    }

    private SliceLoader.@Nullable Load startLoad(CommittedLog log, long offset) {
        SliceLoader.Load started = ports.loader().start(replica.readers(), log, params(offset, sliceBytes), wake);
        sliceBytes = Math.min(2 * sliceBytes, ports.needsBatches() ? COPIED_SLICE_BYTES_MAX : SLICE_BYTES_MAX);
        return started;
    }

    private FetchParams params(long offset, int bytesMax) {
        return new FetchParams(EpochEnd.NO_EPOCH, offset, bytesMax, 1, 0, Integer.MAX_VALUE, ports.readCommitted());
    }

    /** A turn lasts for one loaded slice, or one read of the log's tail. */
    @Override
    public boolean drainTo(Delivery delivery) {
        CommittedLog log = log();
        failed |= log != null && !replica.isAuthorized();
        try {
            return log == null || failed || drainTo(delivery, log);
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            failed = true;
            return true;
        }
    }

    private boolean drainTo(Delivery delivery, CommittedLog log) {
        do {
            if (delivery.isFull()) {
                return false;
            }
            boolean drained = chunk != null || batches != null ? drainHeld(delivery) : read(delivery, log);
            if (!drained) {
                return false;
            }
        } while (!failed && !partition.isAtEnd() && load != null && load.isPartlyRead());
        return true;
    }

    private boolean drainHeld(Delivery delivery) {
        boolean drained = chunk != null
                ? delivery.add(partition, chunk)
                : Objects.requireNonNull(batches).drainTo(delivery);
        if (drained) {
            releaseHeld();
        }
        return drained;
    }

    /** Reads and delivers once, and returns as {@link #drainTo} does. */
    private boolean read(Delivery delivery, CommittedLog log) {
        if (load != null) {
            if (load.offset() != partition.offset) { // the slice before it ended at a corrupt batch
                dropLoads();
                return true;
            } else if (!load.isDone()) {
                return true;
            }
            LogSlice loaded = load.slice();
            failed = loaded == null || loaded.isEmpty();
            if (loaded == null || failed) {
                return true;
            }
            if (!reloaded && !replica.readers().isCached(loaded)) { // other reads may have evicted it meanwhile
                reloaded = true;
                sliceBytes = SLICE_BYTES_MIN;
                dropLoads();
                return true;
            }
            loadAhead(log, loaded.nextOffset());
            return read(delivery, load.view, loaded);
        }
        RecordChunk found = findShared(log);
        if (found != null) {
            count(found.endOffset(), found.storedBytes());
            return delivery.add(partition, found);
        } else if (!replica.readers().isCached(log.view(), partition.offset)) {
            return true; // the stream has fallen behind while it waited for its turn
        }
        try (LogSlice slice = log.slice(params(partition.offset, readBytes(delivery)))) {
            failed = slice == null || slice.isEmpty();
            return slice == null || failed || read(delivery, log.view(), slice);
        }
    }

    private void loadAhead(CommittedLog log, long offset) {
        if (nextLoad == null
                && offset < Math.min(partition.endOffset, log.readableEnd(ports.readCommitted()))
                && ports.loader().hasSpareLoad()
                && !replica.readers().isCached(log.view(), offset)) {
            nextLoad = startLoad(log, offset);
        }
    }

    /** Estimates how much of the log fills the delivery. */
    private int readBytes(Delivery delivery) {
        if (ports.needsBatches()) {
            return COPIED_SLICE_BYTES_MAX;
        }
        long records = Math.min(delivery.roomRecords(), delivery.roomBytes() / encodedRecordBytes);
        return Math.clamp(records * storedRecordBytes, READ_BYTES_MIN, RecordChunk.TARGET_BYTES);
    }

    private boolean read(Delivery delivery, LogView view, LogSlice slice) {
        if (shared == null || oversized) {
            return copy(slice, delivery) && drainHeld(delivery);
        }
        RecordChunk encoded = RecordChunk.encode(slice, partition.offset, readBytes(delivery), writer);
        if (encoded.count() == 0) {
            oversized = true;
            ports.session().wake(); // on a gateway loop
            return false;
        }
        storedRecordBytes = Math.ceilDiv(encoded.storedBytes(), encoded.count());
        encodedRecordBytes = 1 + encoded.sizeBytes() / encoded.count();
        count(encoded.endOffset(), encoded.storedBytes());
        delivery.onRead(encoded.storedBytes());
        shared.offer(encoded, view);
        boolean drained = delivery.add(partition, encoded);
        if (drained || hold(encoded)) {
            advanceLoad(encoded.storedBytes(), encoded.endOffset());
        } else {
            dropLoads();
        }
        return drained;
    }

    private void advanceLoad(int bytes, long nextOffset) {
        if (load != null && !load.advance(bytes, nextOffset)) {
            reloaded = false;
            load.close();
            load = nextLoad;
            nextLoad = null;
        }
    }

    /** Keeps the undelivered end of a chunk. Without memory for it, the next read encodes it again. */
    private boolean hold(RecordChunk encoded) {
        MemoryPool pool = ports.session().memory.copies();
        MemoryPool.Lease held = pool.emptyLease();
        if (pool.isContended() || !held.tryResize(encoded.heapBytesFrom(partition.offset))) {
            return false;
        }
        lease = held;
        chunk = encoded.copyFrom(partition.offset);
        return true;
    }

    /** Copies the slice's batches, up to the first corrupt one (R19). Returns false while it waits for memory. */
    private boolean copy(LogSlice slice, Delivery delivery) {
        AbstractSession<?> session = ports.session();
        if (lease == null || (lease.isGranted() && !lease.tryResize(slice.length()))) {
            releaseHeld();
            lease = session.memory.copies().acquire(slice.length(), session::wake);
        }
        MemoryPool.Lease granted = lease;
        if (!granted.isGranted()) {
            return false;
        }
        ByteBuffer copy = ByteBuffer.allocate(slice.length());
        VerifiedSlice.copy(slice, copy);
        count(slice.nextOffset(), copy.limit());
        delivery.onRead(slice.aborted().isEmpty() ? 0 : copy.limit()); // other batches fill the delivery
        batches = new FetchedBatches(partition, copy, true, slice.aborted(), granted::release, session);
        lease = null;
        advanceLoad(slice.length(), slice.nextOffset());
        return true;
    }

    private void count(long endOffset, int storedBytes) {
        if (endOffset > countedOffset) {
            countedOffset = endOffset;
            replica.onRead(storedBytes);
        }
    }

    /**
     * Runs every {@link #checkIntervalNanos}. Closes loaded slices, with which a slow stream could keep deleted
     * segments open, and drops the chunk of a stalled one. If the stream has waited for the disk since the last check,
     * the fetcher takes over, which has timeouts.
     */
    void check() {
        if (shared != null) {
            shared.dropExpired();
        }
        boolean moved = partition.offset != checkedOffset;
        boolean loading = load != null && !load.isDone();
        checkedOffset = partition.offset;
        timedOut = !moved && loading;
        failed |= timedOut || (!moved && !replica.isAuthorized());
        if (!loading) {
            dropLoads();
        }
        if (!moved && chunk != null) {
            dropBuffers();
        }
    }

    /** No watch reports the loss of the controller, a revoked ACL, or that a follower has left the ISR. */
    long checkIntervalNanos() {
        return TimeUnit.SECONDS.toNanos(replica.isLeader() ? 5 : 1);
    }

    /** Whether the next turn may take long, and so must not run on an event loop. */
    boolean isOversized() {
        return oversized;
    }

    /** Whether a new cursor would fail at this position too. */
    boolean hasFailed() {
        return failed;
    }

    /** Whether it has failed because the disk did not respond. */
    boolean hasTimedOut() {
        return timedOut;
    }

    boolean holdsMemory() {
        return batches != null || (lease != null && lease.isGranted());
    }

    @Override
    public PartitionPosition partition() {
        return partition;
    }

    @Override
    public long decompressedBytes() {
        return batches == null ? 0 : batches.decompressedBytes();
    }

    /** Frees the cursor's memory. Its records are read again at its next turn. */
    void dropBuffers() {
        releaseHeld();
        dropLoads();
    }

    private void releaseHeld() {
        if (batches != null) {
            ports.release().accept(batches);
        }
        if (lease != null) {
            lease.release();
        }
        batches = null;
        lease = null;
        chunk = null;
    }

    private void dropLoads() {
        Stream.of(load, nextLoad).filter(Objects::nonNull).forEach(SliceLoader.Load::close);
        load = null;
        nextLoad = null;
    }

    void close() {
        dropBuffers();
        ports.loader().cancel(wake);
        watch.cancel();
        if (shared != null) {
            shared.close();
        }
    }
}
