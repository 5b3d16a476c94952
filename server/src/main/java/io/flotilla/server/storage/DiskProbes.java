package io.flotilla.server.storage;

import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.broker.storage.disk.ProbeFile;
import io.flotilla.model.time.Clock;
import io.flotilla.server.runtime.NodeThreads;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Runs a {@link DiskProbe} for each log directory, on a thread of its own. Thread-safe; closed by its creator. */
final class DiskProbes implements AutoCloseable {
    private final NodeThreads threads;
    private final ScheduledExecutorService timer;
    private final List<DiskProbe> probes = new ArrayList<>();
    private final List<Runnable> closers = new ArrayList<>();

    DiskProbes(NodeThreads threads) {
        this.threads = threads;
        this.timer = threads.single("disk-monitor");
    }

    synchronized void start(LogDirectory directory, Clock clock, long stallMs) {
        ProbeFile file = new ProbeFile(Path.of(directory.name()));
        Executor thread = threads.fixed("disk-probe", 1);
        Runnable write = () -> {
            if (!timer.isShutdown() && !directory.health().isOffline()) {
                file.writeAndSync();
            }
        };
        DiskProbe probe = new DiskProbe(directory.name(), write, thread, clock, stallMs);
        probes.add(probe);
        closers.add(() -> thread.execute(file::close));
        var unused = timer.scheduleWithFixedDelay(probe::poll, 0, DiskProbe.POLL_MS, TimeUnit.MILLISECONDS);
    }

    synchronized List<DiskProbe> all() {
        return List.copyOf(probes);
    }

    /** Does not wait for a pending probe, which may never complete. */
    @Override
    public synchronized void close() {
        timer.shutdown();
        closers.forEach(Runnable::run);
        closers.clear();
    }
}
