package io.flotilla.bench.load;

import java.util.Map;

/** An adapter over Flotilla's or Kafka's Java client, so that each load generator is written once. */
public interface LoadClient {
    /** Producer settings for filling topics. Both systems default to acks=all and idempotence. */
    Map<String, String> BULK = Map.of(
            "linger.ms", "5",
            "batch.size", "131072",
            "buffer.memory", "67108864");

    /** Producer settings that send each record at once. */
    Map<String, String> NO_LINGER = Map.of("linger.ms", "0");

    LoadProducer producer(String bootstrap, String topic, Map<String, String> settings);

    LoadConsumer consumer(
            String bootstrap,
            String topic,
            int partitions,
            Map<String, String> settings,
            LoadConsumer.Listener listener);

    /** Subscribes a queue consumer that starts at the earliest offset, and lives until the process ends. */
    LoadQueueConsumer queueConsumer(String bootstrap, String topic, int prefetch, LoadQueueConsumer.Listener listener);

    LoadAdmin admin(String bootstrap);
}
