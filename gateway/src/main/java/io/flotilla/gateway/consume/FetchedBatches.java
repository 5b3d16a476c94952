package io.flotilla.gateway.consume;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.broker.request.network.MemoryPool;
import io.flotilla.broker.request.network.MemoryPool.Lease;
import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the batches of one fetch response, one at a time, and holds their memory until it is closed. Keys and values
 * are views of that memory. Confined to the loop.
 */
final class FetchedBatches {
    /** Headers that take more than this in the log are not decoded into objects. */
    private static final int DECODED_HEADERS_BYTES_MAX = 256 << 10;

    private final PartitionPosition partition;
    private final FetchEvent.Region region;
    private final Lease lease;
    private final MemoryPool decompression;
    private final Runnable wake;
    private int nextBatchAt;
    private @Nullable BatchView batch;
    private @Nullable Lease decompressed;

    /** Positioned at the next record to deliver if {@link #hasRecord}. */
    private @Nullable RecordReader reader;

    private boolean hasRecord;

    FetchedBatches(
            PartitionPosition partition,
            FetchEvent.Region region,
            Lease lease,
            MemoryPool decompression,
            Runnable wake) {
        this.partition = partition;
        this.region = region;
        this.lease = lease;
        this.decompression = decompression;
        this.wake = wake;
        this.nextBatchAt = region.batches().position();
    }

    /**
     * Adds the records from the partition's position on. Returns true if none is left, and false if the delivery is
     * full or memory is awaited.
     *
     * @throws FlotillaException if the next record is corrupt or too large
     */
    boolean drainTo(Delivery delivery) {
        try {
            while (!partition.isAtEnd()
                    && (batch != null || nextBatchAt < region.batches().limit())) {
                if (delivery.isFull() || !drainBatch(batch == null ? nextBatch() : batch, delivery)) {
                    return false;
                }
            }
            return true;
        } catch (CorruptBatchException e) {
            throw corrupt(partition, e.defect().toString()).exception();
        }
    }

    static FlotillaError corrupt(PartitionPosition partition, String defect) {
        return FlotillaError.notApplied(
                ErrorCode.CORRUPT_MESSAGE,
                "the batch at offset " + partition.offset + " of " + partition.name + " is corrupt: " + defect
                        + "; to skip it, read from a later offset or reset the group's offset");
    }

    private BatchView nextBatch() {
        ByteBuffer batches = region.batches();
        BatchDefect defect = region.checked() ? null : BatchCheck.stored(batches, nextBatchAt, batches.limit());
        if (defect != null) {
            throw new CorruptBatchException(defect);
        }
        batch = BatchView.at(batches, nextBatchAt);
        nextBatchAt = batch.end();
        return batch;
    }

    private boolean drainBatch(BatchView current, Delivery delivery) {
        if (reader == null && !current.isControl() && current.nextOffset() > partition.offset) {
            if (decompressed == null && current.codec() != Codec.NONE) {
                decompressed = decompression.acquire(current.uncompressedSize(), wake);
            }
            if (decompressed != null && !decompressed.isGranted()) {
                return false;
            }
            reader = RecordReader.of(current);
            hasRecord = reader.next();
        }
        int epoch = current.leaderEpoch();
        while (reader != null && hasRecord && reader.offset() < partition.endOffset) {
            if (reader.offset() >= partition.offset && (delivery.isFull() || !addRecord(reader, delivery, epoch))) {
                return false;
            }
            hasRecord = reader.next();
        }
        if (!delivery.skipTo(partition, Math.min(current.nextOffset(), partition.endOffset), epoch)) {
            return false;
        }
        delivery.retain(decompressedBytes());
        closeBatch();
        return true;
    }

    private boolean addRecord(RecordReader from, Delivery delivery, int epoch) {
        ConsumedRecord.Builder record = ConsumedRecord.newBuilder()
                .setTopic(partition.name.topic())
                .setPartition(partition.name.partition())
                .setOffset(from.offset())
                .setTimestampMs(from.timestampMs());
        wrap(from.key(), record::setKey);
        wrap(from.value(), record::setValue);
        if (from.sizeBytes() - record.getKey().size() - record.getValue().size() > DECODED_HEADERS_BYTES_MAX) {
            return delivery.addEncoded(partition, record.build(), from, epoch);
        }
        for (RecordHeader stored : from.headers()) {
            Header.Builder header = Header.newBuilder().setKey(stored.key());
            wrap(stored.value(), header::setValue);
            record.addHeaders(header);
        }
        return delivery.add(partition, record.build(), epoch);
    }

    private static void wrap(@Nullable ByteBuffer bytes, Consumer<ByteString> field) {
        if (bytes != null) {
            field.accept(UnsafeByteOperations.unsafeWrap(bytes));
        }
    }

    PartitionPosition partition() {
        return partition;
    }

    FetchEvent.Region region() {
        return region;
    }

    long decompressedBytes() {
        return decompressed == null || reader == null ? 0 : decompressed.bytes();
    }

    private void closeBatch() {
        batch = null;
        reader = null;
        if (decompressed != null) {
            decompressed.release();
            decompressed = null;
        }
    }

    void close() {
        closeBatch();
        lease.release();
    }
}
