package io.flotilla.quorum.feed;

/**
 * Limits of the metadata feed.
 *
 * @param deltasMax most deltas retained for lagging subscribers
 * @param bytesMax most encoded bytes of retained deltas; the newest delta is always retained
 * @param chunkRecordsMax records in one message
 * @param chunkBytesMax a message ends once its records reach this size; a single record may be larger
 */
public record FeedConfig(int deltasMax, long bytesMax, int chunkRecordsMax, int chunkBytesMax) {
    /**
     * 10,000 deltas and 16 MiB, or less in a small heap: as objects, deltas take up to ten times their encoded size.
     * Messages of 1,000 records or 256 KiB.
     */
    public static final FeedConfig DEFAULT =
            new FeedConfig(10_000, Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 256), 1000, 256 << 10);

    public FeedConfig {
        if (deltasMax < 1 || bytesMax < 1 || chunkRecordsMax < 1 || chunkBytesMax < 1) {
            throw new IllegalArgumentException("metadata feed limits must be positive");
        }
    }
}
