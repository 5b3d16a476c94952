package io.flotilla.broker.replication.replica;

import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import org.jspecify.annotations.Nullable;

/** A disk that fails on request, also with exceptions other than DiskException. */
final class FailingDisk extends ForwardingDisk {
    private @Nullable Throwable nextDeletion;
    private boolean breaksNextReplacement;

    FailingDisk(Disk disk) {
        super(disk);
    }

    /** @param failure a RuntimeException or an Error */
    void breakNextDeletion(Throwable failure) {
        nextDeletion = failure;
    }

    /** The next rename succeeds, but then throws. */
    void breakNextReplacement() {
        breaksNextReplacement = true;
    }

    @Override
    public void delete(String path) {
        Throwable failure = nextDeletion;
        nextDeletion = null;
        if (failure instanceof RuntimeException exception) {
            throw exception;
        } else if (failure instanceof Error error) {
            throw error;
        }
        super.delete(path);
    }

    @Override
    public void rename(String from, String to) {
        super.rename(from, to);
        if (breaksNextReplacement) {
            breaksNextReplacement = false;
            throw new DiskException(DiskException.Kind.IO, "injected");
        }
    }
}
