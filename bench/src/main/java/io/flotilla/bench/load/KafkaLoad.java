package io.flotilla.bench.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Adapts Kafka's Java client. */
public final class KafkaLoad implements LoadClient {
    private static final long TIMEOUT_SECONDS = 5;
    private static final Duration GROUP_POLL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    @Override
    public LoadProducer producer(String bootstrap, String topic, Map<String, String> settings) {
        KafkaProducer<byte[], byte[]> producer = newProducer(bootstrap, settings);
        return new LoadProducer() {
            @Override
            public void send(int partition, byte[] value, Done done) {
                var unused = producer.send(
                        new ProducerRecord<>(topic, partition, null, value),
                        (metadata, failure) -> done.ended(failure));
            }

            @Override
            public void flush() {
                producer.flush();
            }

            @Override
            public void close() {
                producer.close();
            }
        };
    }

    @Override
    public LoadConsumer consumer(
            String bootstrap,
            String topic,
            int partitions,
            Map<String, String> settings,
            LoadConsumer.Listener listener) {
        KafkaConsumer<byte[], byte[]> consumer = newConsumer(bootstrap, settings);
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        consumer.assign(all);
        consumer.seekToBeginning(all);
        return adapt(consumer, listener);
    }

    /** Returns the only member of a new group, once it is at the end of every partition. */
    public static LoadConsumer joinAtEnd(
            String bootstrap, String topic, int partitions, String group, LoadConsumer.Listener listener) {
        KafkaConsumer<byte[], byte[]> consumer = newConsumer(bootstrap, Map.of("group.id", group));
        consumer.subscribe(List.of(topic));
        for (int polls = 0; consumer.assignment().size() < partitions; polls++) {
            if (polls == JOIN_TIMEOUT.dividedBy(GROUP_POLL)) {
                consumer.close();
                throw new IllegalStateException(
                        "group " + group + " got no assignment within " + JOIN_TIMEOUT.toSeconds() + " s");
            }
            consumer.poll(GROUP_POLL);
        }
        consumer.assignment().forEach(consumer::position);
        return adapt(consumer, listener);
    }

    /** Runs a member with Kafka's defaults, until the thread is interrupted. */
    public static void runMember(String bootstrap, String topic, String group, PartitionListener listener) {
        try (KafkaConsumer<byte[], byte[]> consumer = newConsumer(bootstrap, Map.of("group.id", group))) {
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(GROUP_POLL).forEach(record -> listener.onRecord(record.partition(), record.offset()));
            }
        } catch (InterruptException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static LoadConsumer adapt(KafkaConsumer<byte[], byte[]> consumer, LoadConsumer.Listener listener) {
        return new LoadConsumer() {
            @Override
            public Polled poll() {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofSeconds(1));
                long bytes = 0;
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    listener.onValue(record.value());
                    bytes += record.value().length;
                }
                return new Polled(records.count(), bytes);
            }

            @Override
            public void toBeginning() {
                consumer.seekToBeginning(consumer.assignment());
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public LoadQueueConsumer queueConsumer(
            String bootstrap, String topic, int prefetch, LoadQueueConsumer.Listener listener) {
        try (Admin admin = Admin.create(new HashMap<>(ClientConfig.of(bootstrap, Map.of())))) {
            var earliest =
                    new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic), List.of(earliest)))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
        Map<String, Object> config = new HashMap<>(
                ClientConfig.of(bootstrap, Map.of("group.id", topic, "max.poll.records", Integer.toString(prefetch))));
        var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        return () -> {
            List<byte[]> values = new ArrayList<>();
            consumer.poll(GROUP_POLL).forEach(record -> values.add(record.value()));
            if (!values.isEmpty()) {
                consumer.commitSync().values().stream()
                        .flatMap(Optional::stream)
                        .findFirst()
                        .ifPresentOrElse(listener::onFailure, () -> listener.onConfirmed(values));
            }
            return values.size();
        };
    }

    static KafkaProducer<byte[], byte[]> newProducer(String bootstrap, Map<String, String> settings) {
        Map<String, Object> config = new HashMap<>(ClientConfig.of(bootstrap, settings));
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    static KafkaConsumer<byte[], byte[]> newConsumer(String bootstrap, Map<String, String> settings) {
        Map<String, Object> config = new HashMap<>(ClientConfig.of(bootstrap, settings));
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static NewTopic newTopic(LoadAdmin.Topic topic) {
        Map<String, String> configs = topic.configs();
        if (topic.synced()) {
            configs.put("flush.messages", "1");
        }
        return new NewTopic(topic.name(), topic.partitions(), (short) topic.replicationFactor()).configs(configs);
    }

    @Override
    public LoadAdmin admin(String bootstrap) {
        return new KafkaAdmin(Admin.create(new HashMap<>(
                ClientConfig.of(bootstrap, Map.of("default.api.timeout.ms", "5000", "request.timeout.ms", "2000")))));
    }

    private record KafkaAdmin(Admin admin) implements LoadAdmin {
        /** Sends one concurrent request per topic, because Kafka limits the partitions that a request may create. */
        @Override
        public void createTopics(List<Topic> topics) {
            List<KafkaFuture<Void>> futures = topics.stream()
                    .map(topic -> admin.createTopics(List.of(newTopic(topic))).all())
                    .toList();
            futures.forEach(KafkaLoad::await);
        }

        @Override
        public void deleteTopic(String topic) {
            await(admin.deleteTopics(List.of(topic)).all());
        }

        @Override
        public List<Integer> leaders(String topic) {
            Map<String, TopicDescription> described =
                    await(admin.describeTopics(List.of(topic)).allTopicNames());
            return Objects.requireNonNull(described.get(topic)).partitions().stream()
                    .map(each -> each.leader() == null ? -1 : each.leader().id())
                    .toList();
        }

        @Override
        public List<Long> endOffsets(String topic, int partitions) {
            Map<TopicPartition, OffsetSpec> all = new HashMap<>();
            for (int partition = 0; partition < partitions; partition++) {
                all.put(new TopicPartition(topic, partition), OffsetSpec.latest());
            }
            return await(admin.listOffsets(all).all()).values().stream()
                    .map(found -> found.offset())
                    .toList();
        }

        @Override
        public int activeBrokers() {
            return await(admin.describeCluster().nodes()).size();
        }

        @Override
        public int controller() {
            return await(admin.describeMetadataQuorum().quorumInfo()).leaderId();
        }

        @Override
        public void close() {
            admin.close();
        }
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException("no response within " + TIMEOUT_SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
