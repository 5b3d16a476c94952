package io.flotilla.conformance;

import static io.flotilla.conformance.KafkaScript.TIMEOUT;
import static io.flotilla.conformance.SessionClient.IDS_VERSION;
import static io.flotilla.conformance.SessionClient.NAMES_VERSION;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Fetch session cases that {@link FetchSessionScript} cannot cover: replicas, ACLs, limits and Kafka's consumer. */
class KafkaFetchSessionTest {
    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(LEADER), List.of(LEADER), List.of(LEADER, FOLLOWER), false),
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true",
                    "network.memory.max.bytes", Integer.toString(64 << 20)));

    private static Admin admin;

    /** This log is the only way to tell whether Kafka's consumer still uses its first session. */
    private final Logger handlerLogger = (Logger) LoggerFactory.getLogger(FetchSessionHandler.class);

    private final List<String> handlerLog = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            handlerLog.add(event.getFormattedMessage());
        }
    };

    @BeforeAll
    static void connect() {
        admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.address(LEADER)));
    }

    @AfterAll
    static void disconnect() {
        admin.close();
    }

    @BeforeEach
    void captureHandlerLog() {
        appender.start();
        handlerLogger.addAppender(appender);
        handlerLogger.setAdditive(false);
        handlerLogger.setLevel(Level.DEBUG);
    }

    @AfterEach
    void nothingFailed() {
        handlerLogger.setLevel(null);
        handlerLogger.setAdditive(true);
        handlerLogger.detachAppender(appender);
        assertThat(CLUSTER.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void theConsumerKeepsItsSessionThroughNewAssignmentsAndALeaderChange() throws Exception {
        List<TopicPartition> all = create("kept", 4);
        long before = metric("fetch_session_partitions");
        try (var consumer = consumer()) {
            consumer.assign(all.subList(0, 2));
            assertRoundTrip(consumer, all.get(1), 0);
            awaitCached(consumer, before + 2);

            consumer.assign(all);
            assertRoundTrip(consumer, all.get(3), 0);
            awaitCached(consumer, before + 4);

            consumer.assign(List.of(all.get(0), all.get(2), all.get(3)));
            awaitCached(consumer, before + 3);

            moveLeader(all.get(3));
            assertRoundTrip(consumer, all.get(3), 1);
            assertRoundTrip(consumer, all.get(2), 0);
            awaitCached(consumer, before + 2);
            assertThat(sessionsCreated()).isEqualTo(1);
            assertThat(handlerLog).noneMatch(line -> line.contains("invalid") || line.contains("unable"));
        }
        Await.until("the consumer has closed its session", TIMEOUT, () -> metric("fetch_session_partitions") == before);
    }

    @Test
    void theConsumerLosesNothingWhenItsSessionIsEvicted() throws Exception {
        List<TopicPartition> all = create("evicted", 3);
        long before = metric("fetch_session_partitions");
        long evictions = metric("fetch_session_evictions_total");
        try (var consumer = consumer();
                var filler = new SessionClient(CLUSTER.address(LEADER), NAMES_VERSION)) {
            consumer.assign(all.subList(0, 2));
            assertRoundTrip(consumer, all.get(0), 0);
            awaitCached(consumer, before + 2);
            long free = metric("fetch_session_partitions_limit") - before - 2;
            for (int i = 1; i <= free; i++) {
                filler.add("evicted", -i, 0);
                if (i % 9_000 == 0 || i == free) {
                    filler.fetch();
                }
            }

            consumer.assign(all);
            assertRoundTrip(consumer, all.get(2), 0);
            assertRoundTrip(consumer, all.get(0), 1);
            assertThat(handlerLog).anyMatch(line -> line.contains("FETCH_SESSION_ID_NOT_FOUND"));
            assertThat(metric("fetch_session_evictions_total")).isEqualTo(evictions + 1);

            filler.at(filler.id, -1).fetch();
            awaitCached(consumer, before + 3);
            assertRoundTrip(consumer, all.get(0), 2);
        }
        Await.until("the consumer has closed its session", TIMEOUT, () -> metric("fetch_session_partitions") == before);
    }

    @Test
    void everyReplicatedAppendEndsALongPollAndIsVisibleOnceAcknowledged() throws Exception {
        List<TopicPartition> all = create("woken", 2);
        try (var client = idleSession(all);
                var impatient = new SessionClient(CLUSTER.address(LEADER), IDS_VERSION)) {
            for (int offset = 0; offset < 20; offset++) {
                String expected = "[woken-1 0.." + (offset + 1) + " @" + offset + "]";
                client.add("woken", 1, offset).longPoll(1).send();
                produce(all.get(1));
                assertThat(impatient.at(0, -1).add("woken", 1, offset).fetch()).isEqualTo("no session " + expected);
                assertThat(client.receive()).isEqualTo("same " + expected);
            }
        }
    }

    @Test
    void minBytesAddsUpOverPartitions() throws Exception {
        List<TopicPartition> all = create("summed", 3);
        try (var client = idleSession(all)) {
            client.longPoll(300).send();
            produce(all.get(2));
            produce(all.get(0));
            assertThat(client.receive()).isEqualTo("same [summed-0 0..1 @0, summed-2 0..1 @0]");
        }
    }

    @Test
    void aLeaderChangeOrADeletionEndsALongPoll() throws Exception {
        List<TopicPartition> all = create("moved", 2);
        try (var client = idleSession(all)) {
            client.longPoll(1).send();
            moveLeader(all.get(0));
            assertThat(client.receive()).isEqualTo("same [moved-0 NOT_LEADER_OR_FOLLOWER]");

            client.forget("moved", 0).longPoll(1).send();
            admin.deleteTopics(List.of("moved")).all().get();
            assertThat(client.receive()).matches("same \\[moved-1 (UNKNOWN_TOPIC_ID|NOT_LEADER_OR_FOLLOWER)]");
        }
    }

    @Test
    void idlePartitionInASessionReturnsAnAuthorizationErrorWhileReadIsDenied() throws Exception {
        List<TopicPartition> all = create("revoked", 1);
        var topic = new ResourcePattern(ResourceType.TOPIC, "revoked", PatternType.LITERAL);
        var writeOnly = new AclBinding(
                topic, new AccessControlEntry("User:ANONYMOUS", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
        try (var client = idleSession(all)) {
            client.longPoll(1).send();
            admin.createAcls(List.of(writeOnly)).all().get();
            assertThat(client.receive()).isEqualTo("same [revoked-0 TOPIC_AUTHORIZATION_FAILED]");
            produce(all.get(0));
            assertThat(client.fetch()).isEqualTo("same [revoked-0 TOPIC_AUTHORIZATION_FAILED]");

            admin.deleteAcls(List.of(writeOnly.toFilter())).all().get();
            Await.until("the ACL is gone", TIMEOUT, () -> client.fetch().equals("same [revoked-0 0..1 @0]"));
        }
    }

    @Test
    void aConnectionThatClosesDuringALongPollEndsItsSession() throws Exception {
        List<TopicPartition> all = create("closed", 1);
        long before = metric("fetch_sessions");
        try (var client = idleSession(all)) {
            assertThat(metric("fetch_sessions")).isEqualTo(before + 1);
            client.longPoll(1).send();
        }
        Await.until("the session is gone", TIMEOUT, () -> metric("fetch_sessions") == before);
    }

    /** Creates a topic whose partitions are all led by LEADER and replicated to FOLLOWER. */
    private static List<TopicPartition> create(String topic, int partitions) throws Exception {
        var replicas = IntStream.range(0, partitions)
                .boxed()
                .collect(Collectors.toMap(i -> i, i -> List.of(LEADER, FOLLOWER)));
        admin.createTopics(List.of(new NewTopic(topic, replicas))).all().get();
        CLUSTER.awaitFullIsr();
        return IntStream.range(0, partitions)
                .mapToObj(i -> new TopicPartition(topic, i))
                .toList();
    }

    private static SessionClient idleSession(List<TopicPartition> partitions) throws IOException {
        var client = new SessionClient(CLUSTER.address(LEADER), IDS_VERSION);
        partitions.forEach(partition -> client.add(partition.topic(), partition.partition(), 0));
        assertThat(client.fetch()).startsWith("new");
        Await.until("the session is idle", TIMEOUT, () -> client.fetch().equals("same []"));
        return client;
    }

    private static void moveLeader(TopicPartition partition) throws Exception {
        var reversed = new NewPartitionReassignment(List.of(FOLLOWER, LEADER));
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(reversed)))
                .all()
                .get();
        Await.until("the follower leads", TIMEOUT, () -> {
            admin.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                    .partitions()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
            return CLUSTER.leader(partition.topic(), partition.partition()) == FOLLOWER;
        });
    }

    private static void produce(TopicPartition partition) {
        Await.until("the record is acknowledged", TIMEOUT, () -> {
            String leader = CLUSTER.address(CLUSTER.leader(partition.topic(), partition.partition()));
            return SessionClient.produce(leader, partition.topic(), partition.partition()) == Errors.NONE;
        });
    }

    private static KafkaConsumer<byte[], byte[]> consumer() {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", CLUSTER.address(LEADER), "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50);
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static void assertRoundTrip(KafkaConsumer<byte[], byte[]> consumer, TopicPartition partition, long offset) {
        produce(partition);
        List<String> received = new ArrayList<>();
        Await.until("the record has arrived", TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100))
                    .forEach(record -> received.add(record.partition() + "@" + record.offset()));
            return !received.isEmpty();
        });
        assertThat(received).containsExactly(partition.partition() + "@" + offset);
    }

    private static void awaitCached(KafkaConsumer<byte[], byte[]> consumer, long partitions) {
        Await.until("the broker caches " + partitions + " partitions", TIMEOUT, () -> {
            assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();
            return metric("fetch_session_partitions") == partitions;
        });
    }

    private long sessionsCreated() {
        return handlerLog.stream()
                .filter(line -> line.contains("Node " + LEADER + " sent a full fetch response that created"))
                .count();
    }

    private static long metric(String name) {
        URI metrics = URI.create("http://" + CLUSTER.layout().http(LEADER) + "/metrics");
        return HTTP.sendAsync(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofString())
                .join()
                .body()
                .lines()
                .filter(line -> line.matches("flotilla_" + name + "[ {].*"))
                .map(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .findFirst()
                .orElseThrow();
    }
}
