package io.flotilla.sim.check;

/**
 * One record as stored in a segment file.
 *
 * @param key the key's number, a hash of an internal topic's key, or {@link #NO_KEY}
 * @param value the number that its producer assigned, unique within the run
 */
public record StoredRecord(long offset, int key, long value) {
    /** Only jobs and the records of compacted topics have keys. */
    static final int NO_KEY = -1;
}
