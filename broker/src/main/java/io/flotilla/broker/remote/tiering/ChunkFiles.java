package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DetachedSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files of the cache. Thread-safe; its methods block, except for {@link #freeBytes}. */
final class ChunkFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkFiles.class);

    private final RemotePorts ports;
    private final Set<DetachedSegment> files = new LinkedHashSet<>();
    private @Nullable Disk disk;
    private long nextNumber;
    private boolean closed;

    /** A write has failed, so the cache may have to move to another log directory. */
    private volatile boolean failed;

    private volatile long freeBytes = Long.MAX_VALUE / 2;

    ChunkFiles(RemotePorts ports) {
        this.ports = ports;
    }

    /** Deletes what an earlier process left in a directory before its first use. */
    synchronized Disk open() {
        if (closed) {
            throw new DiskException(DiskException.Kind.CLOSED, "the broker is shutting down");
        }
        Disk found = disk == null || failed ? ports.cache().get() : disk;
        failed = false;
        if (disk == null || !disk.name().equals(found.name())) {
            for (String name : found.list("")) {
                if (found.isDirectory(name)) {
                    found.list(name).forEach(file -> found.delete(name + "/" + file));
                }
                found.delete(name);
            }
            disk = found;
        }
        return disk;
    }

    /** As of the last write. */
    long freeBytes() {
        return freeBytes;
    }

    /** Copies the chunk from a response, unverified. */
    DetachedSegment write(Chunk chunk, InputStream source, byte[] buffer) throws IOException {
        DetachedSegment file = create(chunk);
        try {
            for (int left = chunk.sizeBytes(); left > 0; left -= buffer.length) {
                int length = Math.min(left, buffer.length);
                if (source.readNBytes(buffer, 0, length) < length) {
                    throw corrupt(chunk, "the object is truncated");
                }
                file.append(ByteBuffer.wrap(buffer, 0, length));
            }
            freeBytes = open().freeBytes();
            return file;
        } catch (IOException | RuntimeException e) {
            if (e instanceof DiskException) {
                failed = true;
            }
            delete(file);
            throw e;
        }
    }

    private synchronized DetachedSegment create(Chunk chunk) {
        var file = new DetachedSegment(
                open(), "chunk" + nextNumber++, chunk.start().offset());
        files.add(file);
        return file;
    }

    LogView verify(Chunk chunk, DetachedSegment file, long nowNanos) {
        try {
            return file.open(chunk.sizeBytes(), chunk.nextOffset(), chunk.laterAborts(), nowNanos);
        } catch (CorruptLogException e) {
            throw corrupt(chunk, "at offset " + e.offset() + ", its copy " + e.getMessage());
        }
    }

    private ObjectStoreException corrupt(Chunk chunk, String defect) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.CORRUPT,
                ports.store().uri(chunk.key()) + " is corrupt in the chunk at byte " + chunk.position() + ": " + defect,
                null);
    }

    void delete(DetachedSegment file) {
        try {
            file.delete();
        } catch (DiskException e) {
            LOG.warn("Cannot delete a cached chunk until the next start: {}", e.getMessage());
        }
        synchronized (this) {
            files.remove(file);
        }
    }

    synchronized void close() {
        closed = true;
        List.copyOf(files).forEach(this::delete);
    }
}
