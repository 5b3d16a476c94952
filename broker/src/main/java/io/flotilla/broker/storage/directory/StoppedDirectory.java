package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.IncarnationId;
import java.util.Optional;

/**
 * What the log directory of a stopped broker records about its last run.
 *
 * @param incarnation the last one that used the directory; empty if there was none
 * @param brokerEpoch of the last registration; -1 if there was none
 * @param revision the newest metadata revision that the logs may depend on
 */
public record StoppedDirectory(
        boolean cleanShutdown, Optional<IncarnationId> incarnation, long brokerEpoch, long revision) {
    /**
     * Changes nothing.
     *
     * @throws InvalidLogDirectoryException unless it is a log directory of this broker
     */
    public static StoppedDirectory read(Disk disk, String clusterId, int nodeId) {
        var identity = DirectoryIdentity.read(disk);
        if (identity == null) {
            throw new InvalidLogDirectoryException("log directory " + disk.name() + " has no " + DirectoryIdentity.FILE
                    + "; check log.dirs, and that the disk is mounted");
        }
        identity.verifyOwner(disk, clusterId, nodeId);
        var runs = IncarnationsFile.read(new DirectoryFile(disk, IncarnationsFile.FILE));
        return new StoppedDirectory(
                disk.exists(CleanShutdownFile.FILE),
                runs.incarnations().stream().reduce((earlier, later) -> later),
                runs.brokerEpoch(),
                Math.max(
                        runs.brokerEpoch(),
                        new MetadataPositionFile(disk).current().revision()));
    }
}
