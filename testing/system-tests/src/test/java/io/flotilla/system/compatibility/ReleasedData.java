package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.AclFilter;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The node that {@link ReleasedDataWriter} and {@link ReleasedDataTest} run, with dumps of its content as text. */
final class ReleasedData implements AutoCloseable {
    static final String ARCHIVE = "data.tar.gz";
    static final String CONTENT = "content.txt";
    static final String CONFIGS = "configs.txt";
    static final String SECURITY = "security.txt";
    static final String BUCKET = "bucket";
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** A topic that the dumps leave out, because its end moves when its transaction times out. */
    static final String OPEN_TRANSACTION = "open-transaction";

    private final NodeProcess node;
    private final String endpoint;
    private final Admin admin;

    /**
     * Starts a node on {@code home/data}, with {@code home/bucket} if that exists. No record expires or is compacted,
     * however old the data gets.
     */
    ReleasedData(Path home, Map<String, String> overrides) {
        this(new NodeProcess(home, properties(home, overrides)));
    }

    ReleasedData(NodeProcess node) {
        this.node = node;
        endpoint = node.property("listeners").replaceAll("CLIENT://|,.*", "");
        node.start();
        admin = new Admin(config(Map.of()));
    }

    static Map<String, String> properties(Path home, Map<String, String> overrides) {
        var endpoints =
                FreePorts.take(3).stream().map(port -> "127.0.0.1:" + port).toList();
        var properties = new TreeMap<String, String>();
        properties.put("node.id", "1");
        properties.put("cluster.id", "released-data");
        properties.put("listeners", "CLIENT://" + endpoints.get(0) + ",INTERNAL://" + endpoints.get(1));
        properties.put("controller.quorum.bootstrap.servers", endpoints.get(1));
        properties.put("controller.quorum.voters", "1@" + endpoints.get(2));
        properties.put("http.listener", "none");
        properties.put("log.dirs", home.resolve("data").toString());
        properties.put("log.free.bytes.min", "1024"); // also the size of the incompressible ballast file
        properties.put("log.retention.ms", "-1");
        properties.put("log.cleaner.backoff.ms", Integer.toString(Integer.MAX_VALUE));
        properties.put("offsets.retention.minutes", Integer.toString(Integer.MAX_VALUE));
        properties.put("producer.id.expiration.ms", Long.toString(Long.MAX_VALUE));
        properties.put("offsets.topic.num.partitions", "2");
        properties.put("transaction.state.log.num.partitions", "2");
        properties.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        properties.put("super.users", "User:ANONYMOUS");
        if (Files.exists(home.resolve(BUCKET))) {
            properties.put("remote.storage.uri", home.resolve(BUCKET).toUri().toString());
            properties.put("remote.log.manager.task.interval.ms", "100");
            properties.put("log.retention.check.interval.ms", "100");
            properties.put("backup.interval.ms", "2000");
        }
        properties.putAll(overrides);
        return properties;
    }

    void awaitReady() {
        Await.until("the broker leads all partitions", TIMEOUT, () -> {
            assertThat(node.isRunning()).as(node::tail).isTrue();
            // Check the log too: until the broker serves, its metadata may still show the previous run's leaders.
            String log = node.output();
            return log.lastIndexOf("broker 1 is serving") > log.lastIndexOf("node 1 stopped")
                    && admin.describeTopics().values().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .allMatch(partition -> partition.leader() == 1);
        });
    }

    NodeProcess node() {
        return node;
    }

    Admin admin() {
        return admin;
    }

    Map<String, String> config(Map<String, String> more) {
        var config = new TreeMap<>(more);
        config.put("bootstrap.servers", endpoint);
        return config;
    }

    List<String> topics() {
        return admin.listTopics().stream()
                .filter(name -> !name.startsWith("__") && !name.equals(OPEN_TRANSACTION))
                .sorted()
                .toList();
    }

    void createTopic(String topic, Map<String, String> configs) {
        admin.createTopics(List.of(new NewTopic(topic, 1, 1).withConfigs(configs)))
                .get(0)
                .orThrow();
    }

    void set(ConfigResource resource, String key, String value) {
        admin.alterConfigs(Map.of(resource, List.of(ConfigChange.set(key, value))))
                .get(0)
                .orThrow();
    }

