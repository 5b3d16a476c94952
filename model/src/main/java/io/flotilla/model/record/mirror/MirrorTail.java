package io.flotilla.model.record.mirror;

import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Digests of the last records of a mirrored partition, which show whether the source still has them. They cover
 * records, because either cleaner may have rewritten the batches. Immutable.
 */
public final class MirrorTail {
    private static final int RECORDS_MAX = 32;

    private final NavigableMap<Long, Integer> digests = new TreeMap<>();
    private final long logEnd;
    private final long timestampMs;

    /** @param last the log's last batch that has records */
    public MirrorTail(BatchView last, long logEnd) {
        this.logEnd = logEnd;
        this.timestampMs =
                last.maxTimestampMs() > 0 ? Math.min(last.maxTimestampMs(), last.appendTimeMs()) : last.appendTimeMs();
        var records = RecordReader.of(last);
        for (int left = last.recordCount(); records.next(); left--) {
            if (left <= RECORDS_MAX) {
                digests.put(records.offset(), digest(records));
            }
        }
    }

    /** When the last records were produced, or copied if that is earlier. */
    public long timestampMs() {
        return timestampMs;
    }

    public long firstOffset() {
        return digests.firstKey();
    }

    /**
     * Compares the offsets that both sides cover, and returns one that differs. Decompresses.
     *
     * @param source from {@link MirrorBatchWriter}
     * @param compacted whether a record may be missing on either side
     */
    public OptionalLong firstDifference(ByteBuffer source, boolean compacted) {
        for (BatchView batch : BatchRegion.of(source)) {
            if (batch.baseOffset() >= logEnd) {
                break;
            }
            var unmatched = new TreeMap<>(digests.subMap(batch.baseOffset(), batch.nextOffset()));
            for (var records = RecordReader.of(batch); records.next() && records.offset() < logEnd; ) {
                Integer ours = unmatched.remove(records.offset());
                if (ours == null ? !compacted && records.offset() >= firstOffset() : ours != digest(records)) {
                    return OptionalLong.of(records.offset());
                }
            }
            if (!compacted && !unmatched.isEmpty()) {
                return OptionalLong.of(unmatched.firstKey());
            }
        }
        return OptionalLong.empty();
    }

    private static int digest(RecordReader record) {
        var crc = new CRC32C();
        update(crc, record.timestampMs());
        update(crc, record.key());
        update(crc, record.value());
        record.forEachHeader((key, value) -> {
            update(crc, key);
            update(crc, value);
        });
        return (int) crc.getValue();
    }

    private static void update(CRC32C crc, @Nullable ByteBuffer field) {
        update(crc, field == null ? -1 : field.remaining());
        if (field != null) {
            crc.update(field);
        }
    }

    private static void update(CRC32C crc, long number) {
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, number));
    }
}
