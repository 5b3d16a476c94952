package io.flotilla.server.backup.topic;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** Counts the records that one run of a restore copies, and their times. Thread-safe. */
final class RecordTally {
    /** By partition. A batch below this offset is being sent again. */
    private final Map<Integer, Long> countedEnds = new HashMap<>();

    private long records;
    private long firstMs = Long.MAX_VALUE;
    private long lastMs = -1;

    /** @param start the partition's start offset, which may lie inside the batch */
    synchronized void add(int partition, long start, BatchView batch) {
        Long counted = countedEnds.get(partition);
        if (counted != null && batch.nextOffset() <= counted) {
            return;
        }
        countedEnds.put(partition, batch.nextOffset());
        if (counted == null) {
            for (RecordReader record = RecordReader.of(batch); record.next(); ) {
                if (record.offset() >= start) {
                    add(1, record.timestampMs());
                }
            }
        } else {
            add(batch.recordCount(), batch.maxTimestampMs());
        }
    }

    private void add(int count, long timeMs) {
        records += count;
        firstMs = timeMs < 0 ? firstMs : Math.min(firstMs, timeMs);
        lastMs = Math.max(lastMs, timeMs);
    }

    @Override
    public synchronized String toString() {
        return records + " records"
                + (lastMs < 0 ? "" : " from " + Instant.ofEpochMilli(firstMs) + " to " + Instant.ofEpochMilli(lastMs));
    }
}
