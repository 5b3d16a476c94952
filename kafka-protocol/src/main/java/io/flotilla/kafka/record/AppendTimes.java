package io.flotilla.kafka.record;

import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * The append times of the batches in a fetch response, which Kafka's format lacks. A job's delay and TTL count from
 * them. Each entry is two zigzag varints: a batch's last offset and its time, as differences to the previous entry. It
 * also holds for the batches up to the next entry. Used by one thread at a time.
 */
public final class AppendTimes {
    private static final int ENTRY_BYTES_MAX = 20;

    private ByteBuffer entries = ByteBuffer.allocate(ENTRY_BYTES_MAX);
    private long lastOffset;
    private long lastTimeMs;

    void add(long offset, long timeMs) {
        if (timeMs == lastTimeMs) {
            return;
        }
        if (entries.remaining() < ENTRY_BYTES_MAX) {
            entries = ByteBuffer.allocate(2 * entries.capacity()).put(entries.flip());
        }
        ByteUtils.writeVarlong(offset - lastOffset, entries);
        ByteUtils.writeVarlong(timeMs - lastTimeMs, entries);
        lastOffset = offset;
        lastTimeMs = timeMs;
    }

    public byte[] encode() {
        return Arrays.copyOf(entries.array(), entries.position());
    }

    /** Sets the times in the batches from {@link MirrorConverter}. Throws if the entries are truncated. */
    public static void apply(byte[] encoded, ByteBuffer batches) {
        ByteBuffer entries = ByteBuffer.wrap(encoded);
        long offset = entries.hasRemaining() ? ByteUtils.readVarlong(entries) : 0;
        long timeMs = 0;
        for (BatchView batch : BatchRegion.of(batches)) {
            while (entries.hasRemaining() && offset <= batch.lastOffset()) {
                timeMs += ByteUtils.readVarlong(entries);
                offset += entries.hasRemaining() ? ByteUtils.readVarlong(entries) : 0;
            }
            BatchPatch.assign(batch, batch.baseOffset(), 0, timeMs);
        }
    }
}
