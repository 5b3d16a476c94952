package io.flotilla.broker.coordinator.share.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.flotilla.proto.internal.v1.ParkedRecords;
import io.flotilla.proto.internal.v1.SharePage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The summary of one page's parked records: unfinished ones that the leader does not hold as objects. Immutable. */
record ParkedPage(long number, ParkedRecords stored) {

    /** From this size on, a record costs less to describe than to scan again. */
    private static final int LARGE_RECORD_BYTES = 16 << 10;

    private static final int PACKED_FIELDS = 8;

    /** Heap estimates, with the entries in {@link ParkedPages}. */
    private static final int PAGE_BYTES = 400;

    private static final int KEY_BYTES = 36;

    static ParkedPage of(SharePage page) {
        return new ParkedPage(page.getNumber(), page.getParked());
    }

    static ParkedPage empty(long number) {
        return new ParkedPage(
                number,
                ParkedRecords.newBuilder()
                        .setSinceMs(Long.MAX_VALUE)
                        .setDueMs(Long.MAX_VALUE)
                        .setFirstDeadlineMs(Long.MAX_VALUE)
                        .build());
    }

    /** Whether the summary holds the record's whole state. Of any other record, the log tells it. */
    static boolean isPacked(ShareRecord record) {
        return record.wasDelivered() || record.reopened || record.sizeBytes >= LARGE_RECORD_BYTES;
    }

