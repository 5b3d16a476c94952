package io.flotilla.broker.remote.store;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.disk.Disk;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The store, threads and disk of tiering and backup, real or simulated.
 *
 * @param io runs blocking work on local disks
 * @param cache opens the directory for downloaded chunks; may block, or throw DiskException
 */
public record RemotePorts(
        ObjectStore store, RemoteSettings settings, ControlLoop loop, Executor io, Supplier<Disk> cache) {
    /** The cache's folder in a log directory. */
    public static final String CACHE_FOLDER = "remote-cache";

    public RemotePorts withStore(ObjectStore other) {
        return new RemotePorts(other, settings, loop, io, cache);
    }
}
