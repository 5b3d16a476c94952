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
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1);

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

    private static String incompressible() {
        byte[] bytes = new byte[10_000];
        new Random(1).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
