package io.flotilla.system.grpc;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
import static io.flotilla.system.support.StubQueue.OPT_IN;
import static io.flotilla.system.support.StubQueue.TIMEOUT;
import static io.flotilla.system.support.StubQueue.headers;
import static io.flotilla.system.support.StubQueue.record;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.system.support.InProcessCluster;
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
    void recordsMoveOnlyWhileThePrincipalThatConfiguredItMayWrite() {
        try (var queue = new StubQueue(CLUSTER, "revoked")) {
            queue.createDeadLetterTopic(Map.of(OPT_IN, "true"));
            queue.publish("a");
            whileDenied(AclOperation.WRITE, "revoked-dead", () -> {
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
                    "secret",
                    () -> assertThat(setDeadLetterTopic("secret", "mine")).contains("TOPIC_AUTHORIZATION_FAILED"));
        }
    }

    private static void whileDenied(AclOperation operation, String topic, Runnable checks) {
        var pattern = new ResourcePattern(Resource.Type.TOPIC, false, topic);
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
