package io.flotilla.gateway.consume;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.gateway.json.JsonContext;
import io.flotilla.gateway.json.RecordDecoder;
import io.flotilla.gateway.stream.AbstractSession;
import io.flotilla.gateway.stream.ResponseArrays;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the records of a feed before they join a delivery, so that its size and offsets are those of the JSON. It
 * holds the one record that is being decoded, or did not fit the last delivery. Confined to the loop.
 */
final class FeedDecoder {
    private final RecordDecoder decoder;
    private final CallMemory memory;
    private @Nullable Held held;
    private long chargedBytes;

    private record Held(
            PartitionPosition partition,
            long offset,
            int epoch,
            int bytes,
            CompletableFuture<ConsumedRecord> decoded) {}

    FeedDecoder(AbstractSession<?> session, JsonContext json) {
        this.decoder = new RecordDecoder(json, session.caller, session.context.clock(), session::execute);
        this.memory = session.sink.memory();
    }

    boolean isWaitingForRegistry() {
        return decoder.isWaiting();
    }

    /** As {@link Delivery#add}. If the record is not decoded yet, the stream advances when it is. */
    boolean addTo(Delivery delivery, PartitionPosition partition, RecordReader stored, int epoch) {
        Held next = held;
        if (next != null && !next.decoded().isDone()) {
            return false;
        } else if (next == null
                || next.partition() != partition
                || next.offset() != stored.offset()
                || next.epoch() != epoch) {
            int bytesMax = delivery.recordBytesMax(partition);
            ConsumedRecord record = Delivery.decode(partition, stored);
            next = new Held(
                    partition,
                    stored.offset(),
                    epoch,
                    record.getSerializedSize(),
                    decoder.decode(record, partition.name.topic(), bytesMax));
            if (!next.decoded().isDone()) {
                held = next;
                charge(next.bytes());
                var unused = next.decoded().thenAccept(decoded -> charge(decoded.getSerializedSize()));
                return false;
            }
        }
        ConsumedRecord decoded = next.decoded().join();
        boolean added = delivery.add(partition, decoded, epoch);
        held = added ? null : next;
        charge(added ? 0 : decoded.getSerializedSize());
        return added;
    }

    /**
     * Called when the stream releases its fetched batches to free memory. A large record is a view of its batch, and
     * holding it would keep the whole batch on the heap. It is dropped too, and decoded again after the next fetch.
     */
    void onBatchesDropped() {
        if (held != null && held.bytes() > ResponseArrays.ARRAY_BYTES) {
            close();
        }
    }

    private void charge(long bytes) {
        if (bytes != chargedBytes) {
            memory.release(chargedBytes);
            chargedBytes = bytes;
            memory.charge(bytes);
        }
    }

    void close() {
        held = null;
        charge(0);
    }
}
