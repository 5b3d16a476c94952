package io.flotilla.gateway.publish;

import com.google.common.primitives.ImmutableIntArray;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits a request into batches and encodes them. The split depends only on the records and the {@link Layout}.
 * Changing it breaks retries with existing tokens, so it needs a new token version.
 */
final class BatchEncoder {
    /** Below half of the smallest G1 region, so that batches are not humongous objects. */
    static final int BATCH_BYTES_MAX = 256 << 10;

    /** Upper bound of the tag, length, offset delta and timestamp delta of a record. */
    private static final int RECORD_OVERHEAD_BYTES = 20;

    /** Upper bound of the header that holds a record's delay_ms. */
    private static final int DELAY_HEADER_BYTES = 40;

    /** @param batchBytesMax a larger record gets a batch of its own */
    record Layout(int partitions, int keylessPartition, int batchBytesMax) {}

    /**
     * @param number counts the request's batches in this partition from 0
     * @param indexes the positions of its records in the request
     * @param entry the encoded batch; its producer fields and checksum are not set yet
     */
    record Encoded(int partition, int number, ImmutableIntArray indexes, ByteBuffer entry) {}

    private BatchEncoder() {}

    static int batchBytesMax(int maxMessageBytes) {
        return Math.max(1, Math.min(BATCH_BYTES_MAX, maxMessageBytes));
    }

    /**
     * The batches by partition, and in request order within each. The records must have passed validation.
     *
     * @param kafkaBytesMax a batch that is larger in Kafka's encoding gets the protobuf one, whose header is smaller
     */
    static List<Encoded> encode(RawPublishRequest request, Layout layout, int kafkaBytesMax, long nowMs) {
        var partitions = new int[request.recordCount()];
        Arrays.setAll(partitions, i -> partition(request, i, layout));
        int[] order = sortedByPartition(partitions);
        List<Encoded> batches = new ArrayList<>(1);
        int number = 0;
        int start = 0;
        while (start < order.length) {
            int partition = partitions[order[start]];
            long bytes = BatchLayout.MAX_PREFIX_BYTES + splitBytes(request, order[start]);
            int end = start + 1;
            for (; end < order.length && partitions[order[end]] == partition; end++) {
                bytes += splitBytes(request, order[end]);
                if (bytes > layout.batchBytesMax()) {
                    break;
                }
            }
            number = start > 0 && partitions[order[start - 1]] == partition ? number + 1 : 0;
            int[] indexes = Arrays.copyOfRange(order, start, end);
            batches.add(new Encoded(
                    partition,
                    number,
                    ImmutableIntArray.copyOf(indexes),
                    entry(request, indexes, kafkaBytesMax, nowMs)));
            start = end;
        }
        return batches;
    }

    private static int partition(RawPublishRequest request, int record, Layout layout) {
        if (request.hasPartition(record)) {
            return request.partition(record);
        }
        return request.hasKey(record) ? request.partitionOfKey(record, layout.partitions()) : layout.keylessPartition();
    }

    /** The records' positions, sorted by partition and then by position. */
    private static int[] sortedByPartition(int[] partitions) {
        var keys = new long[partitions.length];
        Arrays.setAll(keys, i -> ((long) partitions[i] << Integer.SIZE) | i);
        Arrays.sort(keys);
        var order = new int[keys.length];
        Arrays.setAll(order, i -> (int) keys[i]);
        return order;
    }

    private static long splitBytes(RawPublishRequest request, int record) {
        return (long) RECORD_OVERHEAD_BYTES
                + request.serializedBytes(record)
                + (request.hasDelay(record) ? DELAY_HEADER_BYTES : 0);
    }

    private static ByteBuffer entry(RawPublishRequest request, int[] records, int kafkaBytesMax, long nowMs) {
        int contentBytes = 0;
        for (int record : records) {
            contentBytes += request.contentBytes(record);
        }
        var batch = new KafkaBatchBuilder(records.length, contentBytes, baseTimestampMs(request, records, nowMs));
        for (int record : records) {
            request.copyTo(batch, record, nowMs);
        }
        ByteBuffer entry = batch.build();
        if (batch.isRegular() && entry.remaining() <= kafkaBytesMax) {
            return entry;
        }
        ByteBuffer converted = BatchRewrite.toProtobuf(BatchView.at(entry, 0));
        // Its array may be half as large again, which the memory budget does not count.
        return ByteBuffer.allocate(converted.remaining()).put(converted).flip();
    }

    /** Gives broker-assigned timestamps a delta of 0: they differ in a retry, and deduplication ignores that delta. */
    private static long baseTimestampMs(RawPublishRequest request, int[] records, long nowMs) {
        long minMs = Long.MAX_VALUE;
        for (int record : records) {
            if (!request.hasTimestamp(record)) {
                return nowMs;
            }
            minMs = Math.min(minMs, request.timestampMs(record));
        }
        return Math.max(0, minMs - 1);
    }
}
