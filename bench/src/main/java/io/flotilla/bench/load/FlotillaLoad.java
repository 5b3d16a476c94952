package io.flotilla.bench.load;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/** Adapts Flotilla's Java client. */
public final class FlotillaLoad implements LoadClient {
    private static final Duration GROUP_POLL = Duration.ofMillis(100);

    @Override
    public LoadProducer producer(String bootstrap, String topic, Map<String, String> settings) {
        Map<String, String> config = ClientConfig.of(bootstrap, settings);
        Producer producer = new Producer(config);
        return new LoadProducer() {
            @Override
            public void send(int partition, byte[] value, Done done) {
                var unused = producer.send(
                        new ProducerRecord(topic, partition, null, value), (metadata, failure) -> done.ended(failure));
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
        Consumer consumer = new Consumer(ClientConfig.of(bootstrap, settings));
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        consumer.assign(all);
        consumer.seekToBeginning(all);
        return new LoadConsumer() {
            @Override
            public Polled poll() {
                List<ConsumerRecord> records = consumer.poll(Duration.ofSeconds(1));
                long bytes = 0;
                for (ConsumerRecord record : records) {
                    byte[] value = Objects.requireNonNull(record.value());
                    listener.onValue(value);
                    bytes += value.length;
                }
                return new Polled(records.size(), bytes);
            }

            @Override
            public void toBeginning() {
                consumer.seekToBeginning(all);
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
        String records = Integer.toString(prefetch);
        QueueConsumer consumer = new QueueConsumer(ClientConfig.of(
                bootstrap, Map.of("group.id", topic, "queue.prefetch.records", records, "max.poll.records", records)));
        consumer.subscribe(List.of(topic));
        return () -> {
            List<QueueRecord> polled = consumer.poll(GROUP_POLL);
            polled.forEach(consumer::acknowledge);
            var unused = consumer.commitAsync()
                    .thenAccept(outcomes -> outcomes.stream()
                            .flatMap(outcome -> outcome.error().stream())
                            .findFirst()
                            .ifPresentOrElse(
                                    error -> listener.onFailure(error.exception()),
                                    () -> listener.onConfirmed(polled.stream()
                                            .map(record -> Objects.requireNonNull(record.value()))
                                            .toList())));
            return polled.size();
        };
    }

    /** Gives share groups their filters. */
    public static void setFilters(String bootstrap, Map<String, String> filtersByGroup) {
        Map<ConfigResource, List<ConfigChange>> changes = new HashMap<>();
        filtersByGroup.forEach((group, filter) ->
                changes.put(ConfigResource.group(group), List.of(ConfigChange.set("share.filter", filter))));
        try (Admin admin = new Admin(ClientConfig.of(bootstrap, Map.of()))) {
            admin.alterConfigs(changes).forEach(OperationResult::orThrow);
        }
    }

    private static NewTopic newTopic(LoadAdmin.Topic topic) {
        Map<String, String> configs = topic.configs();
        configs.put("durability", topic.synced() ? "synced" : "replicated");
        return new NewTopic(topic.name(), topic.partitions(), topic.replicationFactor()).withConfigs(configs);
    }

    @Override
    public LoadAdmin admin(String bootstrap) {
        Admin admin = new Admin(ClientConfig.of(bootstrap, Map.of("default.api.timeout.ms", "5000")));
        return new LoadAdmin() {
            @Override
            public void createTopics(List<Topic> topics) {
                admin.createTopics(topics.stream().map(FlotillaLoad::newTopic).toList())
                        .forEach(TopicResult::orThrow);
            }

            @Override
            public void deleteTopic(String topic) {
                admin.deleteTopics(List.of(topic)).forEach(TopicResult::orThrow);
            }

            @Override
            public List<Integer> leaders(String topic) {
                return Objects.requireNonNull(
                                admin.describeTopics(List.of(topic)).get(topic))
                        .partitions()
                        .stream()
                        .map(each -> each.leader())
                        .toList();
            }

            @Override
            public List<Long> endOffsets(String topic, int partitions) {
                Map<TopicPartition, OffsetSpec> all = new HashMap<>();
                for (int partition = 0; partition < partitions; partition++) {
                    all.put(new TopicPartition(topic, partition), OffsetSpec.latest());
                }
                return List.copyOf(admin.listOffsets(all).values());
            }

            @Override
            public int activeBrokers() {
                return (int) admin.describeCluster().brokers().stream()
                        .filter(broker -> !broker.fenced())
                        .count();
            }

            @Override
            public int controller() {
                return admin.describeCluster().controllerId();
            }

            @Override
            public void close() {
                admin.close();
            }
        };
    }
}
