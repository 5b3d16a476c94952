package io.flotilla.server.config;

/**
 * The settings that apply only to Kafka clients.
 *
 * @param recompressFetches whether consumers get each batch in its stored codec
 */
public record KafkaConfig(boolean recompressFetches, boolean autoCreateTopics) {
    static KafkaConfig of(ServerProperties properties) {
        return new KafkaConfig(
                properties.text(ServerKey.KAFKA_FETCH_COMPRESSION_TYPE).equals("producer"),
                properties.flag(ServerKey.AUTO_CREATE_TOPICS_ENABLE));
    }
}
