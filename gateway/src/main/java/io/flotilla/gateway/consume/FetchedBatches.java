package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.loop.memory.MemoryPool.Lease;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.ConsumedRecordWriter;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the batches of one fetch response or log slice, one at a time, and holds their memory until it is closed.
 * Confined to the loop.
 */
final class FetchedBatches implements RecordSource {
    private final PartitionPosition partition;
    private final ByteBuffer batches;
    private final boolean checked;
    private final AbortedTransactions aborted;
    private final ConsumedRecordWriter writer;
    private final Runnable release;
    private final MemoryPool decompression;
    private final Runnable wake;
    private int nextBatchAt;
    private @Nullable BatchView batch;
    private @Nullable Lease decompressed;

    /** Positioned at the next record to deliver if {@link #hasRecord}. */
    private @Nullable RecordReader reader;

    private boolean hasRecord;

    /**
     * @param batches whole entries, from position to limit
     * @param checked whether every batch has passed {@link BatchCheck#stored}
     * @param aborted the transactions to skip
     */
    FetchedBatches(
            PartitionPosition partition,
            ByteBuffer batches,
            boolean checked,
            AbortedTransactions aborted,
            Runnable release,
            AbstractSession<?> session) {
        this.partition = partition;
        this.batches = batches;
        this.checked = checked;
        this.aborted = aborted;
        this.writer = new ConsumedRecordWriter(partition.name.topic(), partition.name.partition());
        this.release = release;
        this.decompression = session.memory.decompression();
        this.wake = session::wake;
        this.nextBatchAt = batches.position();
    }

    @Override
    public boolean drainTo(Delivery delivery) {
        try {
            while (!partition.isAtEnd() && (batch != null || nextBatchAt < batches.limit())) {
                if (delivery.isFull() || !drainBatch(batch == null ? nextBatch() : batch, delivery)) {
                    return false;
                }
            }
            return true;
        } catch (CorruptBatchException e) {
            throw corrupt(partition, e.defect().toString()).exception();
        } finally {
            if (batch == null) {
                releaseDecompressed();
            }
        }
    }

    static FlotillaError corrupt(PartitionPosition partition, String defect) {
        return FlotillaError.notApplied(
                ErrorCode.CORRUPT_MESSAGE,
                "the batch at offset " + partition.offset + " of " + partition.name + " is corrupt: " + defect
                        + "; to skip it, read from a later offset or reset the group's offset");
    }

    private BatchView nextBatch() {
        BatchDefect defect = checked ? null : BatchCheck.stored(batches, nextBatchAt, batches.limit());
        if (defect != null) {
            throw new CorruptBatchException(defect);
        }
        batch = BatchView.at(batches, nextBatchAt);
        nextBatchAt = batch.end();
        return batch;
    }

    private boolean drainBatch(BatchView current, Delivery delivery) {
        if (reader == null
                && !current.isControl()
                && !aborted.contains(current)
                && current.nextOffset() > partition.offset) {
            if (!leaseDecompressed(current)) {
                return false;
            }
            reader = RecordReader.of(current);
            hasRecord = reader.next();
        }
        int epoch = current.leaderEpoch();
        while (reader != null && hasRecord && reader.offset() < partition.endOffset) {
            if (reader.offset() >= partition.offset
                    && (delivery.isFull() || !delivery.add(partition, writer, reader, epoch))) {
                return false;
            }
            hasRecord = reader.next();
        }
        if (!delivery.skipTo(partition, Math.min(current.nextOffset(), partition.endOffset), epoch)) {
            return false;
        }
        delivery.onRead(decompressedBytes());
        batch = null;
        reader = null;
        return true;
    }

    /** Consecutive batches share a lease, because acquiring one costs more than decompressing a small batch. */
    private boolean leaseDecompressed(BatchView current) {
        if (current.codec() == Codec.NONE) {
            releaseDecompressed();
            return true;
        }
        if (decompressed == null || decompressed.bytes() < current.uncompressedSize()) {
            releaseDecompressed();
            decompressed = decompression.acquire(current.uncompressedSize(), wake);
        }
        return decompressed.isGranted();
    }

    @Override
    public PartitionPosition partition() {
        return partition;
    }

    int sizeBytes() {
        return batches.remaining();
    }

    @Override
    public long decompressedBytes() {
        return decompressed == null || reader == null || batch == null ? 0 : batch.uncompressedSize();
    }

    private void releaseDecompressed() {
        if (decompressed != null) {
            decompressed.release();
            decompressed = null;
        }
    }

    void close() {
        batch = null;
        reader = null;
        releaseDecompressed();
        release.run();
    }
}
