package io.flotilla.broker.storage.disk;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;
import io.flotilla.model.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file of the file system. Appends are gather writes at the channel's position, reads are positional. The
 * {@link OpenFileCache} may close the channel between two operations; the next one reopens it.
 */
final class ChannelFile implements DiskFile {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelFile.class);
    /** The JDK copies a heap buffer through a direct one of the same size, which the thread then keeps. */
    private static final int HEAP_IO_BYTES_MAX = 2 << 20;

    private static final boolean LINUX = System.getProperty("os.name", "").equals("Linux");
    private static final Path NULL_DEVICE = Path.of("/dev/null");

    private final Path path;
    private final Context disk;

    /** Operations in progress. Incremented under this, so that eviction cannot overlap one. */
    private final AtomicInteger users = new AtomicInteger();

    /** Appends and truncations that have ended, including failed ones. */
    private final AtomicLong writes = new AtomicLong();

    /** {@link #writes} at the last fsync; initially -1, since a killed process may have left dirty pages. */
    private final AtomicLong syncedWrites = new AtomicLong(-1);

    private final Object syncLock = new Object();

    /** Guarded by {@code syncLock}. */
    private @Nullable IOException syncFailure;

    private volatile boolean referenced;

    /** The channel may not be positioned at the end of the file, because it is new or after an overwrite. */
    private volatile boolean mustSeek;

    /** Written under this: null while evicted and once closed. */
    private volatile @Nullable FileChannel cached;

    /** Guarded by this: the hard link to reopen, after {@code path} was renamed, replaced or deleted. */
    private @Nullable Path link;

    /** Guarded by this: no link could be created, so the file is never evicted. */
    private boolean pinned;

    /** Guarded by this. */
    private boolean closed;

    /**
     * What the files of one disk share.
     *
     * @param evictionFailure the first write error found by an eviction; fails all later writes and fsyncs on the disk
     */
    record Context(
            Set<? extends OpenOption> access,
            SyncWatch syncs,
            OpenFileCache cache,
            FileHandles handles,
            AtomicReference<@Nullable Exception> evictionFailure) {
        Context with(Set<? extends OpenOption> otherAccess) {
            return new Context(otherAccess, syncs, cache, handles, evictionFailure);
        }
    }

    private ChannelFile(Path path, Context disk) {
        this.path = path;
        this.disk = disk;
    }

    static ChannelFile open(Path path, Set<? extends OpenOption> options, Context disk) {
        var file = new ChannelFile(path, disk);
        disk.handles().add(path, file);
        try {
            disk.cache().admit(() -> file.openAndAcquire(options));
        } catch (IOException e) {
            file.close();
            throw Failures.of("cannot open " + path, e);
        }
        file.release();
        return file;
    }

    @Override
    public boolean isEvicted() {
        return cached == null;
    }

    @Override
    public long size() {
        var channel = acquire();
        try {
            return channel.size();
        } catch (IOException e) {
            throw Failures.of("cannot get the size of " + path, e);
        } finally {
            release();
        }
    }

    @Override
    public int read(long position, ByteBuffer target) {
        int total = 0;
        var channel = acquire();
        try {
            while (target.hasRemaining()) {
                int count = channel.read(nextPart(target), position + total);
                if (count < 0) {
                    break;
                }
                target.position(target.position() + count);
                total += count;
            }
            return total;
        } catch (IOException e) {
            throw Failures.of("cannot read " + path + " at " + position, e);
        } finally {
            release();
        }
    }

    private static boolean isOversized(ByteBuffer buffer) {
        return !buffer.isDirect() && buffer.remaining() > HEAP_IO_BYTES_MAX;
    }

    private static ByteBuffer nextPart(ByteBuffer buffer) {
        return buffer.slice(buffer.position(), isOversized(buffer) ? HEAP_IO_BYTES_MAX : buffer.remaining());
    }

    @Override
    public void prefetch(long position, int length) {
        if (!LINUX || !sendToNullDevice(position, length)) {
            DiskFile.super.prefetch(position, length);
        }
    }

    /** On Linux, this sendfile loads the pages without copying them. Returns whether it loaded all. */
    private boolean sendToNullDevice(long position, int length) {
        var channel = acquire();
        try (var sink = FileChannel.open(NULL_DEVICE, StandardOpenOption.WRITE)) {
            return channel.transferTo(position, length, sink) == length;
        } catch (IOException e) {
            return false; // if the file is at fault, a read fails too
        } finally {
            release();
        }
    }

    @Override
    public void append(ByteBuffer... buffers) {
        var channel = acquire();
        try {
            checkNoEvictionFailed();
            if (mustSeek) {
                channel.position(channel.size());
                mustSeek = false;
            }
            int first = 0;
            while (first < buffers.length) {
                if (isOversized(buffers[first])) {
                    buffers[first].position(buffers[first].position() + channel.write(nextPart(buffers[first])));
                } else if (buffers[first].hasRemaining()) {
                    channel.write(buffers, first, buffers.length - first);
                } else {
                    first++;
                }
            }
        } catch (IOException e) {
            throw Failures.of("cannot append to " + path, e);
        } finally {
            writes.incrementAndGet();
            release();
        }
    }

    @Override
    public void overwrite(long position, ByteBuffer bytes) {
        var channel = acquire();
        try {
            checkNoEvictionFailed();
            mustSeek = true;
            long at = position;
            while (bytes.hasRemaining()) {
                at += channel.write(bytes, at);
            }
        } catch (IOException e) {
            throw Failures.of("cannot write to " + path, e);
        } finally {
            writes.incrementAndGet();
            release();
        }
    }

    @Override
    public void sync() {
        if (!isEvictedAndSynced()) {
            var channel = acquire();
            try {
                force(channel);
            } finally {
                release();
            }
        }
        checkNoEvictionFailed();
    }

    private synchronized boolean isEvictedAndSynced() {
        return cached == null && !closed && syncedWrites.get() == writes.get();
    }

    private void force(FileChannel channel) {
        long covered = writes.get();
        disk.syncs().around(() -> forceSerially(channel));
        syncedWrites.accumulateAndGet(covered, Math::max);
    }

    /** The kernel reports a writeback error once, so a concurrent or later fsync would wrongly succeed. */
    private void forceSerially(FileChannel channel) {
        synchronized (syncLock) {
            try {
                if (syncFailure == null) {
                    channel.force(false);
                }
            } catch (IOException e) {
                syncFailure = e;
            }
            if (syncFailure != null) {
                throw new DiskException(
                        Kind.SYNC_FAILED, "cannot sync " + path + ": " + syncFailure.getMessage(), syncFailure);
            }
        }
    }

    private void checkNoEvictionFailed() {
        var failure = disk.evictionFailure().get();
        if (failure != null) {
            throw new DiskException(
                    Kind.SYNC_FAILED, "writes to an evicted file may be lost: " + failure.getMessage(), failure);
        }
    }

    @Override
    public void truncate(long size) {
        var channel = acquire();
        try {
            checkNoEvictionFailed();
            if (size > channel.size()) {
                throw new DiskException(
                        Kind.IO, "cannot truncate " + path + " of " + channel.size() + " bytes to " + size);
            }
            channel.truncate(size);
            channel.position(size);
        } catch (IOException e) {
            throw Failures.of("cannot truncate " + path, e);
        } finally {
            writes.incrementAndGet();
            release();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        disk.handles().remove(path, this);
        try {
            closeChannel();
        } catch (IOException e) {
            throw Failures.of("cannot close " + path, e);
        } finally {
            deleteLink();
        }
    }

    /** Returns the channel, which is not evicted before {@link #release}. */
    private FileChannel acquire() {
        try {
            var channel = acquireIfOpen();
            return channel != null ? channel : disk.cache().admit(() -> openAndAcquire(disk.access()));
        } catch (IOException e) {
            throw Failures.of("cannot reopen " + path, e);
        }
    }

    private synchronized @Nullable FileChannel acquireIfOpen() throws ClosedChannelException {
        if (closed) {
            throw new ClosedChannelException();
        }
        if (cached != null) {
            users.incrementAndGet();
            referenced = true;
        }
        return cached;
    }

    private synchronized FileChannel openAndAcquire(Set<? extends OpenOption> options) throws IOException {
        var channel = acquireIfOpen();
        if (channel == null) {
            channel = FileChannel.open(link == null ? path : link, options);
            mustSeek = true;
            cached = channel;
            users.incrementAndGet();
            disk.cache().add(this);
        }
        return channel;
    }

    private void release() {
        users.decrementAndGet();
    }

    @Nullable
    PinnedChannel tryPinChannel() {
        var channel = acquire();
        if (disk.cache().tryPin(this)) {
            return new PinnedChannel(this, channel);
        }
        release();
        return null;
    }

    void unpinChannel() {
        disk.cache().unpin(this);
        release();
    }

    boolean isIdle() {
        return users.get() == 0;
    }

    boolean isDirty() {
        return writes.get() > Math.max(0, syncedWrites.get());
    }

    /** Returns whether the file was used since the last call. */
    boolean clearReferenced() {
        boolean was = referenced;
        referenced = false;
        return was;
    }

    /**
     * Closes the channel unless it is busy. A dirty file is fsynced first: the kernel may forget a writeback error once
     * the last descriptor is closed, and an fsync on a new one would then succeed. A failure is reported to the users
     * of this file's disk, not to the caller, which may be working on another.
     */
    synchronized boolean evict() {
        if (cached == null || !isIdle()) {
            return false;
        }
        try {
            try {
                if (isDirty()) {
                    force(cached);
                }
            } finally {
                closeChannel();
            }
        } catch (DiskException | IOException e) {
            if (disk.evictionFailure().compareAndSet(null, e)) {
                LOG.error("Failed to flush {} while evicting it from the open file cache", path, e);
            }
        }
        return true;
    }

    private void closeChannel() throws IOException {
        var channel = cached;
        if (channel != null) {
            cached = null;
            disk.cache().remove(this);
            channel.close();
        }
    }

    /** Makes this handle independent of its path, which is about to be renamed, replaced or deleted. */
    void detach(Path newLink) throws IOException {
        if (!tryLink(newLink)) {
            try {
                disk.cache().admit(this::pin);
            } catch (NoSuchFileException | ClosedChannelException e) {
                // There is nothing left to keep readable.
            }
        }
    }

    /** False on a file system that is full or has no hard links. */
    private synchronized boolean tryLink(Path newLink) {
        try {
            if (link == null && !pinned && !closed) {
                link = Files.createLink(newLink, path);
            }
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    private synchronized FileChannel pin() throws IOException {
        var neverReleased = openAndAcquire(disk.access());
        pinned = true;
        return neverReleased;
    }

    private void deleteLink() {
        if (link != null) {
            try {
                Files.deleteIfExists(link);
            } catch (IOException e) {
                LOG.warn("Failed to delete {}; it will be deleted at the next start", link, e);
            }
            link = null;
        }
    }
}
