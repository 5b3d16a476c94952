package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A {@link LogReaders#read} of a partition's current log, whose result returns to the loop. Loop thread only. */
public final class DiskRead {
    private final PartitionContext context;
    private final LogView view;
    private final long offset;
    private final CompletableFuture<@Nullable LogSlice> result;
    private @Nullable LogSlice slice;
    private @Nullable Throwable failure;
    private boolean cancelled;

    private DiskRead(PartitionContext context, long offset, ReadClass readClass, Supplier<@Nullable LogSlice> open) {
        this.context = context;
        this.view = context.log().view();
        this.offset = offset;
        this.result = context.services().readers().read(view, offset, readClass, open);
    }

    /**
     * Starts a read.
     *
     * @param onDone runs in a later task of the loop, unless the read is cancelled or the broker shuts down
     */
    public static DiskRead start(
            PartitionContext context,
            long offset,
            ReadClass readClass,
            Supplier<@Nullable LogSlice> open,
            Consumer<DiskRead> onDone) {
        var read = new DiskRead(context, offset, readClass, open);
        var unused = read.result.whenComplete((slice, failure) -> context.executeGuarded(() -> {
            read.slice = slice;
            read.failure = failure;
            try {
                if (!read.cancelled && !(failure instanceof RejectedExecutionException)) {
                    onDone.accept(read);
                }
            } finally {
                if (read.slice != null) {
                    read.slice.close();
                }
            }
        }));
        return read;
    }

    /**
     * Returns the slice, which the caller closes, or throws what the read threw.
     *
     * @return null if the segment was truncated, deleted, compacted or moved meanwhile; start over then
     */
    public @Nullable LogSlice take() {
        if (failure instanceof LogTruncatedException
                || !view.readsLike(context.log().view(), offset)) {
            return null;
        }
        if (failure instanceof RuntimeException thrown) {
            throw thrown;
        }
        LogSlice taken = slice;
        slice = null;
        return taken;
    }

    public void cancel() {
        cancelled = true;
        result.cancel(false);
    }
}
