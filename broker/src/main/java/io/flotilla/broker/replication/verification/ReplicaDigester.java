package io.flotilla.broker.replication.verification;

import com.google.common.collect.Iterables;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.flotilla.broker.replication.partition.request.DigestRange;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.cleaner.OffsetMap;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Digests a range of a replica's stored bytes. For a compacted topic it digests the last record of each key, without
 * tombstones, which does not depend on the cleaner's progress. Blocks on disk reads.
 */
public final class ReplicaDigester {
    private static final int READ_BYTES = 1 << 20;
    /** The most keys in one digest: about 24 MiB of memory, or 1/16 of the heap. */
    private static final int KEYS_MAX =
            Math.min(900_000, OffsetMap.keysIn(Runtime.getRuntime().maxMemory() / 16));

    private ReplicaDigester() {}

    /**
     * Throws {@link FlotillaException} with KAFKA_STORAGE_ERROR if the range cannot be read.
     *
     * @param bytesMax a digest of stored bytes stops after the batch that reaches this size; 0 for no limit
     */
    public static DigestReplicaResponse of(DigestRange range, long bytesMax) {
        return run(range, range.compacted() ? new LastRecords(range) : new StoredBatches(bytesMax));
    }

    /**
     * Digests the records that one of the groups has not finished, which no cleaner removes. Throws like {@link #of}.
     */
    public static DigestReplicaResponse ofUnfinished(DigestRange range, List<FinishedShareOffsets> groups) {
        FinishedOffsets finished = groups.stream()
                .map(FinishedOffsetMessages::decode)
                .reduce(FinishedOffsets.ALL, (left, right) -> left.intersect(right, Integer.MAX_VALUE));
        return run(range, new Unfinished(range, finished));
    }

    private static DigestReplicaResponse run(DigestRange range, Digest digest) {
        long end;
        try {
            if (digest instanceof LastRecords last) {
                forEach(range, last::learn);
            }
            end = forEach(range, digest::add);
        } catch (LogTruncatedException | CorruptLogException | CorruptBatchException | DiskException e) {
            throw refused(
                    "the replica could not be read from offset " + range.startOffset() + " on: " + e.getMessage());
        }
        return DigestReplicaResponse.newBuilder()
                .setStartOffset(range.startOffset())
                .setEndOffset(end)
                .setMore(end < range.endOffset())
                .setBatches(digest.count)
                .setBytes(digest.bytes)
                .setSha256(ByteString.copyFrom(digest.sha256.digest()))
                .setCleaned(digest.cleaned)
                .build();
    }

    /** Visits batches until the visitor returns false or the range ends; returns the offset reached. */
    private static long forEach(DigestRange range, Predicate<BatchView> visitor) {
        long[] next = {range.startOffset()};
        boolean more = true;
        while (more && next[0] < range.endOffset()) {
            try (LogSlice slice = read(range, next[0])) {
                more = slice.withCopy(bytes -> Iterables.all(checked(range, next[0], bytes), batch -> {
                    next[0] = batch.nextOffset();
                    return range.compacted()
                            ? DecompressionLimit.run(batch, () -> visitor.test(batch))
                            : visitor.test(batch);
                }));
            }
        }
        return Math.min(next[0], range.endOffset());
    }

    /** A running digest. */
    private abstract static class Digest {
        final MessageDigest sha256 = sha256();
        long count;
        long bytes;
        boolean cleaned;

        /** Returns false to stop after this batch. */
        abstract boolean add(BatchView batch);
    }

    private static final class StoredBatches extends Digest {
        private final long bytesMax;

        StoredBatches(long bytesMax) {
            this.bytesMax = bytesMax;
        }

        @Override
        boolean add(BatchView batch) {
            count++;
            bytes += batch.sizeBytes();
            cleaned |= batch.recordCount() <= batch.lastOffsetDelta()
                    || batch.deleteHorizonMs() >= 0
                    || (TransactionalProducerIds.contains(batch.producerId()) && !batch.isTransactional());
            sha256.update(batch.entry());
            return bytesMax <= 0 || bytes < bytesMax;
        }
    }

