package io.flotilla.system.inventory;

import java.io.Closeable;

/** Clients that keep running through an operation, and write down what they are told. Used by one thread at a time. */
interface Application extends Closeable {
    /** Writes a value that is new to the cluster, and reads what is there. Returns whether both worked. */
    boolean step(String value) throws Exception;

    /** The time between two steps, unless the check waits for progress. */
    default int pauseMs() {
        return 800;
    }

    /** Waits for the outstanding responses, and reads to the end. */
    void finish() throws Exception;
}
