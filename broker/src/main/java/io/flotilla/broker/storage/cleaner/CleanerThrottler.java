package io.flotilla.broker.storage.cleaner;

/** Limits the combined I/O rate of a node's cleaner threads. Thread-safe. */
public interface CleanerThrottler {
    CleanerThrottler UNLIMITED = bytes -> true;

    /** Blocks until this many bytes may be read or written. Returns false on shutdown. */
    boolean acquire(int bytes);
}
