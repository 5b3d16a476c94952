package io.flotilla.sim.check;

/**
 * One record as stored in a segment file.
 *
 * @param key the key's number, or {@link #NO_KEY}
 * @param value the number that its producer assigned, unique within the run
 */
public record StoredRecord(long offset, int key, long value) {
    /** The record has no key from a simulated producer. */
    static final int NO_KEY = -1;
}
