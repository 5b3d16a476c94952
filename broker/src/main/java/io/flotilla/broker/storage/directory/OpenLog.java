package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.PartitionLog;

/** A log with the flusher and free space tracker of its directory. */
public record OpenLog(PartitionLog log, Flusher flusher, DirectorySpace space) {
    public static OpenLog of(PartitionLog log, LogDirectory directory) {
        return new OpenLog(log, directory.flusher(), directory.space());
    }
}
