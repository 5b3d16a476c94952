package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.sim.client.TopicPlan;
import io.flotilla.sim.node.Node;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A broker with two disks is stopped, and starts with an empty one in place of the second. */
class ReplacedDiskTest {
    private static final int PARTITIONS = 12;

    private final QueueFixture fixture = new QueueFixture(2);
    private final Node node = fixture.cluster.machines().get(0);

    @ParameterizedTest
    @EnumSource(Durability.class)
    void onlyTheLogsOfThatDiskAreLost(Durability durability) {
        fixture.operator.want(new TopicPlan(QueueFixture.QUEUE, PARTITIONS, 1, 1, durability));
        fixture.run(Duration.ofSeconds(3));
        fixture.publish(IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> QueueFixture.job("a").setPartition(partition))
                .toArray(PublishRecord.Builder[]::new));
        Set<PartitionId> kept = Set.copyOf(node.drives().get(0).partitions());
        Set<PartitionId> lost = Set.copyOf(node.drives().get(1).partitions());
        node.shutDown();
        fixture.runUntil(Duration.ofMinutes(1), () -> !node.running());

        node.drives().get(1).replace(Optional.empty());
        node.start();
        fixture.afterEachEvent =
                () -> assertThat(lost).noneMatch(id -> state(id).hasLeader());
        fixture.run(Duration.ofSeconds(5));

        assertThat(kept).hasSize(2).allMatch(id -> state(id).leader() == node.id(), "has its leader");
        assertThat(lost)
                .hasSize(2)
                .allMatch(id -> state(id).replica(node.id()).orElseThrow().lost(), "is lost");
        assertThat(node.replicas())
                .filteredOn(replica -> kept.contains(replica.partition()))
                .extracting(replica -> replica.stored().end())
                .containsExactly(1L, 1L);
    }

    private PartitionState state(PartitionId id) {
        return fixture.cluster.image().topics().partition(id).orElseThrow();
    }
}