    /** Returns the offset of the new record. */
    long send(String topic, String value) {
        try (var producer = new Producer(config(Map.of()))) {
            return producer.send(ProducerRecord.of(topic, null, value)).join().offset();
        }
    }

    /** Sends one record with this producer id and sequence to the topic "idempotent". */
    ProduceResponse produceSequence(long producerId, int sequence) {
        try (var stub = new StubClient(endpoint)) {
            var batch = StubClient.batch(List.of("sequence " + sequence))
                    .setProducerId(producerId)
                    .setProducerEpoch(0)
                    .setBaseSequence(sequence);
            var response = stub.produce(StubClient.request("idempotent", batch));
            assertThat(response.hasError()).as("%s", response).isFalse();
            return response;
        }
    }

    /** The effective value of every topic config. */
    List<String> configs() {
        return topics().stream()
                .flatMap(topic -> admin.describeConfigs(ConfigResource.topic(topic)).stream()
                        .map(entry -> topic + " " + entry.key() + "=" + entry.value()))
                .toList();
    }

    /** Every ACL, SCRAM user and quota. */
    List<String> security() {
        var lines = new ArrayList<String>();
        admin.security().describeAcls(AclFilter.ANY).forEach(acl -> lines.add("acl " + acl));
        admin.security().describeUsers().forEach((user, iterations) -> lines.add("user " + user + " " + iterations));
        admin.security().describeQuotaValues().forEach((key, limit) -> lines.add("quota " + key + " " + limit));
        return lines;
    }

    /** Every topic, record and committed offset. */
    List<String> content() {
        var lines = new ArrayList<String>();
        try (var consumer = new Consumer(config(Map.of()))) {
            new TreeMap<>(admin.describeTopics(topics())).forEach((name, topic) -> {
                lines.add("topic " + name + " " + topic.id());
                topic.partitions()
                        .forEach(partition -> read(consumer, new TopicPartition(name, partition.partition()), lines));
            });
        }
        Await.until(
                "the coordinators have loaded",
                TIMEOUT,
                () -> admin.groups().listConsumerGroups(List.of()).errors().isEmpty());
        for (var group : admin.groups().listConsumerGroups(List.of()).groups()) {
            admin.groups()
                    .listConsumerGroupOffsets(group.group())
                    .forEach((partition, committed) -> lines.add("group %s %s offset=%d metadata=%s time=%d"
                            .formatted(
                                    group.group(),
                                    partition,
                                    committed.offset(),
                                    committed.metadata(),
                                    committed.commitTimeMs())));
        }
        return lines;
    }

    private static void read(Consumer consumer, TopicPartition partition, List<String> lines) {
        var only = List.of(partition);
        long start = consumer.beginningOffsets(only).get(partition);
        long end = consumer.endOffsets(only).get(partition);
        lines.add("partition " + partition + " start=" + start + " end=" + end);
        consumer.assign(only);
        consumer.seek(partition, start);
        Await.until(partition + " is read to its end", TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> lines.add(describe(record)));
            return consumer.position(partition) == end;
        });
    }

    private static String describe(ConsumerRecord record) {
        var headers = record.headers().stream()
                .map(header -> header.key() + "=" + UTF_8.decode(header.value().duplicate()))
                .toList();
        return "record %s@%d epoch=%d time=%d key=%s value=%s headers=%s"
                .formatted(
                        record.topicPartition(),
                        record.offset(),
                        record.leaderEpoch(),
                        record.timestampMs(),
                        text(record.key()),
                        text(record.value()),
                        headers);
    }

    /** A value in a schema's wire format begins with a zero, and is printed in hex. */
    private static String text(byte[] bytes) {
        if (bytes == null) {
            return "null";
        }
        return bytes.length > 0 && bytes[0] == 0
                ? HexFormat.of().formatHex(bytes)
                : '"' + new String(bytes, UTF_8) + '"';
    }

    static void tar(String... arguments) throws IOException {
        var command = Stream.concat(Stream.of("tar"), Stream.of(arguments)).toList();
        var result = Command.end(
                new ProcessBuilder(command).redirectErrorStream(true).start());
        assertThat(result.code()).as(result.output()).isZero();
    }

    /** Ends the node with SIGKILL if it still runs. */
    @Override
    public void close() {
        node.close();
        admin.close();
    }
}
