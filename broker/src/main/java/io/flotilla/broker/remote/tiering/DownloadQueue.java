package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Bounds the number and the bytes of concurrent downloads, and starts them in order. Loop thread only. */
final class DownloadQueue {
    static final int RUNNING_MAX = 24;

    /** Leaves room for the downloads that a client waits for. */
    private static final int READ_AHEAD_MAX = 16;

    private static final int WAITING_MAX = 4_096;

    private final ControlLoop loop;
    private final LongSupplier bytesMax;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private int running;
    private long runningBytes;

    private record Waiting(long bytes, CompletableFuture<Boolean> turn) {}

    /** @param bytesMax a single download may exceed it */
    DownloadQueue(ControlLoop loop, LongSupplier bytesMax) {
        this.loop = loop;
        this.bytesMax = bytesMax;
    }

    boolean mayReadAhead(long bytes) {
        return waiting.isEmpty() && running < READ_AHEAD_MAX && runningBytes + bytes <= bytesMax.getAsLong();
    }

    /** The result completes on the loop. */
    <T> CompletableFuture<T> add(long bytes, Supplier<CompletableFuture<T>> download) {
        if (waiting.size() >= WAITING_MAX) {
            return CompletableFuture.failedFuture(
                    FlotillaError.notApplied(ErrorCode.OVERLOADED, WAITING_MAX + " downloads are waiting; retry later")
                            .exception());
        }
        var turn = new CompletableFuture<Boolean>();
        waiting.add(new Waiting(bytes, turn));
        startWaiting();
        return turn.thenCompose(started -> download.get())
                .whenCompleteAsync(
                        (result, failure) -> {
                            running--;
                            runningBytes -= bytes;
                            startWaiting();
                        },
                        loop);
    }

    private void startWaiting() {
        while (!waiting.isEmpty()
                && running < RUNNING_MAX
                && (running == 0 || runningBytes + waiting.element().bytes <= bytesMax.getAsLong())) {
            Waiting next = waiting.remove();
            running++;
            runningBytes += next.bytes;
            next.turn.complete(true);
        }
    }
}
