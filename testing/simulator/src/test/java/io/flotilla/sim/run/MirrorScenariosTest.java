package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.DeadLetterPolicy;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.sim.mirror.MirrorOperator;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mirror of the model source on three simulated nodes, without faults. */
@Tag("system")
class MirrorScenariosTest {
    private static final PartitionId PARTITION = new PartitionId(MirrorOperator.TOPIC_ID, 0);

    private final QueueFixture nodes = new QueueFixture();
    private final MirrorOperator operator = new MirrorOperator(nodes.operator);
    private final SourceLog source = nodes.source.partitions().get(0);

    @Test
    void everyReplicaStartsAtTheSourcesLogStartEvenIfTheLeaderDiesOnTheWay() {
        long start = 100_000_000_000L;
        source.append(1, start, false);
        source.deleteBelow(start);
        create();
        nodes.runUntil(Duration.ofMinutes(1), () -> logs().anyMatch(log -> log.logEnd() > start / 2));
        Node leader = (Node) nodes.cluster.node(topic().partitions().get(0).leader());

        leader.powerOff();
        nodes.run(Duration.ofSeconds(15));
        leader.powerOn();
        leader.start();

        awaitCopy();
        assertThat(logs()).allMatch(log -> log.logStart() == start);
        assertThat(receiveAll()).containsExactly(start);
    }

    @Test
    void shareGroupSkipsFillersOfAnySize() {
        source.append(2, 0, true);
        source.endTransaction(false);
        source.append(1, 0, true);
        source.endTransaction(true);
        source.append(1, 5_000_000_000L, false);
        create();

        awaitCopy();

        assertThat(receiveAll()).containsExactly(3L, 5_000_000_005L);
    }

    @Test
    void sourceThatRewritesCopiedOffsetsStopsThePartition() {
        source.append(2, 0, false);
        source.append(2, 0, false);
        create();
        awaitCopy();

        source.truncate(2);
        source.append(5, 0, false);
        nodes.run(Duration.ofSeconds(15));

        assertThat(topic().mirror().orElseThrow().stopped()).containsKey(0);
        assertThat(logs().map(PartitionLog::logEnd)).containsExactly(4L, 4L, 4L);
    }

    @Test
    void compactedTailWithoutBatchesIsFilledButWithheldRecordsAreNot() {
        source.append(2, 0, false);
        source.append(3, 0, false);
        source.compactFrom(2);
        source.setWithheld(true);
        create(1, Map.of("cleanup.policy", "compact"));
        nodes.run(Duration.ofSeconds(15));
        assertThat(logs().map(PartitionLog::logEnd)).containsOnly(0L);

        source.setWithheld(false);
        awaitCopy();
        source.append(3, 0, false);
        source.compactFrom(0); // nothing is left to compare
        source.electLeader();

        awaitCopy();
        assertThat(receiveAll()).containsExactly(0L, 1L);
    }

    @Test
    void gapAfterALongPauseIsStoredBeforeItIsCopied() {
        source.append(2, 1, false);
        create(1, Map.of("cleanup.policy", "compact", "delete.retention.ms", "10000"));
        awaitCopy();
        nodes.run(Duration.ofSeconds(15));
        source.append(1, 1, false);
        awaitCopy();
        compactDuringPause(Duration.ofSeconds(3));
        awaitCopy();
        assertThat(topic().mirror().orElseThrow().mayLackTombstones()).isFalse();

        compactDuringPause(Duration.ofSeconds(15));
        nodes.runUntil(Duration.ofMinutes(1), () -> logs().anyMatch(log -> log.logEnd() == source.end()));

        assertThat(topic().mirror().orElseThrow().mayLackTombstones()).isTrue();
    }

    @Test
    void throttleThatDelaysTheNextFetchCanMissTombstones() {
        source.append(1, 0, false);
        create(1, Map.of("cleanup.policy", "compact", "delete.retention.ms", "10000"));
        awaitCopy();
        operator.setThrottle(4);
        nodes.run(Duration.ofSeconds(1));
        source.append(1, 0, false);
        awaitCopy();

        source.append(1, 1, false);
        awaitCopy();

        assertThat(topic().mirror().orElseThrow().mayLackTombstones()).isTrue();
    }

