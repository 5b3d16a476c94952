package io.flotilla.broker.storage.scrub;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Rereads and validates stored batches. Blocks: not on a loop.
 *
 * @param nextOffset where to continue; the requested offset if nothing was read
 * @param corruption null if the batches are valid
 */
public record StoredBatchCheck(
        long nextOffset, int bytes, @Nullable LogCorruption corruption) {
    /**
     * Validates at least one batch, then as many as fit {@code maxBytes}, below the batch boundary {@code upperOffset}.
     * A gap is corruption; a concurrent truncation or deletion is not.
     */
    public static StoredBatchCheck of(LogView view, long offset, long upperOffset, int maxBytes) {
        // The batch that holds the log start may begin below it.
        var check = read(view, Math.max(offset, view.logStart()), upperOffset, maxBytes);
        var found = check.corruption();
        return found == null || found.offset() >= view.logStart()
                ? check
                : new StoredBatchCheck(
                        check.nextOffset(), check.bytes(), new LogCorruption(view.logStart(), found.description()));
    }

    private static StoredBatchCheck read(LogView view, long offset, long upperOffset, int maxBytes) {
        try (LogSlice slice = view.read(offset, maxBytes, upperOffset)) {
            if (slice == null || offset >= Math.min(upperOffset, view.logEnd())) {
                return new StoredBatchCheck(offset, 0, null);
            }
            if (slice.isEmpty() || slice.baseOffset() > offset) {
                String follows = slice.isEmpty() ? "nothing" : "offset " + slice.baseOffset();
                return new StoredBatchCheck(
                        offset,
                        0,
                        new LogCorruption(
                                offset,
                                slice.location() + ": where offset " + offset + " was, " + follows + " is found"));
            }
            return slice.withCopy(region -> {
                long next = validEnd(region, slice.baseOffset()); // the slice's own end comes from unchecked headers
                var defect = BatchCheck.storedRegion(region);
                return new StoredBatchCheck(
                        next,
                        region.remaining(),
                        defect == null ? null : new LogCorruption(next, slice.location() + ": " + defect.message()));
            });
        } catch (LogTruncatedException e) {
            return new StoredBatchCheck(offset, 0, null);
        } catch (CorruptLogException e) {
            return new StoredBatchCheck(offset, 0, e.corruption());
        } catch (DiskException e) { // the log was closed or the file deleted in the meantime
            return new StoredBatchCheck(offset, 0, null);
        }
    }

    /** The offset after the region's valid prefix. */
    public static long validEnd(ByteBuffer region, long baseOffset) {
        long end = baseOffset;
        int position = region.position();
        while (position < region.limit() && BatchCheck.stored(region, position, region.limit()) == null) {
            var batch = BatchView.at(region, position);
            end = batch.nextOffset();
            position = batch.end();
        }
        return end;
    }
}
