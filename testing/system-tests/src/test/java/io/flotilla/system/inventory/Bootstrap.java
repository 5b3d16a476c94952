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
 * @param servers as in bootstrap.servers; plaintext for {@link Features#FLOTILLA}
 * @param features what the clients use and the inventory reads, whichever cluster the servers lead to
 * @param properties for every Java client, such as those of TLS
 * @param kcatProperties for kcat, by librdkafka's names
 */
public record Bootstrap(
        String servers, Features features, Map<String, String> properties, Map<String, String> kcatProperties) {
    /** Each includes the one before. */
    public enum Features {
        KAFKA_2_8,
        /** Adds group configs, and the listing of transactions and fenced brokers. */
        KAFKA_4,
        /** Adds tiering, queues, keys and gRPC. */
        FLOTILLA
    }

    /** Outlasts the downtime of any operation. */
    static final Duration OUTAGE = Duration.ofMinutes(5);

    /** For a cluster that is up. A restored group may first wait for the sessions of former members to expire. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** A planned promotion waits this long for the members that were cut off from the source. */
    static final int SESSION_TIMEOUT_MS = 10_000;

    public Bootstrap(String servers) {
        this(servers, Features.FLOTILLA, Map.of(), Map.of());
    }

    boolean has(Features needed) {
        return features.compareTo(needed) >= 0;
    }

    Map<String, Object> config(Map<String, ?> more) {
        Map<String, Object> config = new HashMap<>(properties);
        config.putAll(more);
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
