package io.flotilla.broker.storage.segment;

/** Whom a read is for. In {@link LogReaders}, a read never queues behind one of another class. */
public enum ReadClass {
    /** Fetches and share groups, of every protocol. */
    CONSUMER,
    FOLLOWER,
    /** A follower that truncates its own log. */
    TRUNCATION,
    /** A coordinator that loads its state. */
    COORDINATOR,
    /** A search for one batch: by timestamp, by sequence, or to measure a lag. */
    LOOKUP
}
