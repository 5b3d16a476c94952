package io.flotilla.client.internal.batch;

import io.flotilla.model.record.BatchLayout;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Pools the arrays in which batches are built, up to buffer.memory bytes. Queued batches can survive several garbage
 * collections, each of which would copy newly allocated arrays. Owned by the producer's loop.
 */
final class BatchBuffers {
    /** Keeps an array with its headers just below a power of two, so that it wastes no G1 region. */
    private static final int HEADROOM_BYTES = 256;

    private final long freeBytesMax;

    /** By length. No value is empty. */
    private final TreeMap<Integer, ArrayDeque<byte[]>> free = new TreeMap<>();

    private long freeBytes;

    BatchBuffers(ProducerSettings.Batching settings) {
        this.freeBytesMax = settings.bufferBytes();
    }

    /** Rounds a batch size down to one of a few, so that arrays can be reused. Negative for a tiny size. */
    static long roundDown(long bytes) {
        return Long.highestOneBit(bytes) - HEADROOM_BYTES;
    }

    /** Returns an array for this many bytes of records. Its contents are arbitrary. */
    byte[] take(int recordBytes) {
        int bytes = BatchLayout.MAX_PREFIX_BYTES + recordBytes;
        Integer length = free.ceilingKey(bytes);
        if (length != null && length / 3 < bytes) { // at most the next size
            return remove(length);
        }
        // A new array replaces as many free bytes, so that the total does not grow when batch sizes change.
        shrinkTo(Math.max(0, freeBytes - bytes));
        return new byte[bytes];
    }

    /** Returns an array to the pool. It must no longer be in use, even by the transport. */
    void release(byte[] array) {
        free.computeIfAbsent(array.length, length -> new ArrayDeque<>()).push(array);
        freeBytes += array.length;
        shrinkTo(freeBytesMax);
    }

    private void shrinkTo(long bytes) {
        while (freeBytes > bytes) {
            remove(free.firstKey());
        }
    }

    private byte[] remove(int length) {
        ArrayDeque<byte[]> arrays = Objects.requireNonNull(free.get(length));
        if (arrays.size() == 1) {
            free.remove(length);
        }
        freeBytes -= length;
        return arrays.pop();
    }
}
