package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.broker.storage.segment.SliceInputStream;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/** The bytes that are saved for a slice, from a base offset which is the slice's, or inside its first filler. */
final class SliceContent {
    private SliceContent() {}

    /** The cleaner merges fillers, also across the end of a saved range. */
    static void addBatches(Packs.Part part, LogSlice slice, long baseOffset) {
        if (baseOffset == slice.baseOffset()) {
            part.add(slice.length(), () -> new SliceInputStream(slice));
            return;
        }
        var cursor = new SliceCursor(slice);
        Objects.requireNonNull(cursor.next());
        ByteBuffer stored = cursor.readBatch().entry();
        int fillerBytes = stored.remaining();
        ByteBuffer filler = ByteBuffer.allocate(fillerBytes).put(stored).flip();
        BatchPatch.beginAt(BatchView.at(filler, 0), baseOffset);
        part.add(filler).add(slice.length() - fillerBytes, () -> skip(new SliceInputStream(slice), fillerBytes));
    }

    private static InputStream skip(InputStream in, int bytes) {
        try {
            in.skipNBytes(bytes);
            return in;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** One filler for each batch, because the checkpoint's manifest may end after any of them. */
    static void addFillers(Packs.Part part, LogSlice slice, long baseOffset) {
        var cursor = new SliceCursor(slice);
        int fillerBytes =
                filler(Objects.requireNonNull(cursor.next()), baseOffset).remaining();
        int count = 1;
        while (cursor.next() != null) {
            count++;
        }
        int sizeBytes = count * fillerBytes;
        part.add(sizeBytes, () -> {
            ByteBuffer fillers = ByteBuffer.allocate(sizeBytes);
            var batches = new SliceCursor(slice);
            for (BatchView batch = batches.next(); batch != null; batch = batches.next()) {
                fillers.put(filler(batch, baseOffset));
            }
            return new ByteArrayInputStream(fillers.array());
        });
    }

    private static ByteBuffer filler(BatchView batch, long baseOffsetMin) {
        ByteBuffer filler = BatchRewrite.filler(batch, batch.lastOffset());
        if (batch.baseOffset() < baseOffsetMin) {
            BatchPatch.beginAt(BatchView.at(filler, 0), baseOffsetMin);
        }
        return filler;
    }
}
