package io.flotilla.system.grpc;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.system.support.StubQueue.OPT_IN;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static io.flotilla.system.support.StubQueue.headers;
import static io.flotilla.system.support.StubQueue.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Dead-letter topics that cannot take a record as it is. */
class DeadLetterTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found",
                    "true"));

    private static final String TOPIC_NAME = "errors.deadletterqueue.topic.name";

    @Test
    void recordsStayUntilTheTopicExistsAndHasOptedIn() {
        try (var queue = new StubQueue(CLUSTER, "kept")) {
            queue.publish("a", "b");
            queue.finish(2, ACKNOWLEDGE_TYPE_REJECT);
            Await.until(
                    "a warning",
                    TIMEOUT,
                    () -> CLUSTER.log().stream().anyMatch(line -> line.contains("'kept-dead' must exist")));
            assertThat(queue.state().deadLettering()).isEqualTo(2);

            assertThat(CLUSTER.admin().shareGroups().describeShareGroup("kept").warnings())
                    .singleElement()
                    .asString()
                    .contains("'kept-dead' must exist");

            queue.createDeadLetterTopic(Map.of());
            CLUSTER.admin().shareGroups().alterShareGroupOffsets("kept", Map.of(new TopicPartition("kept", 0), 0L));
            queue.finish(2, ACKNOWLEDGE_TYPE_REJECT); // a reloaded partition warns again
            Await.until(
                    "a second warning",
                    TIMEOUT,
                    () -> CLUSTER.log().stream()
                                    .filter(line -> line.contains("'kept-dead' must exist"))
                                    .count()
                            == 2);
            assertThat(queue.state().deadLettering()).isEqualTo(2);

            CLUSTER.admin()
                    .alterConfigs(Map.of(ConfigResource.topic("kept-dead"), List.of(ConfigChange.set(OPT_IN, "true"))));
            assertThat(queue.awaitDeadLetters(2))
                    .extracting(letter -> letter.getValue().toStringUtf8())
                    .containsExactly("a", "b");
            assertThat(queue.state().depth()).hasValue(0);
        }
    }

    @Test
    void recordThatIsTooLargeLosesOnlyItsOwnContent() {
        try (var queue = new StubQueue(CLUSTER, "large")) {
            queue.createDeadLetterTopic(Map.of(OPT_IN, "true", "max.message.bytes", "2000"));
            queue.publish("a", incompressible(), "c");

            queue.finish(3, ACKNOWLEDGE_TYPE_REJECT);

            List<ConsumedRecord> letters = queue.awaitDeadLetters(3);
            assertThat(letters)
                    .extracting(letter -> letter.getValue().toStringUtf8())
                    .containsExactly("a", "", "c");
            assertThat(headers(letters.get(1))).contains("__dlq.errors.offset=1");
        }
    }

    @Test
    void compactedTopicGetsAUniqueKeyForARecordWithoutOne() {
        try (var queue = new StubQueue(CLUSTER, "keyless")) {
            queue.createDeadLetterTopic(
                    Map.of(OPT_IN, "true", "cleanup.policy", "compact", "max.message.bytes", "2000"));
            queue.publishTo(
                    "keyless", record("a"), record("b").setKey(ByteString.copyFromUtf8("k")), record(incompressible()));

            queue.finish(3, ACKNOWLEDGE_TYPE_REJECT);

            assertThat(queue.awaitDeadLetters(3))
                    .allMatch(ConsumedRecord::hasValue, "is not a tombstone")
                    .extracting(letter -> letter.getKey().toStringUtf8() + "="
                            + letter.getValue().toStringUtf8())
                    .containsExactly("keyless:keyless:0:0=a", "k=b", "keyless:keyless:0:2=");
        }
    }

    @Test
    void topicThatCanNeverWorkIsRefused() {
        try (var queue = new StubQueue(CLUSTER, "never")) {
            queue.receive("never");
            assertThat(setDeadLetterTopic("never", "never")).contains("INVALID_CONFIG", "cycle");
            assertThat(setDeadLetterTopic("never", "__transaction_state")).contains("INVALID_CONFIG", "internal");
        }
    }

    @Test
    void recordDoesNotReturnToATopicThatItFailedIn() {
        try (var ping = new StubQueue(CLUSTER, "ping");
                var pong = new StubQueue(CLUSTER, "pong")) {
            setTopicConfig("ping", OPT_IN, "true");
            setTopicConfig("pong", OPT_IN, "true");
            ping.configure(TOPIC_NAME, "pong");
            pong.configure(TOPIC_NAME, "ping");
            ping.publish("circling");
            ping.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            pong.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            pong.publish("new");
            pong.finish(1, ACKNOWLEDGE_TYPE_REJECT);

            assertThat(StubQueue.describe(ping.receive("ping", 20_000))).containsExactly("new#1");
            Await.until("one stuck record", TIMEOUT, () -> pong.state().deadLettering() == 1);
        }
    }

    @Test
    void retainedRecordStaysUntilItsWholeCopyFitsAndHoldsUpNoOther() {
        try (var queue = new StubQueue(CLUSTER, "whole")) {
            setTopicConfig("whole", "retention.share.groups", "whole");
            queue.configure("errors.deadletterqueue.copy.record.enable", "false");
            queue.createDeadLetterTopic(Map.of(OPT_IN, "true", "max.message.bytes", "2000"));
            queue.publish("a", incompressible(), "c");

            queue.finish(3, ACKNOWLEDGE_TYPE_REJECT);
            assertThat(queue.awaitDeadLetters(2)).hasSize(2);
            assertThat(queue.state().deadLettering()).isOne();

            setTopicConfig("whole-dead", "max.message.bytes", "20000");
            assertThat(queue.awaitDeadLetters(3))
                    .extracting(letter -> letter.getValue().toStringUtf8())
                    .containsExactly("a", "c", incompressible());
        }
    }

    @Test
    void retainedRecordOfTwelveMebibytesIsCopied() {
        try (var queue = new StubQueue(CLUSTER, "huge")) {
            String batchMax = Integer.toString(16 << 20);
            setTopicConfig("huge", "retention.share.groups", "huge");
            setTopicConfig("huge", "max.message.bytes", batchMax);
            queue.createDeadLetterTopic(Map.of(OPT_IN, "true", "max.message.bytes", batchMax));
            queue.configure("share.delivery.count.limit", "2");
            queue.publish("x".repeat(12 << 20));
            for (int i = 0; i < 2; i++) { // a record that is too large for its consumer fails
                assertThatThrownBy(() -> queue.receive("huge", 20_000)).hasMessageContaining("max_message_bytes");
            }

            Await.until("a dead letter", TIMEOUT, () -> queue.state().deadLettered() == 1);
            try (var letters = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
                letters.assign(List.of(new TopicPartition("huge-dead", 0)));
                assertThat(letters.poll(TIMEOUT).iterator().next().value()).hasSize(12 << 20);
            }
        }
    }

    @Test
    void retainedRecordWaitsForADeadLetterTopic() {
        try (var queue = new StubQueue(CLUSTER, "held")) {
            setTopicConfig("held", "retention.share.groups", "held");
            queue.publish("before");
            queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            queue.configure(TOPIC_NAME, "");
            queue.publish("after");
            queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);

            assertThat(queue.state().deadLettering()).isEqualTo(2);
            assertThat(CLUSTER.admin().shareGroups().describeShareGroup("held").warnings())
                    .singleElement()
                    .asString()
                    .contains(TOPIC_NAME);

            queue.createDeadLetterTopic(Map.of(OPT_IN, "true"));
            queue.configure(TOPIC_NAME, "held-dead");
            assertThat(queue.awaitDeadLetters(2)).hasSize(2);
        }
    }

    @Test
    void deadLetterOfAQueueSurvivesARejectAndATtl() {
        try (var letters = new StubQueue(CLUSTER, "jobs.dlq")) {
            setTopicConfig("jobs.dlq", "retention.share.groups", "jobs.dlq");
            letters.configure(TOPIC_NAME, "");
            letters.publish("a");
            List<ReceivedRecord> held = letters.receive("jobs.dlq", 20_000);
            letters.configure("share.record.ttl.ms", "0");
            for (int i = 0; i < 2; i++) {
                assertThat(letters.acknowledge(held, ACKNOWLEDGE_TYPE_REJECT, ""))
                        .isEmpty();
            }

            assertThat(letters.state().dropped()).isZero();
            assertThat(StubQueue.describe(letters.receive("jobs.dlq", 20_000))).containsExactly("a#2");
        }
    }

    @Test
    void droppedRecordsAreLoggedButNotOneByOne() {
        try (var queue = new StubQueue(CLUSTER, "implicit")) {
            queue.configure(TOPIC_NAME, "");
            for (int i = 0; i < 10; i++) {
                queue.publish("a");
                queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);
            }

            assertThat(queue.state().dropped()).isEqualTo(10);
            assertThat(CLUSTER.log().stream().filter(line -> line.contains("Dropped 1 failed records of implicit-0")))
                    .hasSizeBetween(1, 5)
                    .first()
                    .asString()
                    .contains("offset 0 (rejected)", TOPIC_NAME);
        }
    }

    @Test
    void missingTopicShowsInTheMetricsOfTheAlert() {
        try (var queue = new StubQueue(CLUSTER, "misspelt")) {
            queue.publish("a");
            queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);

            Scrape scrape = Scrape.of(CLUSTER.layout().http(1));
            String labels = "{group=\"misspelt\",partition=\"0\",topic=\"misspelt\"}";
            assertThat(scrape.value("flotilla_share_group_dead_letters_blocked" + labels))
                    .isOne();
            assertThat(scrape.value("flotilla_share_group_dead_lettering" + labels))
                    .isOne();
        }
    }

    @Test
    void recordsMoveOnlyWhileThePrincipalThatConfiguredItMayWrite() {
        try (var queue = new StubQueue(CLUSTER, "revoked")) {
            queue.createDeadLetterTopic(Map.of(OPT_IN, "true"));
            queue.publish("a");
            whileDenied(AclOperation.WRITE, Resource.topic("revoked-dead"), () -> {
                assertThat(setDeadLetterTopic("another", "revoked-dead")).contains("TOPIC_AUTHORIZATION_FAILED");
                queue.finish(1, ACKNOWLEDGE_TYPE_REJECT);
                Await.until(
                        "a warning",
                        TIMEOUT,
                        () -> CLUSTER.log().stream()
                                .anyMatch(line -> line.contains("lacks WRITE on topic 'revoked-dead'")));
                assertThat(queue.state().deadLettering()).isOne();
            });
            assertThat(queue.awaitDeadLetters(1)).hasSize(1);
        }
    }

    @Test
    void divertingAGroupsRecordsNeedsReadOnItsTopics() {
        try (var queue = new StubQueue(CLUSTER, "secret")) {
            queue.receive("secret");
            whileDenied(
                    AclOperation.READ,
                    Resource.topic("secret"),
                    () -> assertThat(setDeadLetterTopic("secret", "mine")).contains("TOPIC_AUTHORIZATION_FAILED"));
        }
    }

    @Test
    void retainingATopicForAGroupNeedsReadOnIt() {
        String key = "retention.share.groups";
        CLUSTER.createTopic(new NewTopic("ledger", 1, 1, Map.of(key, "payments"), Map.of()));
        CLUSTER.createTopic(new NewTopic("notes", 1, 1));
        whileDenied(AclOperation.READ, Resource.group("payments"), () -> {
            var topic = new NewTopic("drafts", 1, 1, Map.of(key, "payments"), Map.of());
            assertThatThrownBy(() ->
                            CLUSTER.admin().createTopics(List.of(topic)).get(0).orThrow())
                    .hasMessageContaining("READ on group 'payments'");
            assertThat(set(ConfigResource.topic("notes"), key, "editors, payments"))
                    .contains("GROUP_AUTHORIZATION_FAILED");
            setTopicConfig("ledger", key, "editors,payments");
        });
    }

    private static void whileDenied(AclOperation operation, Resource resource, Runnable checks) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        var denial = new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, operation, false);
        var security = CLUSTER.admin().security();
        security.createAcls(List.of(denial, new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.ALL, true)));
        assertThat(security.describeAcls(AclFilter.ANY)).contains(denial);
        checks.run();
        security.deleteAcls(List.of(AclFilter.of(denial)));
    }

    /** Returns the error, or an empty string. */
    private static String setDeadLetterTopic(String group, String topic) {
        return set(ConfigResource.group(group), TOPIC_NAME, topic);
    }

    private static void setTopicConfig(String topic, String key, String value) {
        assertThat(set(ConfigResource.topic(topic), key, value)).isEmpty();
    }

    private static String set(ConfigResource resource, String key, String value) {
        return CLUSTER.admin()
                .alterConfigs(Map.of(resource, List.of(ConfigChange.set(key, value))))
                .get(0)
                .error()
                .map(error -> error.code() + ": " + error.message())
                .orElse("");
    }

    private static String incompressible() {
        byte[] bytes = new byte[10_000];
        new Random(1).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
