package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Holds back {@link SliceFileRegion}s until the socket is about to take them, and loads those that may have left the
 * page cache by then. A Kafka consumer can leave 55 MiB unread for minutes, which sendfile would otherwise read from
 * the disk on the event loop. Keeps all writes in order. Confined to the event loop.
 */
public final class FileRegionGate extends ChannelOutboundHandlerAdapter {
    /** Enough to refill the socket's buffer when it has drained. */
    static final int UNSENT_BYTES_MAX = 256 << 10;

    private final LogReaders readers;

    /** Null until a write has to wait. */
    private @Nullable PendingWriteQueue held;

    /** Of the regions that have passed. At most one region above {@link #UNSENT_BYTES_MAX}. */
    private long unsentBytes;

    private @Nullable CompletableFuture<?> reload;
    private boolean draining;

    public FileRegionGate(LogReaders readers) {
        this.readers = readers;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if ((held == null || held.isEmpty()) && !(message instanceof SliceFileRegion)) {
            var unused = context.write(message, promise);
            return;
        }
        if (held == null) {
            held = new PendingWriteQueue(context);
        }
        held.add(message, promise);
        drain(context, null);
    }

    /**
     * Passes on the leading writes that are ready, and returns whether there were any.
     *
     * @param reloaded passes unchecked, so that a failed load cannot hold it forever
     */
    private boolean drain(ChannelHandlerContext context, @Nullable LogSlice reloaded) {
        if (draining || reload != null || held == null) {
            return false;
        }
        draining = true; // a write that fails at once calls back
        boolean passed = false;
        while (!held.isEmpty()) {
            if (!(held.current() instanceof SliceFileRegion region)) {
                var unused = held.removeAndWrite();
            } else if (unsentBytes >= UNSENT_BYTES_MAX) {
                break;
            } else if (region.slice() != reloaded && !readers.isCached(region.slice())) {
                startReload(context, region.slice());
                break;
            } else {
                long bytes = region.count();
                unsentBytes += bytes;
                held.removeAndWrite().addListener(sent -> {
                    unsentBytes -= bytes;
                    resume(context, null);
                });
            }
            passed = true;
        }
        draining = false;
        return passed;
    }

    private void startReload(ChannelHandlerContext context, LogSlice slice) {
        reload = readers.reload(slice);
        var unused = reload.whenCompleteAsync(
                (done, failure) -> {
                    reload = null;
                    resume(context, slice);
                },
                context.executor());
    }

    private void resume(ChannelHandlerContext context, @Nullable LogSlice reloaded) {
        if (drain(context, reloaded)) {
            context.flush();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (held != null) {
            held.removeAndFailAll(new IOException("the connection is closed"));
        }
        if (reload != null) {
            reload.cancel(false);
        }
    }
}
