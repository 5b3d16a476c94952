package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;

/**
 * Marks a directory whose node.id was in use by another running broker. Without it, a supervisor would restart the
 * duplicate until the other broker is down for a moment, and the duplicate would replace it.
 */
final class DuplicateNodeIdFile {
    private static final String FILE = "duplicate-node-id";

    private DuplicateNodeIdFile() {}

    /** Durable on return. */
    static void write(Disk disk) {
        disk.create(FILE).close();
        disk.syncDirectory("");
    }

    static void refuseIfPresent(Disk disk, int nodeId) {
        if (disk.exists(FILE)) {
            throw new InvalidLogDirectoryException("node.id " + nodeId + " was in use by another running broker when"
                    + " this one last started. Give this broker another node.id and empty log.dirs; or, to replace the"
                    + " other broker, stop it for good and delete " + disk.name() + "/" + FILE);
        }
    }
}
