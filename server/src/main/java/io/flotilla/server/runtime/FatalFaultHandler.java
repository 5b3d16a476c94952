package io.flotilla.server.runtime;

import io.flotilla.broker.storage.disk.DescriptorLimit;
import io.flotilla.model.disk.DescriptorExhaustion;
import io.flotilla.quorum.raft.FatalStop;
import io.netty.channel.ChannelException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Halts the node when continuing could do harm: a broken invariant, a failed log, a superseded registration.
 * Acknowledged records are safe on disk, and the next startup recovers. Thread-safe.
 */
public final class FatalFaultHandler implements FatalStop, Thread.UncaughtExceptionHandler {
    /** Marks the line that says why the process exits. The appender waits for it even if the output is stalled. */
    public static final Marker FATAL = MarkerFactory.getMarker("FATAL");

    private static final Logger LOG = LoggerFactory.getLogger(FatalFaultHandler.class);
    private static final int EXIT_CODE = 3;

    private final AtomicBoolean leaving = new AtomicBoolean();
    private final FatalStop halt;
    private final Runnable shutDown;

    /** For a node that owns its JVM. A graceful shutdown runs in the shutdown hook. */
    public FatalFaultHandler() {
        this(
                (reason, cause) -> Runtime.getRuntime().halt(EXIT_CODE),
                () -> Runtime.getRuntime().exit(0));
    }

    public FatalFaultHandler(FatalStop halt, Runnable shutDown) {
        this.halt = halt;
        this.shutDown = shutDown;
    }

    @Override
    public void stop(String reason, Throwable cause) {
        LOG.error(
                FATAL,
                "halting this node: {}",
                isOutOfDescriptors(cause) ? DescriptorLimit.exhausted() : reason,
                cause);
        halt.stop(reason, cause);
    }

    /** When it opens an event loop, Netty reports the error without an IOException. */
    private static boolean isOutOfDescriptors(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ChannelException && DescriptorExhaustion.caused(new IOException(cause.getMessage()))) {
                return true;
            }
        }
        return DescriptorExhaustion.caused(failure);
    }

    /** As {@link #stop(String, Throwable)}, for a fault without an exception. */
    public void stop(String reason) {
        LOG.error(FATAL, "halting this node: {}", reason);
        halt.stop(reason, new IllegalStateException(reason));
    }

    @Override
    public void removed(String reason) {
        if (leaving.compareAndSet(false, true)) {
            LOG.warn("shutting down this node: {}", reason);
            new Thread(shutDown, "removed").start();
        }
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        stop("thread " + thread.getName() + " failed, which is a bug; please report the stack trace below", failure);
    }
}
