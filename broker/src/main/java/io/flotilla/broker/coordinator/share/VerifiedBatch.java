package io.flotilla.broker.coordinator.share;

import io.flotilla.model.filter.JsonIndex;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.Decompression;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A stored batch whose checksums match. A shared one also keeps its decompressed records and the indexes of their JSON,
 * from their first use. All of that follows from the batch's bytes alone. Thread-safe: threads that race compute equal
 * results.
 */
final class VerifiedBatch {
    private final BatchView view;

    /** By the record's number in the batch. Null unless the batch is shared. */
    private final @Nullable JsonIndex @Nullable [] indexes;

    private volatile @Nullable ByteBuffer decompressed;

    VerifiedBatch(BatchView view) {
        this(view, null);
    }

    private VerifiedBatch(BatchView view, @Nullable JsonIndex @Nullable [] indexes) {
        this.view = view;
        this.indexes = indexes;
    }

    /** It has its own bytes, and so does not keep those of the other batches of its read. */
    VerifiedBatch sharedCopy() {
        var bytes = ByteBuffer.allocate(view.sizeBytes()).put(0, view.buffer(), view.position(), view.sizeBytes());
        return new VerifiedBatch(BatchView.at(bytes, 0), new JsonIndex[view.recordCount()]);
    }

    /** The most heap that the contents of a {@link #sharedCopy} can take. */
    long sharedBytes() {
        long recordsAndIndexes = view.codec() == Codec.NONE
                ? 2L * view.sizeBytes()
                : 3 * Integer.toUnsignedLong(view.uncompressedSize());
        return view.sizeBytes() + recordsAndIndexes + Long.BYTES * Integer.toUnsignedLong(view.recordCount());
    }

    BatchView view() {
        return view;
    }

    RecordReader records() {
        if (indexes == null || view.codec() == Codec.NONE) {
            return RecordReader.of(view);
        }
        ByteBuffer records = decompressed;
        if (records == null) {
            records = Decompression.records(view);
            decompressed = records;
        }
        return RecordReader.of(view, records);
    }

    /** Null unless the value has been indexed. */
    @Nullable
    JsonIndex valueIndex(RecordReader record) {
        return indexes == null || record.number() >= indexes.length ? null : indexes[record.number()];
    }

    /** Null unless the batch is shared. */
    @Nullable
    JsonIndex indexValue(RecordReader record, ByteBuffer json) {
        if (indexes == null || record.number() >= indexes.length) { // the reader fails after a surplus record
            return null;
        }
        JsonIndex index = indexes[record.number()];
        if (index == null) {
            index = JsonIndex.of(json);
            indexes[record.number()] = index;
        }
        return index;
    }
}