    private static final class Unfinished extends Digest {
        private final DigestRange range;
        private final FinishedOffsets finished;

        Unfinished(DigestRange range, FinishedOffsets finished) {
            this.range = range;
            this.finished = finished;
        }

        @Override
        boolean add(BatchView batch) {
            return finished.unfinishedIn(batch.baseOffset(), batch.nextOffset()) == 0
                    || DecompressionLimit.run(batch, () -> addRecords(RecordReader.of(batch)));
        }

        private boolean addRecords(RecordReader records) {
            while (records.next()) {
                long offset = records.offset();
                if (offset >= range.startOffset() && offset < range.endOffset() && !finished.contains(offset)) {
                    count++;
                    sha256.update(Longs.toByteArray(offset));
                    sha256.update(Longs.toByteArray(records.timestampMs()));
                    sha256.update(Longs.toByteArray(records.headerCount()));
                    addField(records.key());
                    addField(records.value());
                    records.forEachHeader((key, value) -> {
                        addField(key);
                        addField(value);
                    });
                }
            }
            return true;
        }

        private void addField(@Nullable ByteBuffer field) {
            sha256.update(Longs.toByteArray(field == null ? -1 : field.remaining()));
            if (field != null) {
                bytes += field.remaining();
                sha256.update(field);
            }
        }
    }

    /** The last record of each key in a range. */
    private static final class LastRecords extends Digest {
        private final DigestRange range;
        private final OffsetMap latest;

        LastRecords(DigestRange range) {
            this.range = range;
            this.latest = new OffsetMap((int) Math.min(KEYS_MAX, range.log().logEnd() - range.startOffset()));
        }

        boolean learn(BatchView batch) {
            boolean visible = !batch.isControl()
                    && !(batch.isTransactional()
                            && range.log()
                                    .abortedIn(batch.baseOffset(), batch.nextOffset())
                                    .contains(batch));
            RecordReader records = RecordReader.of(batch);
            while (visible && records.next()) {
                ByteBuffer key = keyWithin(records);
                if (key != null && !latest.put(key, records.offset())) {
                    throw refused("the replica has more than " + KEYS_MAX + " keys, the limit for verification");
                }
            }
            return true;
        }

        @Override
        boolean add(BatchView batch) {
            RecordReader records = RecordReader.of(batch);
            while (records.next()) {
                ByteBuffer key = keyWithin(records);
                ByteBuffer value = records.value();
                if (key != null && value != null && latest.latest(key) == records.offset()) {
                    count++;
                    bytes += key.remaining() + value.remaining();
                    ByteBuffer fixed = ByteBuffer.allocate(2 * Long.BYTES + 2 * Integer.BYTES);
                    fixed.putLong(records.offset()).putLong(records.timestampMs());
                    fixed.putInt(key.remaining()).putInt(value.remaining()).flip();
                    sha256.update(fixed);
                    sha256.update(key);
                    sha256.update(value);
                }
            }
            return true;
        }

        private @Nullable ByteBuffer keyWithin(RecordReader records) {
            return records.offset() >= range.startOffset() ? records.key() : null;
        }
    }

    private static BatchRegion checked(DigestRange range, long offset, ByteBuffer batches) {
        BatchDefect defect = BatchCheck.storedRegion(batches);
        if (defect != null || !batches.hasRemaining()) {
            String found = defect == null ? "nothing" : defect.message();
            range.log().reportCorruption(new LogCorruption(offset, found));
            throw refused("expected offset " + offset + ", but the replica has " + found);
        }
        return BatchRegion.of(batches);
    }

    private static LogSlice read(DigestRange range, long offset) {
        LogSlice slice = range.log().read(offset, READ_BYTES, range.endOffset());
        if (slice != null && slice.isEmpty()) {
            // Also digest a batch that spans the range's end: replicas with other batch boundaries must not match.
            slice.close();
            slice = range.log().read(offset, 1, Long.MAX_VALUE);
        }
        if (slice == null) {
            throw refused("offset " + offset + " is no longer in the log");
        }
        return slice;
    }

    private static FlotillaException refused(String message) {
        return FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, message).exception();
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}
