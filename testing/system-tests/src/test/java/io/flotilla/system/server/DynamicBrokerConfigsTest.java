package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.client.AcknowledgeType;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.Queues;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Dynamic broker configs take effect without a restart, and outlast one. */
class DynamicBrokerConfigsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ConfigResource ALL = ConfigResource.allBrokers();
    private static final ConfigResource BROKER = ConfigResource.broker(2);

    /** Node 1 is the controller, and node 2 the broker. */
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(2), false),
            Map.of(
                    "log.cleanup.policy",
                    "compact,delete",
                    "log.retention.bytes",
                    "1",
                    "log.retention.check.interval.ms",
                    "50",
                    "log.cleaner.backoff.ms",
                    "50",
                    "log.cleaner.min.cleanable.ratio",
                    "0",
                    "controlled.shutdown.enable",
                    "false"));

    @Test
    void logDefaultsOverrideTheFileFromTheStartOfABroker() throws Exception {
        CLUSTER.createTopic(new NewTopic("kept", 1, 1));
        alter(ALL, "log.cleanup.policy=delete", "log.retention.bytes=0", "log.segment.bytes=1048576");
        alter(BROKER, "log.retention.bytes=-1");
        fillSegments("kept");

        CLUSTER.stop(2, 1);
        CLUSTER.node(2).start(); // without metadata
        Awaitility.await().during(Duration.ofSeconds(1)).atMost(TIMEOUT).until(CLUSTER.node(2)::isRunning);
        CLUSTER.node(1).start();
        CLUSTER.awaitNodeReady(2);
        CLUSTER.createTopic(new NewTopic("expired", 1, 1).withConfigs(Map.of("retention.bytes", "0")));
        fillSegments("expired");
        Await.until("retention has run", TIMEOUT, () -> logStart("expired") > 0);
        assertThat(firstOffset("kept")).isZero();

        alter(BROKER, "log.cleanup.policy=compact", "log.cleaner.threads=2");
        Await.until("the restarted cleaners compact", TIMEOUT, () -> firstOffset("kept") > 0);
        alter(BROKER, "log.cleanup.policy", "log.retention.bytes");
        Await.until("the cluster default applies", TIMEOUT, () -> logStart("kept") > 0);
    }

    @Test
    void aLimitThatAdmitsNoClientCanBeRemovedFromTheBrokersHost() {
        assertThatThrownBy(() -> alter(ALL, "max.connections.per.ip=0")).hasMessageContaining("overrides");
        for (String limit : List.of("max.connections.per.ip.overrides=localhost:0", "max.connections=0")) {
            String key = limit.substring(0, limit.indexOf('='));
            alter(ALL, limit);
            Await.until("new connections are refused", TIMEOUT, () -> connect().contains(key + "=0"));
            try (var operator = new Admin(CLUSTER.config(Map.of()))) {
                operator.alterConfigs(Map.of(ALL, List.of(ConfigChange.delete(key))))
                        .forEach(OperationResult::orThrow);
            }
            Await.until("new connections are served", TIMEOUT, () -> connect().isEmpty());
        }
    }

    @Test
    void publishFollowsTheLeadersOwnBatchLimit() {
        CLUSTER.createTopic(new NewTopic("published", 1, 1).withConfigs(Map.of("cleanup.policy", "delete")));
        try {
            alter(BROKER, "message.max.bytes=3000000");
            Await.until("a larger record is accepted", TIMEOUT, () -> publishes("published", 1, 2_000_000));
            alter(BROKER, "message.max.bytes=10000");
            Await.until("the lower limit applies", TIMEOUT, () -> !publishes("published", 1, 20_000));
            Await.until("batches are split to fit", TIMEOUT, () -> publishes("published", 10, 6_000));
        } finally {
            alter(BROKER, "message.max.bytes");
        }
    }

    @Test
    void aLargeJobOutlastsTheLimitThatAdmittedIt() {
        int bytes = 17 << 20;
        try (var client = new StubClient(CLUSTER.address(2))) {
            alter(BROKER, "message.max.bytes=33554432");
            var queues = QueuesServiceGrpc.newBlockingStub(client.channel());
            var unused = queues.createQueue(CreateQueueRequest.newBuilder()
                    .setName("jobs")
                    .setPartitions(1)
                    .putConfigs("cleanup.policy", "delete")
                    .build());
            try (var producer =
                    new Producer(CLUSTER.config(Map.of("max.request.size", "20000000", "compression.type", "none")))) {
                byte[] value = new byte[bytes];
                new Random(1).nextBytes(value);
                producer.send(new ProducerRecord("jobs", new byte[1], value)).join();
            }
        } finally {
            alter(BROKER, "message.max.bytes");
        }
        for (String queue : List.of("jobs", Queues.deadLetters("jobs"))) {
            try (var consumer = new QueueConsumer(CLUSTER.config(Map.of("group.id", queue)))) {
                consumer.subscribe(List.of(queue));
                var job = consumer.poll(TIMEOUT).get(0);
                assertThat(Objects.requireNonNull(job.value()).length).isEqualTo(bytes);
                consumer.acknowledge(job, queue.equals("jobs") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
                consumer.commitSync();
            }
        }
    }

    @Test
    void aConnectionLimitIsCappedAtWhatTheBrokerCanHold() {
        alter(BROKER, "max.connections=2147483647");
        Await.until(
                "the cap is logged",
                TIMEOUT,
                () -> CLUSTER.log().stream()
                        .anyMatch(line -> line.contains("max.connections=2147483647 is capped at")));
        alter(BROKER, "max.connections");
    }

    @Test
    void eachStaticKeyGetsARemedyWithoutItsValue() {
        assertThatThrownBy(() -> alter(BROKER, "listener.name.client.ssl.keystore.password=hunter2"))
                .hasMessageContaining("reloaded")
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> alter(ALL, "num.io.threads=4")).hasMessageContaining("restart");
        assertThatThrownBy(() -> alter(ALL, "log.retention.hours=4")).hasMessageContaining("use log.retention.ms");
        assertThatThrownBy(
                        () -> alter(ALL, "log.cleaner.min.compaction.lag.ms=2", "log.cleaner.max.compaction.lag.ms=1"))
                .hasMessageContaining("is larger than");
    }

    @Test
    void logLevelsChangeOnlyForFlotillasOwnLoggers() {
        var loggers = ConfigResource.brokerLogger(2);
        var parent = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.flotilla");
        var before = parent.getLevel();
        try {
            alter(loggers, "root=TRACE", "io.flotilla.broker=ERROR");
            assertThat(LoggerFactory.getLogger("io.flotilla.server.Node").isTraceEnabled())
                    .isTrue();
            assertThat(LoggerFactory.getLogger("io.flotilla.broker.storage").isWarnEnabled())
                    .isFalse();
            for (String fixed :
                    List.of("io", "io.netty", "io.grpc", "org.apache.kafka", "org.apache.ratis", "io.flotilla.audit")) {
                assertThat(LoggerFactory.getLogger(fixed).isDebugEnabled()).isFalse();
                assertThatThrownBy(() -> alter(loggers, fixed + "=DEBUG")).hasMessageContaining("credentials");
            }
            alter(loggers, "io.flotilla.broker");
            assertThat(LoggerFactory.getLogger("io.flotilla.broker.storage").isTraceEnabled())
                    .isTrue();
        } finally {
            parent.setLevel(before);
        }
    }

    /** A key without a value is deleted. Returns once the broker has applied the changes. */
    private static void alter(ConfigResource resource, String... configs) {
        List<ConfigChange> changes = Stream.of(configs)
                .map(config -> config.split("=", 2))
                .map(pair -> pair.length == 1 ? ConfigChange.delete(pair[0]) : ConfigChange.set(pair[0], pair[1]))
                .toList();
        CLUSTER.admin().alterConfigs(Map.of(resource, changes)).forEach(OperationResult::orThrow);
        CLUSTER.admin().describeConfigs(ALL);
    }

    /** False if the records are too large. */
    private static boolean publishes(String topic, int records, int bytes) {
        var record = PublishRecord.newBuilder()
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        var request = PublishRequest.newBuilder().setTopic(topic).addAllRecords(Collections.nCopies(records, record));
        try (var client = new StubClient(CLUSTER.address(2))) {
            return !client.streams().publish(request.build()).hasError();
        } catch (StatusRuntimeException e) {
            assertThat(e).hasMessageContaining("max.message.bytes");
            return false;
        }
    }

    /** The error of a call on a new connection; empty if it succeeds. */
    private static String connect() {
        try (var client = new StubClient(CLUSTER.address(2))) {
            var unused = client.metadata().describe(MetadataServiceDescribeRequest.getDefaultInstance());
            return "";
        } catch (StatusRuntimeException e) {
            return e.toString();
        }
    }

    private static void fillSegments(String topic) {
        try (var producer = new Producer(CLUSTER.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < 4; i++) {
                producer.send(new ProducerRecord(topic, new byte[1], new byte[600_000]))
                        .join();
            }
        }
    }

    private static long logStart(String topic) {
        try (var consumer = new Consumer(CLUSTER.config(Map.of()))) {
            return consumer.beginningOffsets(List.of(new TopicPartition(topic, 0)))
                    .values()
                    .iterator()
                    .next();
        }
    }

    private static long firstOffset(String topic) {
        try (var consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return consumer.poll(TIMEOUT).get(0).offset();
        }
    }
}
