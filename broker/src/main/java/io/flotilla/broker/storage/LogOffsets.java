package io.flotilla.broker.storage;

/**
 * The checkpointed offsets of a log.
 *
 * @param recoveryPoint everything below was fsynced, so data missing there is corruption and not a torn write
 * @param highWatermark every in-sync replica held all offsets below this (R15)
 */
public record LogOffsets(long logStart, long recoveryPoint, long highWatermark) {
    /** The offsets of a log that has no checkpoint. */
    public static final LogOffsets NONE = new LogOffsets(0, 0, 0);
}
