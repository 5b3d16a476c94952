package io.flotilla.server.config;

/**
 * The settings that apply only to Kafka's protocol.
 *
 * @param recompressFetches whether batches that are converted for a fetch are compressed again with their stored codec
 */
public record KafkaConfig(
        boolean recompressFetches,
        int fetchBytesMax,
        boolean autoCreateTopics,
        int fetchSessionSlots,
        String mirrorCredentialsDir) {
    /** A frame's length is a signed 32-bit integer, and includes the fields around the records. */
    private static final int FETCH_BYTES_MAX = 1 << 30;

    static KafkaConfig of(ServerProperties properties) {
        return new KafkaConfig(
                properties.text(ServerKey.KAFKA_FETCH_COMPRESSION_TYPE).equals("producer"),
                Math.min(properties.number(ServerKey.FETCH_MAX_BYTES), FETCH_BYTES_MAX),
                properties.flag(ServerKey.AUTO_CREATE_TOPICS_ENABLE),
                properties.number(ServerKey.MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS),
                properties.text(ServerKey.MIRROR_CREDENTIALS_DIR));
    }
}
