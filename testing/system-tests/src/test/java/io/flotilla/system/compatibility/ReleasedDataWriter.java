package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes the fixture of {@link ReleasedDataTest} with a release's node and client; the command is in
 * src/test/resources/released/README.md. One run ends cleanly and leaves a Raft snapshot. The last adds Raft entries
 * and records after it, and is killed.
 */
public final class ReleasedDataWriter {
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final long FIRST_PRODUCER_ID = 1;
    private static final long BASE_TIMESTAMP_MS = 1_700_000_000_000L;

    private ReleasedDataWriter() {}

    /** Arguments: an empty working directory, and the directory of the fixture. */
    public static void main(String[] args) throws IOException {
        Path home = Path.of(args[0]).toAbsolutePath();
        Path fixture = Files.createDirectories(Path.of(args[1]));
        ReleasedSettings.createCluster(home);
        Files.createDirectory(home.resolve(ReleasedData.BUCKET));
        try (var data = new ReleasedData(
                home,
                Map.of(
                        "message.max.bytes",
                        "2097152",
                        "min.insync.replicas",
                        "1",
                        "unclean.leader.election.enable",
                        "true",
                        "log.cleaner.backoff.ms",
                        "200"))) {
            data.awaitReady();
            beforeSnapshot(data);
            ReleasedBucket.write(home, data);
            ReleasedMirror.write(home, data);
            data.node().stop();
        }
        writeAndKill(home, fixture);
        // The ballast is 6 MiB of random bytes, and a cache could hide an unreadable bucket. A node re-creates both.
        ReleasedData.tar(
                "--exclude=metadata-ballast",
                "--exclude=remote-cache",
                "-czf",
                fixture.resolve(ReleasedData.ARCHIVE).toString(),
                "-C",
                home.toString(),
                "data",
                ReleasedData.BUCKET,
                ReleasedMirror.SOURCE + "/data");
    }

    private static void writeAndKill(Path home, Path fixture) throws IOException {
        try (var data = new ReleasedData(home, Map.of("message.max.bytes", "4096"))) {
            data.awaitReady();
            afterSnapshot(data);
            var coordinators = new ReleasedCoordinators(data);
            coordinators.write();
            ReleasedSchemas.write(data);
            ReleasedFilter.write(data);
            ReleasedTrash.write(data);
            ReleasedSettings.write(data);
            try (var member = new Consumer(data.config(Map.of(
                            "group.id", "live", "auto.offset.reset", "earliest", "enable.auto.commit", "false")));
                    var classic = new KafkaConsumer<>(
                            new HashMap<String, Object>(data.config(Map.of(
                                    "group.id",
                                    "classic",
                                    "auto.offset.reset",
                                    "earliest",
                                    "enable.auto.commit",
                                    "false",
                                    "request.timeout.ms",
                                    "2000"))),
                            new StringDeserializer(),
                            new StringDeserializer())) {
                member.subscribe(List.of("codecs"));
                assertThat(member.poll(ReleasedData.TIMEOUT)).isNotEmpty();
                classic.subscribe(List.of("kafka"));
                assertThat(classic.poll(ReleasedData.TIMEOUT)).hasSize(CODECS.size());
                classic.commitSync();
                member.commitSync(Map.of(new TopicPartition("codecs", 0), new OffsetAndMetadata(17)));
                Files.write(fixture.resolve(ReleasedData.CONTENT), data.content());
                Files.write(fixture.resolve(ReleasedData.CONFIGS), data.configs());
                Files.write(fixture.resolve(ReleasedData.SECURITY), data.security());
                Files.write(fixture.resolve(ReleasedCoordinators.STATE), coordinators.state());
                Files.write(fixture.resolve(ReleasedSchemas.STATE), ReleasedSchemas.state(data));
                ReleasedBucket.awaitCheckpoint(home);
                data.node().kill();
            }
        }
    }

