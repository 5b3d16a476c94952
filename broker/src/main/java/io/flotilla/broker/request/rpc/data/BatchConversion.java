package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * Converts the batches of one gRPC fetch. Replaces transaction markers and aborted batches with filler batches, and
 * Kafka's encoding with protobuf unless the client accepts it. May block.
 *
 * @param offset the fetch offset
 * @param bytesMax limits the converted size of the result, unless it has one batch
 * @param batchBytesMax the largest batch that the client accepts
 */
record BatchConversion(long offset, int bytesMax, int batchBytesMax, boolean acceptsKafkaEncoding) {
    /** No batch is added after this many bytes were decompressed, so that a fetch cannot monopolize a reader thread. */
    private static final int RECORD_BYTES_MAX = 16 << 20;

    /**
     * @param batches at least one, from 0 to the limit
     * @param converted how many of them were Kafka-encoded
     */
    record Result(ByteBuffer batches, int converted) {}

    /**
     * Returns the leading batches of a slice. The result ends before a batch that cannot be converted, so that the next
     * fetch starts there and fails.
     *
     * @param allowanceBytes a limit like {@link #bytesMax}, set by the memory budget
     * @throws FlotillaException if the first batch cannot be converted or does not fit
     */
    Result convert(SliceCursor cursor, int allowanceBytes) {
        return DecompressionLimit.runOnStored(cursor.slice().length(), () -> convertBatches(cursor, allowanceBytes));
    }

    private Result convertBatches(SliceCursor cursor, int allowanceBytes) {
        LogSlice slice = cursor.slice();
        int limit = Math.min(bytesMax, allowanceBytes);
        ByteBuffer output = ByteBuffer.allocate(Math.min(limit, slice.length() + slice.length() / 16));
        int converted = 0;
        long recordBytes = 0;
        cursor.seek(0, slice.baseOffset());
        cursor.next();
        // R19: conversion computes a new CRC, which would hide corruption, so check the old CRC on this same copy.
        BatchView batch = cursor.readBatch();
        do {
            BatchView entry = batch;
            if (isHidden(batch, slice)) {
                entry = BatchView.at(filler(batch), 0);
            } else if (needsConversion(batch)) {
                ByteBuffer bytes =
                        output.position() == 0 ? convertFirst(batch) : tryConvert(batch, limit - output.position());
                if (bytes == null) {
                    break;
                }
                if (bytes.remaining() > BatchLayout.BASE_ENTRY_BYTES) {
                    return new Result(bytes, 1); // only a first batch is this large; saves a copy
                }
                entry = BatchView.at(bytes, 0);
                converted++;
                recordBytes += batch.uncompressedSize();
            } else {
                checkFits(batch.sizeBytes());
            }
            output = append(output, entry, limit);
            boolean last = recordBytes >= RECORD_BYTES_MAX || entry.nextOffset() < batch.nextOffset();
            // The stored size predicts the converted one, so a batch is rarely converted in vain.
            batch = last ? null : nextBatch(cursor, limit - output.position());
        } while (batch != null);
        int size = output.flip().limit();
        return new Result(
                size < output.capacity() / 8 * 7
                        ? ByteBuffer.allocate(size).put(output).flip()
                        : output,
                converted);
    }

    /** Returns the output, or a larger copy of it. */
    private static ByteBuffer append(ByteBuffer output, BatchView entry, int limit) {
        int end = output.position() + entry.sizeBytes();
        ByteBuffer target = end <= output.capacity()
                ? output
                : ByteBuffer.allocate(Math.max(end, Math.min(limit, 2 * end))).put(output.flip());
        return target.put(target.position(), entry.buffer(), entry.position(), entry.sizeBytes())
                .position(end);
    }

    /** Whether the client gets anything but the stored batch. Needs only the bytes before the payload. */
    boolean changes(BatchView batch, LogSlice slice) {
        return needsConversion(batch) || isHidden(batch, slice);
    }

    private static boolean isHidden(BatchView batch, LogSlice slice) {
        return batch.isControl() || slice.aborted().contains(batch);
    }

    private static ByteBuffer filler(BatchView batch) {
        return BatchRewrite.filler(batch, batch.lastOffset());
    }

