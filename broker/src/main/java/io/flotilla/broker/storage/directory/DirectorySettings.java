package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LogConfig;
import io.flotilla.model.id.DirectoryId;

/**
 * The expected owner of a log directory and the defaults for its logs.
 *
 * @param idWhenNew used only if the directory is empty and gets formatted
 * @param freeBytesMin appends are rejected below this much free space; 0 disables the check
 * @param journalSeed determines the first file number of a preallocated journal; must be unpredictable to clients
 */
public record DirectorySettings(
        String clusterId, int nodeId, DirectoryId idWhenNew, LogConfig log, long freeBytesMin, long journalSeed) {
    /** For tests and simulations, whose journal numbers may be predictable. */
    public DirectorySettings(String clusterId, int nodeId, DirectoryId idWhenNew, LogConfig log, long freeBytesMin) {
        this(clusterId, nodeId, idWhenNew, log, freeBytesMin, 0);
    }

    /** No free space reserve. */
    public DirectorySettings(String clusterId, int nodeId, DirectoryId idWhenNew, LogConfig log) {
        this(clusterId, nodeId, idWhenNew, log, 0);
    }
}
