package io.flotilla.chaos.workload;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Short-lived clients of Kafka's Java library. Each method creates one, uses it once and closes it. */
public final class KafkaSessions {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private KafkaSessions() {}

    /** Writes a record whose key is its value. */
    public static void produce(Map<String, String> config, String topic, String value) {
        try (var producer = new KafkaProducer<>(settings(config), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, value, value)).get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Joins a consumer group, polls once and commits. Returns the number of records. */
    public static int consume(Map<String, String> config, String topic) {
        try (var consumer = new KafkaConsumer<>(settings(config), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            int count = consumer.poll(TIMEOUT).count();
            consumer.commitSync();
            return count;
        }
    }

    /** Joins a share group, polls once and accepts the records. Returns their number. */
    public static int receive(Map<String, String> config, String topic) {
        try (var consumer =
                new KafkaShareConsumer<>(settings(config), new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            int count = consumer.poll(TIMEOUT).count();
            consumer.commitSync()
                    .values()
                    .forEach(result -> result.ifPresent(error -> {
                        throw error;
                    }));
            return count;
        }
    }

    /** Shortens the timeouts, because the address of a removed container drops packets. */
    private static Map<String, Object> settings(Map<String, String> config) {
        Map<String, Object> settings = new HashMap<>(config);
        settings.put("socket.connection.setup.timeout.ms", "1000");
        settings.put("socket.connection.setup.timeout.max.ms", "2000");
        settings.put("reconnect.backoff.ms", "500");
        settings.put("request.timeout.ms", "10000");
        settings.put("enable.metrics.push", "false");
        settings.put("metric.reporters", "");
        return settings;
    }
}
