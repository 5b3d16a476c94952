package io.flotilla.model.record.compress;

import io.flotilla.model.record.Codec;

/**
 * A codec and its compression level.
 *
 * @param level as in Kafka's {@code compression.CODEC.level} (KIP-390); 0 for a codec without levels
 */
public record CodecLevel(Codec codec, int level) {
    /** As in Kafka, this level selects LZ4's fast compressor, and every other one its high compression. */
    static final int LZ4_DEFAULT = 9;

    static final int ZSTD_DEFAULT = 3;
    private static final int GZIP_DEFAULT = -1;

    /** The codec at its default level. */
    public static CodecLevel of(Codec codec) {
        int level = switch (codec) {
            case NONE, SNAPPY -> 0;
            case GZIP -> GZIP_DEFAULT;
            case LZ4 -> LZ4_DEFAULT;
            case ZSTD -> ZSTD_DEFAULT;
        };
        return new CodecLevel(codec, level);
    }

    /** Estimates the native memory that grows with the input: the tables of zstd's higher levels. */
    public long tableBytes(long inputBytes) {
        return codec == Codec.ZSTD && !isFast() ? 20 * inputBytes : 0;
    }

    /** Whether a kilobyte takes only a few microseconds, whatever its contents. */
    public boolean isFast() {
        return switch (codec) {
            case NONE, SNAPPY -> true;
            case GZIP -> false;
            case LZ4 -> level == LZ4_DEFAULT;
            case ZSTD -> level <= ZSTD_DEFAULT;
        };
    }
}
