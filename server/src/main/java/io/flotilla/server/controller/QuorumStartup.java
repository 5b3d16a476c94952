package io.flotilla.server.controller;

import io.flotilla.model.time.Clock;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Sequences a voter's startup. An existing voter loads its metadata while the broker scans the log directories. A new
 * voter waits for the scan, because the broker must find a new directory empty. Either joins the quorum just before the
 * internal listener opens; any earlier, it could become a leader that brokers cannot reach.
 */
public final class QuorumStartup {
    private final FutureTask<ControllerRole> task;
    private final StaleMetadataCheck staleCheck;
    private final CountDownLatch decided = new CountDownLatch(1);
    private volatile boolean abandoned;

    private QuorumStartup(
            NodeConfig config,
            Clock clock,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            NodeSecurity security) {
        this.staleCheck =
                new StaleMetadataCheck(config.quorum().metadataDir(), faultHandler, threads.pool("quorum-halt"));
        this.task = new FutureTask<>(() ->
                ControllerRole.start(config, clock, threads, faultHandler, security, staleCheck, this::awaitDecision));
    }

    public static QuorumStartup begin(
            NodeConfig config,
            Clock clock,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            NodeSecurity security) {
        QuorumStartup start = new QuorumStartup(config, clock, threads, faultHandler, security);
        if (hasStoredState(config)) {
            threads.thread("quorum-start", start.task);
        }
        return start;
    }

    private static boolean hasStoredState(NodeConfig config) {
        try {
            return MetadataRaft.isFormatted(config.quorum().metadataDir());
        } catch (IOException e) {
            return false; // ControllerRole.start reports the failure
        }
    }

    private void awaitDecision() throws IOException {
        try {
            decided.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted before joining the metadata quorum", e);
        }
        if (abandoned) {
            throw new IOException("node startup was aborted");
        }
    }

    /**
     * Returns once the node has joined the quorum; throws StartupException if it cannot.
     *
     * @param logsRevision the metadata revision that this node's logs depend on, or 0
     */
    public ControllerRole join(long logsRevision) throws StartupException {
        staleCheck.localLogsAreAt(logsRevision);
        decided.countDown();
        task.run(); // a no-op if begin() already started the task
        try {
            return task.get();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (cause instanceof RuntimeException bug) {
                throw bug;
            }
            if (cause instanceof Error fatal) {
                throw fatal;
            }
            throw new StartupException("the metadata quorum cannot be joined: " + ErrorMessages.describe(cause), cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartupException("interrupted while joining the metadata quorum", e);
        }
    }

    /** Releases the loaded state when the node's startup fails. */
    public void abort() {
        abandoned = true;
        decided.countDown();
    }
}
