package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;

/**
 * The clean shutdown marker. The log directory stores the broker epoch of the last registration. The marker proves that
 * the broker has not crashed since then, so it still has all data of that epoch (R6). If it is missing at startup,
 * shutdown writes one only if the broker has registered again. Guarded by the LogDirectory.
 */
final class CleanShutdownFile {
    static final String FILE = ".clean-stop";

    private final Disk disk;
    private final boolean found;
    private boolean mayWrite;

    private CleanShutdownFile(Disk disk, boolean found, boolean mayWrite) {
        this.disk = disk;
        this.found = found;
        this.mayWrite = mayWrite;
    }

    /** Reads and durably deletes the marker, which is valid for one start only. */
    static CleanShutdownFile consume(Disk disk, IncarnationsFile mark) {
        boolean found = disk.exists(FILE);
        if (found) {
            disk.delete(FILE);
            disk.syncDirectory("");
        }
        return new CleanShutdownFile(disk, found, found || mark.brokerEpoch() == IncarnationsFile.NO_BROKER_EPOCH);
    }

    boolean wasFound() {
        return found;
    }

    /** Allows the marker to be written: the registration has told the controller about any earlier crash. */
    void registered() {
        mayWrite = true;
    }

    /** Records a clean shutdown; durable on return. */
    void write() {
        if (mayWrite) {
            disk.create(FILE).close();
            disk.syncDirectory("");
        }
    }
}