    @Test
    void newLeaderDoesNotTakeTheOldRecordsOfARecentCopyForLag() {
        source.append(1, 0, false);
        nodes.run(Duration.ofSeconds(60));
        create(1, Map.of("cleanup.policy", "compact", "delete.retention.ms", "50000"));
        awaitCopy();
        Node leader = (Node) nodes.cluster.node(topic().partitions().get(0).leader());

        leader.powerOff();
        source.append(1, 1, false);
        nodes.run(Duration.ofSeconds(15));
        leader.powerOn();
        leader.start();

        awaitCopy();
        assertThat(topic().mirror().orElseThrow().mayLackTombstones()).isFalse();
    }

    @Test
    void responseThatIsTooLargeStopsOnlyThePartitionWithTheLargeBatch() {
        source.append(1, 0, false);
        create(2, Map.of());
        awaitCopy();
        nodes.operator.reassign(
                ModelSource.TOPIC, 1, List.of(topic().partitions().get(0).leader()));
        nodes.run(Duration.ofSeconds(15));
        assertThat(topic().partitions().get(1).leader())
                .isEqualTo(topic().partitions().get(0).leader());

        nodes.source.partitions().get(1).append(5_000, 0, false);
        source.append(1, 0, false);
        nodes.run(Duration.ofSeconds(5));

        assertThat(topic().mirror().orElseThrow().stopped()).containsOnlyKeys(1);
        assertThat(topic().mirror().orElseThrow().stopped().get(1)).contains("offset 0", "too large");
        awaitCopy();
    }

    @Test
    void deadLetterWaitsForThePromotionOfItsTopic() {
        create();
        nodes.create();
        nodes.configureGroup(QueueFixture.QUEUE, "errors.deadletterqueue.topic.name", ModelSource.TOPIC);
        nodes.publish(QueueFixture.job("a"));
        assertThat(nodes.work(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT)).containsExactly("a");
        nodes.run(Duration.ofSeconds(3));
        assertThat(new DeadLetterPolicy(Authorizer.DISABLED, nodes.cluster.image(), QueueFixture.QUEUE)
                        .problem(List.of(QueueFixture.QUEUE))
                        .orElseThrow())
                .contains("mirror 'old'");
        assertThat(logs().map(PartitionLog::logEnd)).containsOnly(0L);

        operator.forcePromotion();
        nodes.run(Duration.ofSeconds(1));
        nodes.configureTopic(ModelSource.TOPIC, "errors.deadletterqueue.group.enable", "true");
        nodes.run(Duration.ofSeconds(5));

        assertThat(logs().map(PartitionLog::logEnd)).containsOnly(1L);
    }

    private void compactDuringPause(Duration pause) {
        operator.setPaused(true);
        nodes.run(pause);
        source.append(1, 1, false);
        operator.setPaused(false);
    }

    private void create() {
        create(1, Map.of());
    }

    private void create(int partitions, Map<String, String> configs) {
        operator.create();
        nodes.run(Duration.ofSeconds(1));
        operator.createTopic(partitions, configs);
    }

    private void awaitCopy() {
        nodes.runUntil(
                Duration.ofMinutes(2),
                () -> logs().filter(log -> log.highWatermark() == source.end()).count() == 3);
        assertThat(logs().map(PartitionLog::highWatermark)).hasSize(3).containsOnly(source.end());
    }

    private List<Long> receiveAll() {
        operator.forcePromotion();
        nodes.run(Duration.ofSeconds(1));
        nodes.configureGroup("readers", "share.auto.offset.reset", "earliest");
        return Stream.generate(() -> nodes.receive("readers", ModelSource.TOPIC))
                .limit(2)
                .flatMap(List::stream)
                .map(received -> received.getRecord().getOffset())
                .toList();
    }

    private TopicImage topic() {
        return nodes.topic(ModelSource.TOPIC).orElseThrow();
    }

    private Stream<PartitionLog> logs() {
        return nodes.cluster.replicas(PARTITION).stream().flatMap(replica -> replica.log().stream());
    }
}
