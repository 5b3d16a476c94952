package io.flotilla.sim.source;

import io.flotilla.sim.world.OsProcess;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** One partition of the model source, in Kafka's format. Each record's value is a unique number. */
public final class SourceLog {
    /** An id that the simulated cluster allocates too. */
    private static final long PRODUCER_ID = 1;

    /** By last offset. */
    private final NavigableMap<Long, ByteBuffer> batches = new TreeMap<>();

    /** The first offset of each aborted transaction, by the offset of its marker. */
    private final NavigableMap<Long, Long> aborts = new TreeMap<>();

    private final List<NavigableMap<Long, Long>> versions = new ArrayList<>(List.of(new TreeMap<>()));

    /** The records of the open transaction. */
    private final NavigableMap<Long, Long> open = new TreeMap<>();

    /** The log ends at which no transaction was open. */
    private final NavigableSet<Long> stableEnds = new TreeSet<>();

    private long start;
    private long end;
    private long nextValue;
    private int leaderEpoch;
    private boolean withheld;

    public long start() {
        return start;
    }

    public long end() {
        return end;
    }

    /** The last stable offset. */
    public long stableEnd() {
        return open.isEmpty() ? end : open.firstKey();
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /** The committed values by offset, including deleted ones: before each truncation, and now. */
    public List<NavigableMap<Long, Long>> versions() {
        return versions;
    }

    public NavigableMap<Long, Long> committed() {
        return versions.get(versions.size() - 1);
    }

    /** @param gap the offsets before each record that have none, as after compaction */
    public void append(int records, long gap, boolean transactional) {
        if (open.isEmpty()) {
            stableEnds.add(end);
        }
        Compression codec = nextValue % 4 == 0 ? Compression.gzip().build() : Compression.NONE;
        var batch = MemoryRecords.builder(
                ByteBuffer.allocate(256),
                codec,
                end + gap,
                transactional ? PRODUCER_ID : PRODUCER_ID + 1,
                (short) 0,
                0,
                transactional);
        for (int i = 0; i < records; i++) {
            end += gap;
            batch.appendWithOffset(
                    end,
                    OsProcess.WALL_MS,
                    null,
                    ByteBuffer.allocate(Long.BYTES).putLong(nextValue).array());
            (transactional ? open : committed()).put(end++, nextValue++);
        }
        batches.put(end - 1, batch.build().buffer());
    }

    /** Does nothing unless a transaction is open. */
    public void endTransaction(boolean commit) {
        if (open.isEmpty()) {
            return;
        }
        if (commit) {
            committed().putAll(open);
        } else {
            aborts.put(end, open.firstKey());
        }
        open.clear();
        var marker = new EndTransactionMarker(commit ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0);
        batches.put(
                end,
                MemoryRecords.withEndTransactionMarker(end, OsProcess.WALL_MS, -1, PRODUCER_ID, (short) 0, marker)
                        .buffer());
        end++;
    }

    public void deleteBelow(long offset) {
        start = Math.max(start, offset);
    }

    /** Removes the batches from this offset on, and keeps the log end, as the cleaner of Kafka 3.8 may. */
    public void compactFrom(long offset) {
        batches.tailMap(offset).clear();
    }

    /** Fetches return no records meanwhile, as when a new leader has yet to locate its high watermark. */
    public void setWithheld(boolean withheld) {
        this.withheld = withheld;
    }

    public void electLeader() {
        leaderEpoch++;
    }

    /** An unclean election, which loses at least the offsets from this one on. */
    public void truncate(long offset) {
        end = Objects.requireNonNull(stableEnds.floor(offset));
        versions.add(new TreeMap<>(committed().headMap(end)));
        batches.tailMap(end).clear();
        aborts.tailMap(end).clear();
        stableEnds.tailSet(end).clear();
        open.clear();
        electLeader();
    }

    /** A read_committed fetch. As in Kafka, the size limit may cut any batch but the first. */
    PartitionData read(long offset, int bytesMax) {
        var data = new PartitionData().setRecords(MemoryRecords.EMPTY);
        if (offset < start || offset > end) {
            return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        }
        long stableEnd = stableEnd();
        var readable =
                batches.subMap(Math.min(offset, stableEnd), stableEnd).values().iterator();
        if (readable.hasNext() && !withheld) {
            ByteBuffer first = readable.next().duplicate();
            ByteBuffer bytes =
                    ByteBuffer.allocate(Math.max(bytesMax, first.limit())).put(first);
            while (readable.hasNext() && bytes.hasRemaining()) {
                ByteBuffer next = readable.next();
                bytes.put(next.slice(0, Math.min(next.limit(), bytes.remaining())));
            }
            data.setRecords(MemoryRecords.readableRecords(bytes.flip()));
        }
        return data.setLogStartOffset(start)
                .setHighWatermark(end)
                .setLastStableOffset(stableEnd)
                .setAbortedTransactions(
                        offset < stableEnd && batches.ceilingKey(offset) == null
                                ? null
                                : aborts.tailMap(offset).values().stream()
                                        .map(first -> new AbortedTransaction()
                                                .setProducerId(PRODUCER_ID)
                                                .setFirstOffset(first))
                                        .toList());
    }
}
