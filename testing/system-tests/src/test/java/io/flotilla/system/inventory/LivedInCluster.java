package io.flotilla.system.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import io.flotilla.client.Kv;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Fills a running cluster with what a month of use leaves behind. Until the test closes it, it keeps a transaction open
 * and holds a lock. Not thread-safe.
 */
public final class LivedInCluster implements AutoCloseable {
    /** Only server.properties keeps its old records. */
    static final String PLAIN = "orders";

    static final String COMPACTED = "profiles";
    static final String TIERED = "clicks";
    static final String TRANSACTIONAL = "payments";
    static final int PARTITIONS = 3;

    private static final int DAYS = 30;
    private static final TopicPartition INPUT = new TopicPartition(PLAIN, 0);

    private final Bootstrap cluster;
    private final KafkaProducer<String, String> transactional;
    private final @Nullable Kv kv;

    public LivedInCluster(Bootstrap cluster) {
        this.cluster = cluster;
        transactional = cluster.producer(Map.of("transactional.id", "checkout", "transaction.timeout.ms", 7_200_000));
        kv = cluster.has(Bootstrap.Features.FLOTILLA) ? new Kv(cluster.config(Map.of())) : null;
    }

    /** What every node needs in its server.properties. The bucket is an existing directory. */
    public static Map<String, String> serverProperties(Path bucket) {
        Map<String, String> properties = new HashMap<>(kafkaProperties());
        properties.put("remote.storage.uri", bucket.toUri().toString());
        properties.put("remote.log.manager.task.interval.ms", "500");
        properties.put("remote.storage.sweep.interval.ms", "5000");
        properties.put("backup.interval.ms", "5000");
        return properties;
    }

    /** The same for Kafka's features alone. With ZooKeeper, replace the authorizer. */
    public static Map<String, String> kafkaProperties() {
        return Map.ofEntries(
                Map.entry("log.retention.ms", "-1"),
                Map.entry("num.partitions", "2"),
                Map.entry("auto.create.topics.enable", "false"),
                Map.entry("offsets.retention.minutes", "129600"),
                Map.entry("transaction.max.timeout.ms", "7200000"),
                Map.entry("offsets.topic.num.partitions", "3"),
                Map.entry("transaction.state.log.num.partitions", "3"),
                Map.entry("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
                Map.entry("super.users", "User:ANONYMOUS"),
                Map.entry("log.retention.check.interval.ms", "500"),
                Map.entry("log.cleaner.backoff.ms", "500"));
    }

    /** Call once, on an empty cluster. */
    public void fill() throws Exception {
        try (Admin admin = cluster.admin()) {
            configs(admin);
            security(admin);
            topics(admin);
            groups(admin);
            transactions();
            if (kv != null) {
                FlotillaHistory.write(cluster, kv);
                SchemaHistory.write(cluster);
                FilterHistory.write(cluster);
                BindingHistory.write(cluster);
                Canaries.awaitTiered(admin, partitions(TIERED), DAYS - 1);
            }
        }
    }

    /** Commits the open transaction, and checks that its record and its offset appear. */
    public void commitOpenTransaction() throws Exception {
        transactional.commitTransaction();
        try (var consumer = cluster.consumer(Map.of("group.id", "checkout", "isolation.level", "read_committed"))) {
            assertThat(consumer.committed(Set.of(INPUT)).get(INPUT).offset()).isEqualTo(3);
            consumer.assign(List.of(new TopicPartition(TRANSACTIONAL, 0)));
            List<String> values = new ArrayList<>();
            Await.until("the transaction's record is readable", Bootstrap.TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.contains("open");
            });
            assertThat(values).containsExactly("committed", "open");
        }
    }

    static long daysAgo(int days) {
        return Instant.now().minus(Duration.ofDays(days)).toEpochMilli();
    }