    private static void beforeSnapshot(ReleasedData data) {
        data.createTopic("codecs", Map.of("segment.ms", "5000"));
        data.createTopic("idempotent", Map.of());
        data.createTopic("recreated", Map.of());
        data.createTopic("trimmed", Map.of("segment.ms", "1", "durability", "replicated"));
        data.createTopic(
                "compacted",
                Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0.01"));
        for (int i = 0; i < CODECS.size(); i++) {
            produce(data, "codecs", CODECS.get(i), 3 * i);
            produce(data, "compacted", CODECS.get(i), 3 * i);
            produce(data, "trimmed", "none", 3 * i);
        }
        produce(data, "recreated", "none", 0);
        data.produceSequence(FIRST_PRODUCER_ID, 0);
        secure(data, "alice", "192.0.2.0/24", "192.0.2.1");
        commit(data, "assigned", new TopicPartition("codecs", 0), 4);
        commit(data, "deleted", new TopicPartition("codecs", 0), 1);
        Await.until(
                "the topic is compacted",
                ReleasedData.TIMEOUT,
                () -> data.content().stream().noneMatch(line -> line.startsWith("record compacted-0@7 ")));
    }

    private static void afterSnapshot(ReleasedData data) {
        var admin = data.admin();
        data.createTopic("file-default", Map.of("message.timestamp.type", "LogAppendTime"));
        data.set(ConfigResource.allBrokers(), "message.max.bytes", "3145728");
        data.createTopic("dynamic-default", Map.of());
        data.set(ConfigResource.topic("trimmed"), "max.message.bytes", "65536");
        assertThat(admin.createPartitions(List.of(new NewPartitions("trimmed", 2))))
                .allMatch(OperationResult::succeeded);
        assertThat(admin.deleteTopics(List.of("recreated"))).allMatch(TopicResult::succeeded);
        data.createTopic("recreated", Map.of());
        for (int i = 0; i < CODECS.size(); i++) {
            produce(data, "codecs", CODECS.get(i), 15 + 3 * i);
        }
        produce(data, "recreated", "none", 100);
        produce(data, "file-default", "zstd", 0);
        admin.deleteRecords(Map.of(new TopicPartition("trimmed", 0), 10L));
        data.produceSequence(FIRST_PRODUCER_ID, 1);
        secure(data, "bob", "2001:db8::/32", "192.0.2.2");
        data.createTopic("kafka", Map.of());
        CODECS.forEach(codec -> produceAsKafka(data, codec));
        commit(data, "assigned", new TopicPartition("compacted", 0), 9);
        assertThat(admin.groups().deleteConsumerGroups(List.of("deleted"))).allMatch(OperationResult::succeeded);
    }

    private static void secure(ReleasedData data, String user, String hostRange, String ip) {
        var security = data.admin().security();
        security.setPassword(user, user + "-secret", 4096);
        var topic = new ResourcePattern(Resource.Type.TOPIC, false, "codecs");
        security.createAcls(List.of(
                new Acl(topic, Acl.USER + user, Acl.ANY_HOST, AclOperation.READ, true),
                new Acl(topic, Acl.USER + user, hostRange, AclOperation.WRITE, true)));
        security.alterQuotaValues(Map.of(
                new QuotaKey(user, "", QuotaKey.Type.PRODUCER_BYTE_RATE),
                Optional.of(1 << 20),
                new QuotaKey(user, "", QuotaKey.Type.REQUEST_PERCENTAGE),
                Optional.of(12.5),
                new QuotaKey(user, "", QuotaKey.Type.CONTROLLER_MUTATION_RATE),
                Optional.of(0.5),
                new QuotaKey(user, QuotaKey.NAMED_DEFAULT, QuotaKey.Type.CONSUMER_BYTE_RATE),
                Optional.of(1 << 21),
                QuotaKey.ofIp(ip),
                Optional.of(20)));
    }

    private static void produceAsKafka(ReleasedData data, String codec) {
        var config = new HashMap<String, Object>(data.config(Map.of("compression.type", codec)));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            Futures.getUnchecked(producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(
                    "kafka", 0, BASE_TIMESTAMP_MS, codec, codec.repeat(40))));
        }
    }

    /** One batch of three records from a new idempotent producer. Keys repeat, and record 10 is a tombstone. */
    private static void produce(ReleasedData data, String topic, String codec, int first) {
        try (var producer = new Producer(data.config(Map.of("compression.type", codec, "linger.ms", "1000")))) {
            var acks = IntStream.range(first, first + 3)
                    .mapToObj(i -> producer.send(new ProducerRecord(
                            topic,
                            0,
                            BASE_TIMESTAMP_MS + 1000L * i,
                            ("k" + i % 4).getBytes(UTF_8),
                            i == 10 ? null : (i + "-".repeat(40)).getBytes(UTF_8),
                            List.of(new RecordHeader("codec", UTF_8.encode(codec))))))
                    .toList();
            producer.flush();
            acks.forEach(CompletableFuture::join);
        }
    }

    private static void commit(ReleasedData data, String group, TopicPartition partition, long offset) {
        try (var consumer = new Consumer(data.config(Map.of("group.id", group, "enable.auto.commit", "false")))) {
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset, "at-" + offset)));
        }
    }
}
