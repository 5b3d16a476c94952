package io.flotilla.broker.log.directory;

import io.flotilla.model.disk.Disk;

/**
 * The clean shutdown marker. It proves that the broker has not crashed since it registered with the directory's
 * recorded broker epoch, and so still has all data of that epoch (R6). After a start that found no marker, it is
 * written only once the broker has registered again. Guarded by its directory.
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