    static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
    }

    static void set(Admin admin, ConfigResource.Type type, String name, String key, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), List.of(change)))
                .all()
                .get();
    }

    private void configs(Admin admin) throws Exception {
        set(admin, ConfigResource.Type.BROKER, "", "message.max.bytes", "2000000");
        set(admin, ConfigResource.Type.BROKER, "", "log.cleaner.min.cleanable.ratio", "0.01");
        for (Node broker : admin.describeCluster().nodes().get()) {
            set(
                    admin,
                    ConfigResource.Type.BROKER,
                    broker.idString(),
                    "max.connections.per.ip",
                    "" + (1_000 + broker.id()));
        }
        if (cluster.has(Bootstrap.Features.KAFKA_4)) {
            set(admin, ConfigResource.Type.GROUP, "billing", "consumer.session.timeout.ms", "50000");
        }
    }

    private static void security(Admin admin) throws Exception {
        admin.alterUserScramCredentials(List.of(
                        new UserScramCredentialUpsertion(
                                "alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096), "alice-secret"),
                        new UserScramCredentialUpsertion(
                                "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 5_000), "bob-secret")))
                .all()
                .get();
        admin.createAcls(List.of(
                        new AclBinding(
                                new ResourcePattern(ResourceType.TOPIC, PLAIN, PatternType.LITERAL),
                                new AccessControlEntry("User:alice", "*", AclOperation.WRITE, AclPermissionType.ALLOW)),
                        new AclBinding(
                                new ResourcePattern(ResourceType.GROUP, "bill", PatternType.PREFIXED),
                                new AccessControlEntry(
                                        "User:bob", "127.0.0.1", AclOperation.READ, AclPermissionType.DENY))))
                .all()
                .get();
        admin.alterClientQuotas(List.of(
                        new ClientQuotaAlteration(
                                new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, "alice")),
                                List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6))),
                        new ClientQuotaAlteration(
                                new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "reports")),
                                List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 2e6)))))
                .all()
                .get();
    }

    /** Each partition gets a record a day. */
    private void topics(Admin admin) throws Exception {
        create(admin, PLAIN, Map.of());
        create(admin, TRANSACTIONAL, Map.of("message.timestamp.type", "LogAppendTime"));
        create(
                admin,
                COMPACTED,
                Map.of("cleanup.policy", "compact", "segment.ms", "5000", "delete.retention.ms", "5000"));
        create(
                admin,
                TIERED,
                cluster.has(Bootstrap.Features.FLOTILLA)
                        ? Map.of(
                                "remote.storage.enable",
                                "true",
                                "retention.ms",
                                "31536000000",
                                "local.retention.ms",
                                "5000",
                                "segment.ms",
                                "5000")
                        : Map.of("retention.ms", "31536000000", "segment.ms", "5000"));
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (var producer = cluster.producer(Map.of("compression.type", "lz4", "linger.ms", 1_000))) {
            for (int day = 0; day < DAYS; day++) {
                for (String topic : List.of(PLAIN, COMPACTED, TIERED)) {
                    for (int partition = 0; partition < PARTITIONS; partition++) {
                        String key = "user-" + partition + "-" + day % 20;
                        String value = day == 25 ? null : "day-" + day;
                        var record = new ProducerRecord<>(topic, partition, daysAgo(DAYS - day), key, value);
                        record.headers().add("trace", ("t" + day).getBytes(UTF_8));
                        sent.add(producer.send(record));
                    }
                }
                if (day % 8 == 7) { // the next batch is over a week younger, so it rolls the segment
                    producer.flush();
                }
            }
        }
        sent.forEach(Futures::getUnchecked);
        admin.deleteRecords(Map.of(new TopicPartition(PLAIN, 2), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
    }

    private static void create(Admin admin, String name, Map<String, String> configs) {
        create(admin, new NewTopic(name, Optional.of(PARTITIONS), Optional.empty()).configs(configs));
    }

    /** Retries, because a new cluster refuses tiered topics until a broker has reached the store. */
    static void create(Admin admin, NewTopic topic) {
        Await.untilNoneMissing(
                Bootstrap.TIMEOUT,
                () -> admin.createTopics(List.of(topic))
                        .all()
                        .toCompletionStage()
                        .handle((created, failure) ->
                                failure == null || failure.getCause() instanceof TopicExistsException
                                        ? ""
                                        : failure.toString())
                        .toCompletableFuture()
                        .join());
    }

    private static void groups(Admin admin) throws Exception {
        commit(admin, "billing", PLAIN, 12, 13, 14);
        commit(admin, "analytics", TIERED, 0, 9, DAYS);
        commit(admin, JavaApplication.NAME, PLAIN, 20, 21, 22);
        commit(admin, KcatApplication.NAME, TIERED, 5, DAYS, DAYS);
    }

    private static void commit(Admin admin, String group, String topic, long... offsets) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        partitions(topic).forEach(each -> commits.put(each, new OffsetAndMetadata(offsets[each.partition()], "note")));
        admin.alterConsumerGroupOffsets(group, commits).all().get();
    }

    private void transactions() throws Exception {
        transactional.initTransactions();
        begin("committed", 1);
        transactional.commitTransaction();
        begin("aborted", 2);
        transactional.abortTransaction();
        begin("open", 3);
    }

    private void begin(String value, long inputOffset) throws Exception {
        transactional.beginTransaction();
        transactional
                .send(new ProducerRecord<>(TRANSACTIONAL, 0, "payment", value))
                .get();
        try (var consumer = cluster.consumer(Map.of("group.id", "checkout"))) {
            transactional.sendOffsetsToTransaction(
                    Map.of(INPUT, new OffsetAndMetadata(inputOffset)), consumer.groupMetadata());
        }
    }

    @Override
    public void close() {
        transactional.close(Duration.ZERO);
        if (kv != null) {
            kv.close();
        }
    }
}