    boolean isWellFormed() {
        try {
            List<Long> packed = unpack().stream().map(record -> record.offset).toList();
            return stored.getIndexes().size() <= SharePages.OFFSETS / Byte.SIZE
                    && count() > 0
                    && stored.getKeyHashesCount() == stored.getKeyIndexesCount()
                    && packed.stream().filter(this::contains).distinct().count() == packed.size();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    long baseOffset() {
        return number * SharePages.OFFSETS;
    }

    /** Between 0 and the page's size. */
    int index(long offset) {
        return (int) Math.max(0, Math.min(SharePages.OFFSETS, offset - baseOffset()));
    }

    /** A copy, relative to the base offset. */
    BitSet indexes() {
        return BitSet.valueOf(stored.getIndexes().toByteArray());
    }

    long firstOffset() {
        return baseOffset() + indexes().nextSetBit(0);
    }

    boolean contains(long offset) {
        return offset >= baseOffset() && indexes().get(index(offset));
    }

    int count() {
        return indexes().cardinality();
    }

    /** The offsets of the records that are not packed. */
    NavigableSet<Long> offsetsToScan() {
        BitSet indexes = indexes();
        unpack().forEach(record -> indexes.clear(index(record.offset)));
        NavigableSet<Long> offsets = new TreeSet<>();
        indexes.stream().forEach(index -> offsets.add(baseOffset() + index));
        return offsets;
    }

    /** An estimate between the first and the last deadline. */
    int waiting(long nowMs) {
        int waiting = Math.min(count(), stored.getWaiting());
        if (nowMs >= stored.getLastDeadlineMs()) {
            return 0;
        }
        double spanMs = (double) (stored.getLastDeadlineMs() - Math.max(nowMs, stored.getFirstDeadlineMs()));
        return nowMs < stored.getFirstDeadlineMs()
                ? waiting
                : (int) Math.ceil((waiting - 1) * spanMs / (stored.getLastDeadlineMs() - stored.getFirstDeadlineMs()));
    }

    long heapBytes() {
        return PAGE_BYTES
                + (long) KEY_BYTES * stored.getKeyHashesCount()
                + stored.getIndexes().size()
                + stored.getPacked().size();
    }

    /** For each key hash, an offset that is at most that of its first record here. */
    Map<Long, Long> keys() {
        Map<Long, Long> keys = new LinkedHashMap<>();
        for (int i = 0; i < stored.getKeyHashesCount(); i++) {
            keys.put(stored.getKeyHashes(i), baseOffset() + stored.getKeyIndexes(i));
        }
        return keys;
    }

    /** Adds available and waiting records of this page. */
    ParkedPage with(List<ShareRecord> added) {
        ParkedRecords.Builder next = stored.toBuilder();
        BitSet indexes = indexes();
        Map<Long, Long> keys = keys();
        List<ShareRecord> packed = unpack();
        for (ShareRecord record : added) {
            indexes.set(index(record.offset));
            next.setSinceMs(Math.min(next.getSinceMs(), record.sinceMs))
                    .setDueMs(Math.min(next.getDueMs(), record.deadlineMs));
            if (record.isOrdered()) {
                keys.merge(record.keyHash, record.offset, Math::min);
            } else {
                next.setUnordered(true);
            }
            if (record.deadlineMs > 0) {
                next.setWaiting(next.getWaiting() + 1)
                        .setFirstDeadlineMs(Math.min(next.getFirstDeadlineMs(), record.deadlineMs))
                        .setLastDeadlineMs(Math.max(next.getLastDeadlineMs(), record.deadlineMs));
            }
            if (isPacked(record)) {
                packed.add(record);
            }
        }
        return build(next, indexes, keys, packed);
    }

    /**
     * Keeps the records from one offset up to another. The result may list keys that it no longer has, so it is due for
     * a scan at once.
     */
    ParkedPage slice(long from, long to) {
        BitSet indexes = indexes();
        indexes.clear(0, index(from));
        indexes.clear(index(to), SharePages.OFFSETS);
        if (indexes.cardinality() == count()) {
            return this;
        }
        Map<Long, Long> keys = keys();
        keys.values().removeIf(offset -> offset >= to || indexes.isEmpty());
        List<ShareRecord> packed = unpack();
        packed.removeIf(record -> record.offset < from || record.offset >= to);
        return build(stored.toBuilder().setDueMs(0), indexes, keys, packed);
    }

    /** Removes a packed record. As with a slice, the result may still list its key, and is then due at once. */
    ParkedPage without(ShareRecord removed) {
        BitSet indexes = indexes();
        indexes.clear(index(removed.offset));
        List<ShareRecord> packed = unpack();
        packed.removeIf(record -> record.offset == removed.offset);
        ParkedRecords.Builder next = stored.toBuilder()
                .setWaiting(stored.getWaiting() - (removed.deadlineMs > 0 ? 1 : 0))
                .setDueMs(removed.isOrdered() ? 0 : stored.getDueMs());
        return build(next, indexes, indexes.isEmpty() ? Map.of() : keys(), packed);
    }

    ParkedRecords withoutExpiredLockIds() {
        List<ShareRecord> packed = unpack();
        packed.forEach(record -> record.lock = record.lock.expired() ? AcquisitionLock.NONE : record.lock);
        return stored.toBuilder().setPacked(pack(packed)).build();
    }

    private ParkedPage build(
            ParkedRecords.Builder next, BitSet indexes, Map<Long, Long> keys, List<ShareRecord> packed) {
        next.setIndexes(ByteString.copyFrom(indexes.toByteArray()))
                .setPacked(pack(packed))
                .clearKeyHashes()
                .clearKeyIndexes();
        keys.forEach((hash, offset) -> next.addKeyHashes(hash).addKeyIndexes(index(offset)));
        return new ParkedPage(number, next.build());
    }

    private ByteString pack(List<ShareRecord> records) {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream output = CodedOutputStream.newInstance(bytes);
        long[] previous = new long[PACKED_FIELDS];
        try {
            for (ShareRecord record : records) {
                long[] fields = {
                    index(record.offset),
                    record.sinceMs,
                    record.keyHash,
                    record.sizeBytes,
                    record.deliveries,
                    record.deadlineMs,
                    record.lock.encode(),
                    record.reopened ? 1 : 0
                };
                for (int i = 0; i < PACKED_FIELDS; i++) {
                    output.writeSInt64NoTag(fields[i] - previous[i]);
                }
                previous = fields;
            }
            output.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString();
    }

    /** New copies of the packed records, with their deadlines. */
    List<ShareRecord> unpack() {
        List<ShareRecord> records = new ArrayList<>();
        CodedInputStream input = stored.getPacked().newCodedInput();
        long[] fields = new long[PACKED_FIELDS];
        try {
            while (!input.isAtEnd()) {
                for (int i = 0; i < PACKED_FIELDS; i++) {
                    fields[i] += input.readSInt64();
                }
                long offset = baseOffset() + fields[0];
                var record = new ShareRecord(offset, offset, fields[1], fields[2], (int) fields[3]);
                record.deliveries = (int) fields[4];
                record.deadlineMs = fields[5];
                record.lock = AcquisitionLock.decode(fields[6]);
                record.reopened = fields[7] != 0;
                records.add(record);
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid parked records in share page " + number, e);
        }
        return records;
    }
}