    private boolean needsConversion(BatchView batch) {
        return batch.isKafkaEncoded() && !acceptsKafkaEncoding;
    }

    /** Null unless a valid batch of at most this size follows. */
    private static @Nullable BatchView nextBatch(SliceCursor cursor, int sizeMax) {
        try {
            BatchView header = cursor.next();
            return header == null || header.sizeBytes() > sizeMax ? null : cursor.readBatch();
        } catch (CorruptLogException reported) {
            return null;
        }
    }

    private static @Nullable ByteBuffer tryConvert(BatchView batch, int entryBytesMax) {
        try {
            return toProtobuf(batch, entryBytesMax);
        } catch (CorruptBatchException | LinkageError | SnappyError e) {
            return null;
        }
    }

    private ByteBuffer convertFirst(BatchView batch) {
        try {
            ByteBuffer whole = toProtobuf(batch, batchBytesMax);
            return whole != null ? whole : split(batch);
        } catch (CorruptBatchException e) {
            throw failure(ErrorCode.CORRUPT_MESSAGE, batch, e);
        } catch (LinkageError | SnappyError e) {
            throw failure(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, batch, e);
        }
    }

    /** Null if the result exceeds the given size, or the limits that clients expect of every batch. */
    private static @Nullable ByteBuffer toProtobuf(BatchView batch, int entryBytesMax) {
        ByteBuffer entry = DecompressionLimit.run(batch, () -> BatchRewrite.toProtobuf(batch));
        boolean fits = entry.remaining() <= Math.min(entryBytesMax, BatchRewrite.entryBytesMax(batch))
                && BatchView.at(entry, 0).uncompressedSize() <= BatchLayout.MAX_UNCOMPRESSED_BYTES;
        return fits ? entry : null;
    }

    /**
     * Returns some records from the fetch offset on, as a batch that ends with the last of them. A batch can grow when
     * it is converted, and a client that cannot take it whole would otherwise never get past it.
     */
    private ByteBuffer split(BatchView batch) {
        long[] offsets = DecompressionLimit.run(batch, () -> remainingOffsets(batch));
        if (offsets.length == 0) {
            return filler(batch);
        }
        int first = batch.recordCount() - offsets.length;
        int count = first == 0 ? Math.max(1, batch.recordCount() / 2) : offsets.length;
        while (true) {
            BitSet kept = new BitSet();
            kept.set(first, first + count);
            ByteBuffer part = DecompressionLimit.run(
                    batch, () -> BatchRewrite.retainRecords(batch, kept, batch.deleteHorizonMs()));
            if (part != null && (count == 1 || part.remaining() <= batchBytesMax)) {
                checkFits(part.remaining());
                BatchPatch.endAt(BatchView.at(part, 0), offsets[count - 1]);
                return part;
            }
            if (count == 1) {
                throw tooLarge("the record at offset " + offsets[0] + " exceeds the limits of a protobuf batch: set "
                        + "accept_kafka_encoding, or use StreamService");
            }
            long fitting = part == null ? count : (long) count * batchBytesMax / part.remaining();
            count = (int) Math.max(1, Math.min(count / 2, fitting));
        }
    }

    /** The offsets of the records from the fetch offset on. Compaction leaves gaps, also at the end of a batch. */
    private long[] remainingOffsets(BatchView batch) {
        LongStream.Builder offsets = LongStream.builder();
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            if (record.offset() >= offset) {
                offsets.add(record.offset());
            }
        }
        return offsets.build().toArray();
    }

    /** @throws FlotillaException if the client does not accept a batch of this size */
    void checkFits(int batchBytes) {
        if (batchBytes > batchBytesMax) {
            throw tooLarge("the next batch has " + batchBytes + " bytes, the request allows " + batchBytesMax
                    + ": raise max_message_bytes");
        }
    }

    private static FlotillaException tooLarge(String message) {
        return FlotillaError.notApplied(ErrorCode.MESSAGE_TOO_LARGE, message).exception();
    }

    private static FlotillaException failure(ErrorCode code, BatchView batch, Throwable cause) {
        return FlotillaError.notApplied(
                        code, "the batch at offset " + batch.baseOffset() + " could not be converted: " + cause)
                .exception();
    }
}
