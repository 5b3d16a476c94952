package io.flotilla.quorum.command.admin;

import static io.flotilla.quorum.command.Operations.deleting;
import static io.flotilla.quorum.command.Operations.groupConfig;
import static io.flotilla.quorum.command.Operations.topicConfig;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.Queues;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.quorum.command.MirrorOperations;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The controller keeps a topic retained for the queues that are bound to it. */
class QueueBindingTest {
    private static final String SOURCE = "share.source.topic";
    private static final String RETAINED = "retention.share.groups";

    private final TestCluster cluster = TestCluster.of(1);

    @Test
    void bindingAndUnbindingChangeTheListInOneRevisionAndLeaveOtherGroups() {
        cluster.topic("orders", Map.of(RETAINED, "audit"), 1);
        int revisions = cluster.history.size();

        alter(groupConfig("eu", SOURCE, "orders"));
        alter(groupConfig("us", SOURCE, "orders"));
        assertThat(retainedFor("orders")).containsExactly("audit", "eu", "us");

        alter(deleting(groupConfig("eu", SOURCE, "")));
        assertThat(retainedFor("orders")).containsExactly("audit", "us");
        assertThat(cluster.history).hasSize(revisions + 3);
    }

    @Test
    void listIsRemovedWithTheLastQueue() {
        var orders = cluster.topic("orders", Map.of(), 1);
        alter(groupConfig("eu", SOURCE, "orders"));

        alter(deleting(groupConfig("eu", SOURCE, "")));

        assertThat(cluster.topicImage(orders).configs()).doesNotContainKey(RETAINED);
    }

    @Test
    void listThatOmitsABoundQueueIsRefused() {
        cluster.topic("orders", Map.of(RETAINED, "audit"), 1);
        alter(groupConfig("eu", SOURCE, "orders"));

        assertThat(error(cluster, topicConfig("orders", RETAINED, "us"))).contains("must include queue 'eu'");
        assertThat(error(cluster, deleting(topicConfig("orders", RETAINED, ""))))
                .contains("must include queue 'eu'");
        assertThat(retainedFor("orders")).containsExactly("audit", "eu");

        alter(topicConfig("orders", RETAINED, "us,eu"));
        assertThat(retainedFor("orders")).containsExactly("us", "eu");
    }

    @Test
    void sourceThatIsCreatedLaterIsRetainedForItsQueues() {
        alter(groupConfig("eu", SOURCE, "orders"));

        cluster.topic("orders", Map.of(RETAINED, "audit"), 1);
        cluster.topic("other", Map.of(), 1);

        assertThat(retainedFor("orders")).containsExactly("audit", "eu");
        assertThat(retainedFor("other")).isEmpty();
    }

    @Test
    void queueKeepsItsSourceWhileItsTopicExists() {
        alter(groupConfig("eu", SOURCE, "orders"));
        alter(groupConfig("eu", "share.filter", "region = 'eu'"));
        cluster.topic("eu", Map.of(RETAINED, "eu"), 1);

        assertThat(error(cluster, groupConfig("eu", SOURCE, "other"))).contains("would lose its unfinished jobs");
        assertThat(error(cluster, deleting(groupConfig("eu", SOURCE, "")))).contains("would lose its unfinished jobs");
    }

    @Test
    void mirroredQueueFollowsANewBindingOfItsOriginal() {
        var mirror = new MirrorOperations("old", "flotilla");
        alter(groupConfig("eu", SOURCE, "orders"));
        cluster.accepted(mirror.create());
        var original = MirrorOperations.source(cluster, "eu", 1, 1);
        original.getTopicBuilder().putConfigs(RETAINED, "eu");
        cluster.accepted(mirror.sync(original));
        assertThat(retainedFor("eu")).containsExactly("eu");

        alter(groupConfig("eu", SOURCE, "other"));

        assertThat(Queues.source(cluster.image(), "eu")).isEqualTo("other");
    }

    @Test
    void mirroredSourceKeepsTheListOfItsOriginal() {
        var mirror = new MirrorOperations("old", "flotilla");
        cluster.accepted(mirror.create());
        var original = MirrorOperations.source(cluster, "orders", 1, 1);
        original.getTopicBuilder().putConfigs(RETAINED, "eu");
        cluster.accepted(mirror.sync(original));
        alter(groupConfig("eu", SOURCE, "orders"));

        alter(deleting(groupConfig("eu", SOURCE, "")));

        assertThat(retainedFor("orders")).containsExactly("eu");
    }

    @Test
    void topicTakesAtMost64QueuesOrGroups() {
        String groups = IntStream.range(0, 63).mapToObj(n -> "g" + n).collect(Collectors.joining(","));
        cluster.topic("orders", Map.of(RETAINED, groups), 1);
        alter(groupConfig("eu", SOURCE, "orders"));

        assertThat(error(cluster, groupConfig("us", SOURCE, "orders"))).contains("64 queues or groups");
        assertThat(cluster.image().groupOverrides("us")).isEmpty();
        alter(groupConfig("g0", SOURCE, "orders"));
        assertThat(retainedFor("orders")).hasSize(64);
    }

    @ParameterizedTest
    @CsvSource({"eu, eu, its own topic", "eu, eu.dlq, its own topic", "eu.dlq, orders, no queue can have the name"})
    void impossibleBindingIsRefused(String group, String source, String message) {
        assertThat(error(cluster, groupConfig(group, SOURCE, source))).contains(message);
    }

    @ParameterizedTest
    @CsvSource({"share.source.topic, orders", "share.paused, true"})
    void configNeedsItsFeatureLevel(String key, String value) {
        TestCluster old = TestCluster.atLevel(FeatureRange.BOUND_QUEUES - 1, 1);

        assertThat(error(old, groupConfig("eu", key, value))).contains("feature level 18");
        assertThat(old.image().groupConfigs()).isEmpty();
        alter(groupConfig("eu", key, value));
    }

    private List<String> retainedFor(String topic) {
        return Queues.retainingGroups(
                cluster.image().topics().named(topic).orElseThrow().configs());
    }

    private void alter(AdministrativeOperation.Builder operation) {
        assertThat(error(cluster, operation)).isEmpty();
    }

    private static String error(TestCluster cluster, AdministrativeOperation.Builder operation) {
        return Operations.run(cluster, operation)
                .getAlterConfigs()
                .getResults(0)
                .getError()
                .getMessage();
    }
}
