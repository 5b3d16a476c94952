package io.flotilla.broker.storage.segment;

import io.flotilla.broker.storage.disk.PinnedChannel;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A range of whole batches in a segment file, returned by {@link LogView#read}. Not thread-safe; the caller closes it.
 * It stays readable while open, even if retention deletes the file.
 */
public final class LogSlice implements AutoCloseable {

    private final @Nullable LogSegment segment;
    private final int position;
    private final int length;
    private final long baseOffset;
    private final long nextOffset;
    private final boolean inActiveSegment;
    private final TruncationTracker.Generation current;

    /** Captured before any byte is read, so that {@link #markVerified} is ignored if corruption was reported since. */
    private final int verificationEpoch;

    private AbortedTransactions aborted = AbortedTransactions.NONE;
    private volatile boolean open;

    /** Takes over the caller's reference to the segment. */
    LogSlice(
            @Nullable LogSegment segment,
            int position,
            int length,
            long baseOffset,
            long nextOffset,
            boolean inActiveSegment,
            TruncationTracker.Generation current) {
        this.segment = segment;
        this.position = position;
        this.length = length;
        this.baseOffset = baseOffset;
        this.nextOffset = nextOffset;
        this.inActiveSegment = inActiveSegment;
        this.current = current;
        this.verificationEpoch = current.verificationEpoch();
        this.open = segment != null;
    }

    public static LogSlice empty(long offset) {
        return new LogSlice(null, 0, 0, offset, offset, false, TruncationTracker.NONE);
    }

    /**
     * The slice without its first bytes, which are whole batches. It replaces this one, which needs no closing then.
     *
     * @param offset the base offset of the batch that follows them
     */
    public LogSlice dropFirst(int bytes, long offset) {
        Invariant.check(open, "%s is closed", this);
        open = false;
        var rest =
                new LogSlice(segment, position + bytes, length - bytes, offset, nextOffset, inActiveSegment, current);
        rest.aborted = aborted;
        return rest;
    }

    /** The transactions whose batches the reader must not pass on; none unless the read was read_committed. */
    public AbortedTransactions aborted() {
        return aborted;
    }

    void setAborted(AbortedTransactions transactions) {
        aborted = transactions;
    }

    /** False if the slice certainly has no transaction marker. */
    public boolean mayHaveMarkers() {
        return segment != null && segment.markers().hasMarkers();
    }

    public boolean isEmpty() {
        return length == 0;
    }

    public int length() {
        return length;
    }

    /** Base offset of the first batch; the requested offset if empty. */
    public long baseOffset() {
        return baseOffset;
    }

    /** The file position after the last batch; -1 if the slice lies in another segment or was truncated since. */
    int endPositionIn(LogSegment other) {
        return segment == other && current.isCurrent() ? position + length : -1;
    }

    /** Offset after the last batch; the requested offset if empty. */
    public long nextOffset() {
        return nextOffset;
    }

    /**
     * Whether every byte was appended by this leader or {@linkplain #markVerified verified} in the last minute, with no
     * truncation or report of corruption since. Does no I/O.
     *
     * <p>This is enough to skip verification only for a receiver that checks every CRC and reports a mismatch, such as
     * a follower. For any other, use {@link #isTrusted}.
     *
     * @param nowNanos from the monotonic clock
     */
    public boolean isRecentlyVerified(long nowNanos) {
        return segment == null
                || (segment.verified().covers(current.verificationEpoch(), position, position + length, nowNanos)
                        && current.isCurrent());
    }

    /**
     * Whether the slice may be sent unverified to a receiver that might check no CRC, such as a Kafka consumer: it was
     * {@linkplain #isRecentlyVerified recently verified} and lies in the active segment. A closed segment is verified
     * for every such fetch (R19). Does no I/O.
     */
    public boolean isTrusted(long nowNanos) {
        return inActiveSegment && isRecentlyVerified(nowNanos);
    }

    /**
     * Records that the caller has just read the first {@code bytes}, whole batches, from the file, and that their
     * checksums matched. Never call it for bytes that were only sent: they would then never be verified again.
     */
    public void markVerified(int bytes, long nowNanos) {
        Objects.checkFromIndexSize(0, bytes, length);
        if (segment != null && bytes > 0 && current.isCurrent()) {
            segment.verified().add(verificationEpoch, position, position + bytes, nowNanos);
        }
    }

    /** How many leading bytes were appended or loaded recently. Any thread. */
    int cachedBytes(long cacheNanos) {
        return segment == null || segment.tail().contains(baseOffset, cacheNanos, current)
                ? length
                : segment.loadedRanges().coveredEnd(current.count(), position, position + length, cacheNanos)
                        - position;
    }

    /** Loads the bytes from {@code from} on into the page cache, and returns whether it could. Any thread; blocks. */
    boolean prefetch(int from) {
        if (segment == null || !segment.retain()) {
            return false;
        }
        try {
            segment.file().prefetch((long) position + from, length - from);
            return true;
        } catch (DiskException e) {
            return false; // the read that follows reports it
        } finally {
            segment.release();
        }
    }

    void markLoaded(int from, long cacheNanos) {
        Objects.requireNonNull(segment)
                .loadedRanges()
                .add(current.count(), position + from, position + length, cacheNanos);
    }

    String diskName() {
        return Objects.requireNonNull(segment).diskName();
    }

    boolean isNearEnd(long bytesMax) {
        return inActiveSegment && Objects.requireNonNull(segment).sizeBytes() - position <= bytesMax;
    }

    /**
     * Pins the slice's file for sendfile; see {@code SliceFileRegion}. May reopen an evicted file.
     *
     * @return null if the slice is empty or closed, the disk is simulated, too many files are pinned, or the file
     *     cannot be opened; use {@link #read} then, which also reports the failure
     */
    public @Nullable PinnedSlice tryPin() {
        if (segment == null || !open || !segment.retain()) {
            return null;
        }
        PinnedChannel file;
        try {
            file = PinnedChannel.tryPin(segment.file());
        } catch (DiskException e) {
            file = null;
        }
        if (file == null) {
            segment.release();
            return null;
        }
        return new PinnedSlice(segment, file, position, current);
    }

    /**
     * Reads from byte {@code from} until the target or the slice ends, and returns the number of bytes.
     *
     * @throws LogTruncatedException if the log was truncated since the slice was created; discard the bytes
     */
    public int read(int from, ByteBuffer target) {
        int wanted = Math.min(target.remaining(), length - from);
        if (wanted <= 0 || segment == null) {
            return 0;
        }
        if (!open) {
            throw new DiskException(DiskException.Kind.CLOSED, "the slice of " + segment.path() + " is closed");
        }
        int limit = target.limit();
        target.limit(target.position() + wanted);
        int read;
        try {
            read = segment.file().read((long) position + from, target);
        } catch (DiskException e) {
            throw current.unreadable(baseOffset, segment.path(), e);
        }
        target.limit(limit);
        current.check();
        if (read != wanted) {
            throw current.corrupt(
                    baseOffset, segment.path() + " ends at byte " + (position + from + read) + ", within a batch");
        }
        return read;
    }

    /** Reports and returns corruption of the batch that starts at byte {@code at} of this slice. */
    public CorruptLogException corrupt(long offset, int at, String defect) {
        return current.corrupt(
                offset,
                Objects.requireNonNull(segment).path() + " is corrupt at byte " + (position + at) + ": " + defect);
    }

    /** False once it is closed, and for a slice without a segment. Any thread. */
    public boolean isOpen() {
        return open;
    }

    /** Whether this slice keeps open a segment that was deleted or replaced. Any thread. */
    public boolean holdsRemovedSegment() {
        return open && segment != null && segment.isRemoved();
    }

    /** The file and position, for messages. */
    public String location() {
        return segment == null ? "nowhere" : segment.path() + " from byte " + position + " on";
    }

    /** All bytes, in a new heap buffer from 0 to its limit. */
    public ByteBuffer copy() {
        var bytes = ByteBuffer.allocate(length);
        read(0, bytes);
        return bytes.flip();
    }

    /** Runs work on a {@link #copy}. Waits as {@link DecompressionLimit#runOnStored} does. */
    public <T> T withCopy(Function<ByteBuffer, T> work) {
        return DecompressionLimit.runOnStored(length, () -> work.apply(copy()));
    }

    @Override
    public void close() {
        if (open && segment != null) {
            open = false;
            segment.release();
        }
    }

    @Override
    public String toString() {
        return "slice [" + baseOffset + "," + nextOffset + ") of " + length + " bytes";
    }
}
