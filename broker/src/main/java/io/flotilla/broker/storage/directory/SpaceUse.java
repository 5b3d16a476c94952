package io.flotilla.broker.storage.directory;

/**
 * The writes that may use the space below {@code log.free.bytes.min}, in the order in which they stop. Those that
 * clients can repeat at will stop first, so that they cannot take the space that groups and transactions need.
 */
public enum SpaceUse {
    KV_PUT(2),
    /** Any other request that changes the key-value store. */
    KV_CHANGE(4),
    OFFSET_COMMIT(8),
    /** A leader's append to an internal topic, and the compaction of one. */
    INTERNAL_LEADER(16),
    /** A follower's append to an internal topic, or of transaction markers. */
    INTERNAL_FOLLOWER(32);

    /** The write stops below {@code log.free.bytes.min} divided by this. */
    final int divisor;

    SpaceUse(int divisor) {
        this.divisor = divisor;
    }
}
