package io.flotilla.system.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.RepointedAddress;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A one-node cluster behind an address, and a standby that mirrors it. The test closes it. Not thread-safe. */
final class Failover implements AutoCloseable {
    static final String TOPIC = "orders";
    static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    final RepointedAddress address = new RepointedAddress();
    private final Map<String, String> properties = Map.of(
            "offsets.topic.num.partitions",
            "1",
            "transaction.state.log.num.partitions",
            "1",
            "http.api.enable",
            "true");
    InProcessCluster source;
    InProcessCluster standby;

    Failover() {
        this(ClusterLayout.combined(1), ClusterLayout.combined(1), (home, config) -> {});
    }

    /** @param prepare gets each node's folder and properties before its start */
    Failover(ClusterLayout sourceLayout, ClusterLayout standbyLayout, BiConsumer<Path, Map<String, String>> prepare) {
        source = address.start(sourceLayout, properties, prepare);
        source.createTopic(new NewTopic(TOPIC, 1, 1));
        address.pointAt(source);
        standby = address.start(standbyLayout, properties, prepare);
        mirror("--create --source-bootstrap-server " + source.address(1));
    }

    /** Makes the promoted standby the source of a new one. */
    void replaceStandby() {
        mirror("--delete");
        source = standby;
        standby = address.start(ClusterLayout.combined(1), properties);
        mirror("--create --source-bootstrap-server " + source.address(1));
    }

    String mirror(String arguments) {
        var result = InProcessCommand.run("mirror", standby.address(1), ("--name old " + arguments).split(" "));
        assertThat(result.code()).as(result.output()).isZero();
        return result.output();
    }

    void awaitCopied(long endOffset) {
        Await.until(
                "the copy reaches offset " + endOffset,
                TIMEOUT,
                () -> standby.admin().mirrors().describeMirrors("old", List.of(TOPIC)).stream()
                        .flatMap(mirror -> mirror.getTopicsList().stream())
                        .flatMap(topic -> topic.getPartitionsList().stream())
                        .anyMatch(partition -> partition.getEndOffset() >= endOffset));
    }

    void awaitCopiedOffset(String group, long offset) {
        awaitCopied(offset);
        try (var observer = consumer("group.id", group, "bootstrap.servers", standby.address(1))) {
            Await.until(
                    "the offset of " + group + " is copied",
                    TIMEOUT,
                    () -> observer.committed(Set.of(PARTITION)).values().stream()
                            .anyMatch(found -> found != null && found.offset() == offset));
        }
    }

    /** Destroys the source, forces the promotion and repoints the address. Returns what the command printed. */
    String run() {
        String output = promote();
        address.pointAt(standby);
        return output;
    }

    /** As {@link #run}, but applications stay cut off. */
    String promote() {
        address.cutOff();
        address.destroy(source);
        return mirror("--promote --force");
    }

    /** @param more keys and values in turn */
    Map<String, Object> config(String... more) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", address.servers()));
        for (int i = 0; i < more.length; i += 2) {
            config.put(more[i], more[i + 1]);
        }
        return config;
    }

    KafkaProducer<String, String> producer(String... more) {
        return new KafkaProducer<>(config(more), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(String... more) {
        Map<String, Object> config = config(more);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    static void send(KafkaProducer<String, String> producer, String... values) {
        for (String value : values) {
            Futures.getUnchecked(producer.send(new ProducerRecord<>(TOPIC, value)));
        }
    }

    void write(String... values) {
        try (var producer = producer("enable.idempotence", "false")) {
            send(producer, values);
        }
    }

    static List<String> readUntil(KafkaConsumer<String, String> consumer, String last) {
        List<String> values = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.contains(last) ? "" : last + " is not in " + values;
        });
        return values;
    }

    /** The committed values of the topic. */
    List<String> stored() {
        write("end");
        try (var consumer = consumer("isolation.level", "read_committed")) {
            consumer.assign(List.of(PARTITION));
            List<String> values = readUntil(consumer, "end");
            return values.subList(0, values.size() - 1);
        }
    }

    @Override
    public void close() {
        address.close();
    }
}
