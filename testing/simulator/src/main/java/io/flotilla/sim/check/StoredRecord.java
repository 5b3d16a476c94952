package io.flotilla.sim.check;

/**
 * One record as stored in a segment file.
 *
 * @param key the key's number, or {@link #NO_KEY}
 * @param value the number that its producer assigned, unique within the run
 */
public record StoredRecord(long offset, int key, long value) {
    /** The record has no four-byte key. Clients write those only to the compacted topic. */
    static final int NO_KEY = -1;
}
