package io.flotilla.sim.run;

import static io.flotilla.sim.run.QueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A partition that gets no more records is still compacted after {@code max.compaction.lag.ms}. */
@Tag("system")
class IdleCompactionTest {
    private final QueueFixture fixture = new QueueFixture();

    @ParameterizedTest
    @EnumSource(Durability.class)
    void everyReplicaRemovesOverwrittenValuesAfterTheLag(Durability durability) {
        createTopic(durability);
        fixture.configureTopic(QUEUE, "max.compaction.lag.ms", "15000");
        overwrite(3);

        fixture.run(Duration.ofSeconds(12));
        assertThat(recordsByReplica()).containsExactly(3, 3, 3);

        awaitOneRecord();
        overwrite(1);
        awaitOneRecord();
    }

    @Test
    void lagAppliesToRecordsFromBeforeARestart() {
        createTopic(Durability.SYNCED);
        overwrite(3);
        fixture.cluster.machines().forEach(Node::kill);
        fixture.cluster.machines().forEach(Node::start);
        fixture.run(Duration.ofSeconds(12));
        assertThat(recordsByReplica()).containsExactly(3, 3, 3);

        fixture.configureTopic(QUEUE, "max.compaction.lag.ms", "1000");

        awaitOneRecord();
    }

    private void createTopic(Durability durability) {
        fixture.operator.want(new TopicPlan(QUEUE, 1, 3, 2, durability));
        fixture.run(Duration.ofSeconds(3));
        fixture.configureTopic(QUEUE, "cleanup.policy", "compact");
        fixture.configureTopic(QUEUE, "min.cleanable.dirty.ratio", "1");
    }

    private void overwrite(int times) {
        for (int i = 0; i < times; i++) {
            fixture.publish(QueueFixture.job("value" + i).setKey(ByteString.copyFromUtf8("user")));
        }
    }

    private void awaitOneRecord() {
        fixture.runUntil(Duration.ofSeconds(25), () -> recordsByReplica().equals(List.of(1, 1, 1)));
        assertThat(recordsByReplica()).containsExactly(1, 1, 1);
    }

    private List<Integer> recordsByReplica() {
        return fixture.cluster.machines().stream()
                .flatMap(node -> node.replicas().stream())
                .map(replica -> replica.stored().batches().stream()
                        .mapToInt(batch -> batch.view().recordCount())
                        .sum())
                .toList();
    }
}
