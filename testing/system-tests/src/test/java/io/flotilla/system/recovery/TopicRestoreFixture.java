package io.flotilla.system.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.topic.TopicRestorer;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A running cluster that takes checkpoints, with Kafka's clients and {@code flotilla backup restore-topic}. */
final class TopicRestoreFixture implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    final Path bucket;
    final InProcessCluster cluster;
    final Admin kafka;

    TopicRestoreFixture(int nodes, Path bucket, Map<String, String> more) {
        Map<String, String> properties = new TreeMap<>(Map.of(
                "backup.interval.ms", "300",
                "offsets.topic.num.partitions", "1",
                "transaction.state.log.num.partitions", "1",
                "group.initial.rebalance.delay.ms", "0",
                "auto.create.topics.enable", "false",
                "log.cleaner.backoff.ms", "100"));
        properties.putAll(more);
        this.bucket = bucket;
        this.cluster = RemoteFixture.cluster(nodes, bucket, properties).start();
        this.kafka = Admin.create(config(Map.of()));
    }

    private Map<String, Object> config(Map<String, String> more) {
        return new HashMap<>(cluster.config(more));
    }

    KafkaProducer<String, String> producer(Map<String, String> more) {
        return new KafkaProducer<>(config(more), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, String> more) {
        Map<String, Object> config = config(more);
        config.put("enable.auto.commit", false);
        config.put("fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /** Each partition's start and end offsets, and everything that a consumer sees of its records. */
    List<String> read(String topic, String isolation) {
        List<String> lines = new ArrayList<>();
        try (var consumer = consumer(Map.of("isolation.level", isolation))) {
            Await.until(
                    topic + " is known",
                    TIMEOUT,
                    () -> !consumer.partitionsFor(topic).isEmpty());
            for (int number = 0; number < consumer.partitionsFor(topic).size(); number++) {
                var partition = new TopicPartition(topic, number);
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                long end = consumer.endOffsets(List.of(partition)).get(partition);
                lines.add("partition " + number + " from " + consumer.position(partition) + " to " + end);
                Await.until(partition + " is read", TIMEOUT, () -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(record -> lines.add(describe(record)));
                    return consumer.position(partition) >= end;
                });
            }
        }
        return lines;
    }

    List<String> read(String topic) {
        return read(topic, "read_committed");
    }

    private static String describe(ConsumerRecord<String, String> record) {
        return record.offset() + " " + record.timestampType() + "=" + record.timestamp() + " "
                + Stream.of(record.headers().toArray())
                        .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
                        .toList()
                + " " + record.key() + "=" + record.value();
    }

    /** The committed offsets and their metadata, by partition. */
    Map<String, String> offsets(String group) throws Exception {
        Map<String, String> offsets = new TreeMap<>();
        kafka.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) ->
                        offsets.put(partition.toString(), (offset.offset() + " " + offset.metadata()).strip()));
        return offsets;
    }

    /** Returns the id of a checkpoint that began after this call. */
    String awaitCheckpoint() {
        long nowMs = System.currentTimeMillis();
        List<String> ids = new ArrayList<>();
        Await.until("a checkpoint is written", TIMEOUT, () -> {
            for (Path object : RemoteFixture.objects(bucket, "checkpoints")) {
                CheckpointKey.parse(object.toString())
                        .filter(key -> key.timeMs() > nowMs)
                        .ifPresent(key -> ids.add(bucket.relativize(object).getName(1) + "/" + key.number()));
            }
            return !ids.isEmpty();
        });
        return ids.get(0);
    }

    /** Deletes the topic between two checkpoints, and returns the id of the first. */
    String deleteAfterCheckpoint(String topic) {
        String id = awaitCheckpoint();
        cluster.admin().deleteTopics(List.of(topic)).get(0).orThrow();
        awaitCheckpoint();
        return id;
    }

    List<String> pins(String topic) {
        return RemoteFixture.objects(bucket, "pins").stream()
                .map(pin -> pin.getFileName().toString())
                .filter(name -> name.endsWith("-" + topic))
                .toList();
    }

    Command restore(String topic, String... options) {
        return BackupTool.run(Stream.concat(
                        Stream.of(
                                "restore-topic",
                                "--bootstrap-server",
                                cluster.config(Map.of()).get("bootstrap.servers"),
                                "--override",
                                "remote.storage.uri=" + bucket.toUri(),
                                "--topic",
                                topic),
                        Stream.of(options))
                .toArray(String[]::new));
    }

    /** Runs the restore, and passes each line of its output, and each request to the store, to the observer first. */
    void restoreObserved(String topic, Consumer<String> observer) throws Exception {
        try (ObjectStoreClient store = RemoteFixture.open(bucket, observer)) {
            var observed = (ObjectStore) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                        observer.accept(method.getName() + " " + arguments[0]);
                        try {
                            return method.invoke(store, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
            new TopicRestorer(
                            BucketBackup.open(observed, Optional.empty()), cluster.admin(), new SystemClock(), observer)
                    .run(new TopicRestorer.Request(topic, topic, Optional.empty(), Map.of(), Set.of(), false));
        }
    }

    @Override
    public void close() {
        kafka.close(Duration.ZERO);
        cluster.close();
    }
}
