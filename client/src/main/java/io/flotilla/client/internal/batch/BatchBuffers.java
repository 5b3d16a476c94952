package io.flotilla.client.internal.batch;

import io.flotilla.model.record.BatchLayout;
import java.util.ArrayDeque;

/**
 * Pools the arrays in which batches are built, up to buffer.memory bytes. Queued batches can survive several garbage
 * collections, each of which would copy newly allocated arrays. Owned by the producer's loop.
 */
final class BatchBuffers {
    private final int arrayBytes;
    private final long freeMax;
    private final ArrayDeque<byte[]> free = new ArrayDeque<>();

    BatchBuffers(ProducerSettings.Batching settings) {
        this.arrayBytes = BatchLayout.MAX_PREFIX_BYTES + settings.batchBytes();
        this.freeMax = settings.bufferBytes() / arrayBytes;
    }

    /** Returns an array for this many bytes of records. Its contents are arbitrary. */
    byte[] take(int recordBytes) {
        int bytes = BatchLayout.MAX_PREFIX_BYTES + recordBytes;
        return bytes == arrayBytes && !free.isEmpty() ? free.pop() : new byte[bytes];
    }

    /** Returns an array to the pool. It must no longer be in use, even by the transport. */
    void release(byte[] array) {
        if (array.length == arrayBytes && free.size() < freeMax) {
            free.push(array);
        }
    }
}
