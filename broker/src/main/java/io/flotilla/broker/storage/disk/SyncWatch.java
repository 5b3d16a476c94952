package io.flotilla.broker.storage.disk;

/** Wraps every fsync of a file, so that metrics can time it. Called on the fsyncing thread. */
public interface SyncWatch {
    SyncWatch NONE = Runnable::run;

    /** Runs the fsync once, unless the file is temporary, and propagates its exceptions. */
    void around(Runnable sync);
}
