package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.PinnedSlice;
import io.netty.channel.Channel;
import io.netty.channel.DefaultFileRegion;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of a {@link LogSlice} that Netty sends with sendfile. It extends {@link DefaultFileRegion} because the epoll
 * transport copies every other kind of region.
 *
 * <p>A region keeps the segment and its descriptor open until it is released, whether or not the slice is closed, the
 * segment deleted or the open file cache full. Writing it to a channel releases it; otherwise call {@link #release}. A
 * peer that stops reading holds the region, so the sender must close such a connection after {@link #STALL_TIMEOUT_MS}
 * if the region {@link #holdsRemovedSegment}. Any thread may slice and release a region.
 *
 * <p>Once a truncation of the log has begun, the next sendfile fails with an {@link IOException}, on which Netty closes
 * the channel. As in Kafka, bytes that are already in the socket's buffer are shared with the page cache and can still
 * change, which only the receiver's checksum detects.
 *
 * <p>Nothing here verifies the bytes, and a page cache miss blocks the event loop. Send only slices that
 * {@code LogReaders} counts as cached; see {@link FileRegionGate}.
 */
public final class SliceFileRegion extends DefaultFileRegion {
    /** How long a peer that reads nothing may keep a deleted segment's disk space from being freed. */
    public static final long STALL_TIMEOUT_MS = 60_000;

    private final LogSlice slice;
    private final PinnedSlice pinned;

    /** Null for the region that owns {@link #pinned}. */
    private final @Nullable SliceFileRegion parent;

    private SliceFileRegion(
            LogSlice slice, PinnedSlice pinned, @Nullable SliceFileRegion parent, long position, long length) {
        super(pinned.file().channel(), position, length);
        this.slice = slice;
        this.pinned = pinned;
        this.parent = parent;
    }

    /** Whether the channel can send regions: TLS must see the bytes. */
    public static boolean isSupportedBy(Channel channel) {
        return channel.pipeline().get(SslHandler.class) == null;
    }

    /**
     * A region over the whole of an open slice, which the caller still closes. May reopen the file, so prefer a thread
     * that may block.
     *
     * @return null if the bytes must be copied instead: see {@link LogSlice#tryPin}
     */
    public static @Nullable SliceFileRegion tryOpen(LogSlice slice) {
        PinnedSlice pinned = slice.tryPin();
        return pinned == null ? null : new SliceFileRegion(slice, pinned, null, pinned.position(), slice.length());
    }

    /**
     * A region over {@code length} bytes from byte {@code from} of this one. It takes no lock and does no I/O. Each of
     * the two is released separately, in any order.
     */
    public SliceFileRegion retainedSlice(int from, int length) {
        Objects.checkFromIndexSize(from, length, count());
        retain();
        return new SliceFileRegion(slice, pinned, this, position() + from, length);
    }

    /** The slice that this region is part of. It may be closed. */
    LogSlice slice() {
        return slice;
    }

    /** False once a truncation has begun. Checking before a write lets the sender fail one stream, not the channel. */
    public boolean isCurrent() {
        return pinned.isCurrent();
    }

    /** Whether this region keeps open a segment that was deleted or replaced. Any thread. */
    public boolean holdsRemovedSegment() {
        return refCnt() > 0 && pinned.isSegmentRemoved();
    }

    /** Both the epoll and the NIO transport call this before every transfer. */
    @Override
    public void open() throws IOException {
        if (!isCurrent()) {
            throw new IOException("the log was truncated while " + pinned + " was being sent");
        }
    }

    /** Unlike the superclass, leaves the channel open: it belongs to the segment. */
    @Override
    protected void deallocate() {
        if (parent == null) {
            pinned.close();
        } else {
            parent.release();
        }
    }
}
