package io.flotilla.system.inventory;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Creates the clients of a cluster, which the caller closes.
 *
 * @param servers plaintext listeners, as in bootstrap.servers
 */
public record Bootstrap(String servers) {
    /** Outlasts the downtime of any operation. */
    static final Duration OUTAGE = Duration.ofMinutes(5);

    /** For a cluster that is up. A restored group may first wait for the sessions of former members to expire. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    Map<String, Object> config(Map<String, ?> more) {
        Map<String, Object> config = new HashMap<>(more);
        config.put("bootstrap.servers", servers);
        return config;
    }

    Admin admin() {
        return Admin.create(config(Map.of()));
    }

    KafkaProducer<String, String> producer(Map<String, ?> more) {
        Map<String, Object> config = config(more);
        config.put("delivery.timeout.ms", (int) OUTAGE.toMillis());
        config.put("max.block.ms", OUTAGE.toMillis());
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, ?> more) {
        Map<String, Object> config = config(more);
        config.put("enable.auto.commit", false);
        config.put("auto.offset.reset", "earliest");
        config.put("fetch.max.wait.ms", 100);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }
}
