package io.flotilla.server;

import io.flotilla.model.disk.Disk;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.StartupException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs one node in a JVM that it does not own, for the test kit. Unlike {@link ServerProcess} it leaves logging,
 * shutdown hooks and the default exception handler alone. A fatal fault closes the node instead of halting the JVM;
 * other threads keep running until then, so this is not for production. Thread-safe.
 */
public final class EmbeddedServer implements AutoCloseable {
    private final Node node;
    private final AtomicReference<@Nullable Throwable> fault = new AtomicReference<>();
    private volatile boolean closed;

    private EmbeddedServer(NodeConfig config, UnaryOperator<Disk> disks) {
        this.node = new Node(config, disks);
    }

    /** Returns once the listeners are open; throws IllegalStateException, with nothing left running, on failure. */
    public static EmbeddedServer start(NodeConfig config) {
        return start(config, UnaryOperator.identity());
    }

    /** Also wraps the disk of each log directory, so that a test can inject faults. */
    public static EmbeddedServer start(NodeConfig config, UnaryOperator<Disk> disks) {
        EmbeddedServer server = new EmbeddedServer(config, disks);
        server.startNode();
        return server;
    }

    /** Synchronized, so that the close after a fatal fault waits until startup has finished. */
    private synchronized void startNode() {
        try {
            node.start(new FatalFaultHandler(this::onFault, this::close));
        } catch (StartupException e) {
            throw new IllegalStateException("cannot start the node: " + e.getMessage(), e);
        }
    }

    private void onFault(String reason, Throwable cause) {
        if (fault.compareAndSet(null, new IllegalStateException(reason, cause))) {
            // On a new thread, because closing joins the node's threads, including the current one.
            new Thread(this::close, "fatal-fault").start();
        }
    }

    /** The first fatal fault, if any. */
    public Optional<Throwable> fault() {
        return Optional.ofNullable(fault.get());
    }

    public boolean isRunning() {
        return !closed;
    }

    /** Skips the controlled shutdown, which would wait for seconds without a quorum. */
    public synchronized void closeNow() {
        node.stop(false);
        closed = true;
    }

    @Override
    public synchronized void close() {
        node.close();
        closed = true;
    }
}
