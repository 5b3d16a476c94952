package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What tools that manage configs rely on: sources, values that read back, error codes, and Kafka 4.4's keys. */
@Tag("system")
class KafkaConfigsTest {
    private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");
    private static final ConfigResource ALL = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final String DECOMPRESSED = "max.decompressed.message.bytes";
    private static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1);

    private static Admin admin;

    @BeforeAll
    static void connect() {
        admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)));
    }

    @AfterAll
    static void disconnect() {
        admin.close();
    }

    @Test
    void aTopicWithoutConfigsHasNoOverrides() throws Exception {
        Config created = create("plain", Map.of());

        for (Config config : List.of(created, describe(topic("plain")))) {
            assertThat(config.entries()).noneMatch(entry -> entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG);
            assertThat(config.get("durability").source()).isEqualTo(ConfigSource.DEFAULT_CONFIG);
            assertThat(config.get("internal.segment.bytes")).isNull();
        }
        assertThat(create("fast", Map.of("durability", "replicated"))
                        .get("durability")
                        .source())
                .isEqualTo(ConfigSource.DYNAMIC_TOPIC_CONFIG);
    }

    @Test
    void everyAcceptedTopicConfigReadsBackAsAnOverride() throws Exception {
        Map<String, String> wanted = Map.of(
                "cleanup.policy", "delete",
                "internal.segment.bytes", "2000",
                "message.format.version", "2.8-IV1",
                "message.downconversion.enable", "false",
                "remote.copy.lag.ms", "5",
                "remote.copy.lag.bytes", "0",
                "leader.replication.throttled.replicas",
                        IntStream.range(0, 500).mapToObj(i -> i + ":1").collect(Collectors.joining(",")));
        assertThat(overrides(create("created", wanted))).isEqualTo(wanted);
        assertThat(overrides(describe(topic("created")))).isEqualTo(wanted);

        create("altered", Map.of());
        wanted.forEach((key, value) -> join(alter(topic("altered"), key, value)));
        assertThat(overrides(describe(topic("altered")))).isEqualTo(wanted);
    }

    @Test
    void aThrottleIsDescribedOnlyWhileItIsSet() {
        for (String key : List.of(
                "leader.replication.throttled.rate",
                "follower.replication.throttled.rate",
                "replica.alter.log.dirs.io.max.bytes.per.second")) {
            for (String rate : List.of("123", "0")) {
                join(alter(BROKER, key, rate));
                assertThat(describe(BROKER).get(key))
                        .extracting(ConfigEntry::value)
                        .isEqualTo(rate);
            }
            join(alter(BROKER, key, null));
            assertThat(describe(BROKER).get(key)).isNull();
        }
    }

    @Test
    void aBrokerDescribesTheKeysThatToolsRead() {
        Config broker = describe(BROKER);

        assertThat(broker.get("broker.id")).extracting(ConfigEntry::value).isEqualTo("1");
        assertThat(broker.get("broker.id").type()).isEqualTo(ConfigEntry.ConfigType.INT);
        assertThat(broker.get("remote.log.storage.system.enable").value()).isEqualTo("false");
        assertThat(broker.get("authorizer.class.name").value()).isEmpty();
        for (String key : List.of("num.io.threads", "num.network.threads", "background.threads", "max.connections")) {
            assertThat(Integer.parseInt(broker.get(key).value())).isPositive();
        }
    }

    @Test
    void documentationIsGivenWhenAskedFor() throws Exception {
        create("documented", Map.of("internal.segment.bytes", "2000"));
        for (ConfigResource resource : List.of(topic("documented"), BROKER, group("documented"))) {
            assertThat(describe(resource, new DescribeConfigsOptions().includeDocumentation(true))
                            .entries())
                    .allSatisfy(entry ->
                            assertThat(entry.documentation()).as(entry.name()).isNotBlank());
            assertThat(describe(resource).entries()).allMatch(entry -> entry.documentation() == null);
        }
    }

    @Test
    void errorsHaveKafkasCodes() {
        assertThatThrownBy(() -> describe(topic(""))).hasCauseInstanceOf(InvalidTopicException.class);
        assertThatThrownBy(() -> describe(topic("(x)"))).hasCauseInstanceOf(InvalidTopicException.class);
        assertRefused(topic(""), "retention.ms", "1", InvalidRequestException.class, "topic");
        assertRefused(topic("(x)"), "retention.ms", "1", InvalidTopicException.class, "(x)");
        assertRefused(BROKER, "broker.id", "2", InvalidRequestException.class, "dynamically");
        assertRefused(ALL, "log.retention.ms", "x", InvalidRequestException.class, "must be");
    }

    @Test
    void aResourceWithConflictingConfigsFailsAlone() throws Exception {
        create("conflicting", Map.of("max.compaction.lag.ms", "1"));
        create("innocent", Map.of());
        var change = List.of(new AlterConfigOp(new ConfigEntry("min.compaction.lag.ms", "2"), OpType.SET));

        var results = admin.incrementalAlterConfigs(Map.of(topic("conflicting"), change, topic("innocent"), change))
                .values();

        results.get(topic("innocent")).get();
        assertThatThrownBy(results.get(topic("conflicting"))::get)
                .hasCauseInstanceOf(InvalidConfigurationException.class);
    }

    @Test
    void streamsGroupKeysAndClientMetricsAreRefusedAsSuch() {
        var metrics = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "all");

        assertRefused(
                group("app"),
                "streams.num.warmup.replicas",
                "5",
                InvalidConfigurationException.class,
                "group.protocol=streams");
        assertRefused(metrics, "interval.ms", "1000", InvalidRequestException.class, "client metrics");
        assertThatThrownBy(() -> describe(metrics)).hasMessageContaining("client metrics");
    }

    @Test
    void aGroupConfigNamesTheBrokerKeyOfItsDefault() {
        join(alter(group("synonyms"), "consumer.session.timeout.ms", "50000"));
        Config config = describe(group("synonyms"), new DescribeConfigsOptions().includeSynonyms(true));

        assertThat(config.get("consumer.session.timeout.ms").synonyms())
                .extracting(synonym -> synonym.source() + ":" + synonym.name() + "=" + synonym.value())
                .containsExactly(
                        "DYNAMIC_GROUP_CONFIG:consumer.session.timeout.ms=50000",
                        "DEFAULT_CONFIG:group.consumer.session.timeout.ms=45000");
        assertThat(config.get(DEAD_LETTERS).value()).isEmpty();
    }

    @Test
    void anInternalGroupConfigIsDescribedOnlyWhileItIsSet() {
        String key = "share.assignor.offload.enable";
        assertThat(describe(group("internal")).get(key)).isNull();

        join(alter(group("internal"), key, "false"));

        assertThat(describe(group("internal")).get(key).value()).isEqualTo("false");
    }

    @Test
    void aCompressedRecordAboveTheLimitIsRejected() throws Exception {
        create("limited", Map.of(DECOMPRESSED, "1024"));
        create("recompressed", Map.of(DECOMPRESSED, "1024", "compression.type", "lz4"));
        for (String topic : List.of("limited", "recompressed")) {
            assertThatThrownBy(() -> produce(topic, "gzip", 2_000))
                    .hasCauseInstanceOf(InvalidRecordException.class)
                    .hasMessageContaining(DECOMPRESSED);
            produce(topic, "gzip", 900, 900, 900);
            produce(topic, "none", 2_000);
        }
        join(alter(topic("limited"), DECOMPRESSED, null));
        produce("limited", "gzip", 2_000);

        join(alter(ALL, DECOMPRESSED, "1500"));
        assertThatThrownBy(() -> produce("limited", "zstd", 2_000)).hasCauseInstanceOf(InvalidRecordException.class);
        join(alter(ALL, DECOMPRESSED, null));
    }

    @Test
    void aDeadLetterTopicNeedsThePrefixAndIsCreatedIfBrokersSaySo() {
        join(alter(ALL, "errors.deadletterqueue.topic.name.prefix", "dlq."));
        assertRefused(group("workers"), DEAD_LETTERS, "failed", InvalidConfigurationException.class, "'dlq.'");
        join(alter(group("workers"), DEAD_LETTERS, "dlq.absent"));
        join(alter(ALL, "errors.deadletterqueue.auto.create.topics.enable", "true"));

        join(alter(group("workers"), DEAD_LETTERS, "dlq.workers"));

        assertThat(overrides(describe(topic("dlq.workers"))))
                .isEqualTo(Map.of("errors.deadletterqueue.group.enable", "true"));
        assertThat(join(admin.listTopics().names())).doesNotContain("dlq.absent");
    }

    @Test
    void aNodeWorksWithValuesAtTheEndsOfKafkasRanges() throws Exception {
        Map<String, String> settings = Map.of(
                "group.min.session.timeout.ms", "0",
                "offsets.topic.num.partitions", "1",
                "log.cleaner.threads", "0",
                "log.cleanup.policy", "",
                "log.retention.check.interval.ms", "9223372036854775807",
                "message.max.bytes", "500",
                "replica.lag.time.max.ms", "9223372036854775807",
                "broker.session.timeout.ms", "2147483647",
                "leader.imbalance.check.interval.seconds", "9223372036854775807",
                "producer.id.expiration.ms", "1");
        try (InProcessCluster node = InProcessCluster.ofNodes(1, settings).start();
                var producer = producer(node, "none");
                var consumer = new KafkaConsumer<>(
                        Map.of(
                                "bootstrap.servers", node.address(1),
                                "group.id", "brief",
                                "session.timeout.ms", "5000",
                                "auto.offset.reset", "earliest"),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            producer.send(new ProducerRecord<>("small", new byte[100])).get();
            assertThatThrownBy(producer.send(new ProducerRecord<>("small", new byte[600]))::get)
                    .hasMessageContaining("500");
            consumer.subscribe(List.of("small"));
            Await.until(
                    "the record arrives",
                    KafkaScript.TIMEOUT,
                    () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(InProcessCluster node, String codec) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", node.address(1), "compression.type", codec, "linger.ms", "50"),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    private static void produce(String topic, String codec, int... sizes) throws Exception {
        try (var producer = producer(NODE, codec)) {
            var sent = IntStream.of(sizes)
                    .mapToObj(size -> producer.send(new ProducerRecord<>(topic, new byte[size])))
                    .toList();
            for (var result : sent) {
                result.get();
            }
        }
    }

    private static void assertRefused(
            ConfigResource resource, String key, String value, Class<? extends Exception> error, String text) {
        assertThatThrownBy(() -> join(alter(resource, key, value)))
                .hasCauseInstanceOf(error)
                .hasMessageContaining(text);
    }

    private static Map<String, String> overrides(Config config) {
        return config.entries().stream()
                .filter(entry -> entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    }

    private static Config create(String topic, Map<String, String> configs) throws Exception {
        return admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs)))
                .config(topic)
                .get();
    }

    private static KafkaFuture<Void> alter(ConfigResource resource, String key, @Nullable String value) {
        var change = new AlterConfigOp(new ConfigEntry(key, value), value == null ? OpType.DELETE : OpType.SET);
        return admin.incrementalAlterConfigs(Map.of(resource, List.of(change)))
                .values()
                .get(resource);
    }

    private static Config describe(ConfigResource resource) {
        return describe(resource, new DescribeConfigsOptions());
    }

    private static Config describe(ConfigResource resource, DescribeConfigsOptions options) {
        return join(admin.describeConfigs(List.of(resource), options).values().get(resource));
    }

    private static ConfigResource topic(String name) {
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    private static ConfigResource group(String name) {
        return new ConfigResource(ConfigResource.Type.GROUP, name);
    }

    private static <T> T join(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
