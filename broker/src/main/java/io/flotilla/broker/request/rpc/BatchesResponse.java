package io.flotilla.broker.request.rpc;

import com.google.protobuf.MessageLite;
import io.flotilla.model.wire.RegionBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A response that ends with stored batches. The transport closes the batches, or the queue if it drops the response.
 *
 * @param fields the message without its batches
 * @param batches stored entries, appended after the fields
 */
public record BatchesResponse(MessageLite fields, RegionBytes batches) {
    /** Keeps a merged message far below the transport's limit. */
    private static final int MERGED_BYTES_MAX = 1 << 20;

    /** A response without batches. */
    public static BatchesResponse of(MessageLite fields) {
        return new BatchesResponse(fields, RegionBytes.NONE);
    }

    public boolean hasBatches() {
        return batches.sizeBytes() > 0;
    }

    /**
     * Merges this response with those at the head of the queue, within the limits.
     *
     * @param withBatches whether responses with batches may be merged too
     */
    public BatchesResponse coalesce(Queue<BatchesResponse> waiting, int responsesMax, boolean withBatches) {
        long bytes = sizeBytes();
        if ((hasBatches() && !withBatches) || !fits(waiting.peek(), bytes, withBatches)) {
            return this;
        }
        MessageLite.Builder allFields = fields.toBuilder();
        List<RegionBytes> allBatches = new ArrayList<>(List.of(batches)); // even an empty slice must be closed
        while (allBatches.size() < responsesMax && fits(waiting.peek(), bytes, withBatches)) {
            BatchesResponse next = waiting.remove();
            bytes += next.sizeBytes();
            allFields.mergeFrom(next.fields());
            allBatches.add(next.batches());
        }
        return new BatchesResponse(allFields.build(), RegionBytes.concat(allBatches));
    }

    private static boolean fits(@Nullable BatchesResponse next, long bytes, boolean withBatches) {
        return next != null && (withBatches || !next.hasBatches()) && bytes + next.sizeBytes() <= MERGED_BYTES_MAX;
    }

    private long sizeBytes() {
        return (long) fields.getSerializedSize() + batches.sizeBytes();
    }
}
