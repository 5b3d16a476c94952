package io.flotilla.quorum.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.admin.NewHistory;
import io.flotilla.quorum.command.broker.AllocateProducerIds;
import io.flotilla.quorum.command.decision.Decision;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Recovery from a lost majority keeps the metadata and continues with unused revisions, epochs and producer ids. */
class NewHistoryTest {
    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void revisionsEpochsAndProducerIdsSkipAhead() {
        cluster.topic("orders", Map.of(), 1, 2, 3);
        MetadataImage before = cluster.image();

        MetadataImage after = NewHistory.of(before, "h2");

        assertThat(after.clusterId()).isEqualTo("c1");
        assertThat(after.historyId()).isEqualTo("h2");
        assertThat(after.revision()).isEqualTo(before.revision() + (1L << 32));
        assertThat(after.nextProducerId()).isEqualTo(before.nextProducerId() + (1L << 32));
        TopicImage orders = after.topics().named("orders").orElseThrow();
        PartitionState old =
                before.topics().named("orders").orElseThrow().partitions().get(0);
        PartitionState now = orders.partitions().get(0);
        assertThat(now.leaderEpoch()).isEqualTo(old.leaderEpoch() + (1 << 20));
        assertThat(now.partitionEpoch()).isEqualTo(old.partitionEpoch() + (1 << 20));
        assertThat(now.leader()).isEqualTo(old.leader());
        assertThat(now.isr()).isEqualTo(old.isr());
        assertThat(now.replicas()).isEqualTo(old.replicas());
    }

    @ParameterizedTest
    @CsvSource({"17, true", "18, false"})
    void twoHistoriesFromOneImageShareProducerIdsOnlyBelowLevel18(int level, boolean shared) {
        long first = firstProducerIdOfNewHistory(level, 1);
        long second = firstProducerIdOfNewHistory(level, 2);

        assertThat(first == second).isEqualTo(shared);
        assertThat(List.of(first, second)).allMatch(id -> id >> 30 == 5, "is from 2^32 + 2^30 to 2^32 + 2^31");
    }

    @ParameterizedTest
    @CsvSource({"15, 1", "16, 2"})
    void twoClustersShareProducerIdsOnlyBelowLevel16(int level, int distinctIds) {
        TestCluster at = TestCluster.atLevel(level, 1);

        assertThat(Stream.of("h2", "h3")
                        .map(history -> Replay.one(at.image(), new ClusterIdSet("c1", history)))
                        .map(image -> (Decision.Accepted) AllocateProducerIds.decide(image, allocation(at)))
                        .map(decision -> decision.response()
                                .get()
                                .getAllocateProducerIds()
                                .getFirstProducerId())
                        .distinct())
                .hasSize(distinctIds);
    }

    @ParameterizedTest
    @CsvSource({"7, 0", "8, 1048576"})
    void addedPartitionPassesTheEpochsOfOneThatTheRecoveryDropped(int level, int epoch) {
        TestCluster at = TestCluster.atLevel(level, 1);
        at.topic("orders", Map.of(), 1);

        MetadataImage grown = Operations.applied(NewHistory.of(at.image(), "h2"), Operations.partitions("orders", 2));

        assertThat(grown.topics()
                        .named("orders")
                        .orElseThrow()
                        .partitions()
                        .get(1)
                        .leaderEpoch())
                .isEqualTo(epoch);
    }

    /** Each restart gives the broker another incarnation id. */
    private static long firstProducerIdOfNewHistory(int level, int restarts) {
        TestCluster cluster = TestCluster.atLevel(level, 1);
        cluster.accepted(Command.newBuilder().setAllocateProducerIds(allocation(cluster)));
        for (int i = 0; i < restarts; i++) {
            cluster.fence(1);
            cluster.restart(1, true);
        }
        Decision decision = AllocateProducerIds.decide(NewHistory.of(cluster.image(), "h2"), allocation(cluster));
        return ((Decision.Accepted) decision)
                .response()
                .get()
                .getAllocateProducerIds()
                .getFirstProducerId();
    }

    private static AllocateProducerIdsRequest allocation(TestCluster cluster) {
        return AllocateProducerIdsRequest.newBuilder()
                .setBrokerId(1)
                .setBrokerEpoch(cluster.epoch(1))
                .build();
    }

    @Test
    void brokersTopicsAndCachedResponsesAreUnchanged() {
        cluster.topic("orders", Map.of(), 1, 2, 3);

        MetadataImage after = NewHistory.of(cluster.image(), "h2");

        assertThat(after.brokers()).isEqualTo(cluster.image().brokers());
        assertThat(after.topics().named("orders").orElseThrow().id())
                .isEqualTo(
                        cluster.image().topics().named("orders").orElseThrow().id());
        assertThat(after.requests()).isEqualTo(cluster.image().requests());
        assertThat(after.featureLevel()).isEqualTo(cluster.image().featureLevel());
    }

    @Test
    void mirrorsAreKeptAndCountInTheDigest() {
        MirrorOperations mirror = new MirrorOperations("old", "source");
        cluster.accepted(mirror.create());
        cluster.accepted(mirror.sync(MirrorOperations.source(cluster, "orders", 1, 1)));

        MetadataImage after = NewHistory.of(cluster.image(), "h2");

        TopicImage orders = after.topics().named("orders").orElseThrow();
        assertThat(after.mirrors()).containsOnlyKeys("old");
        assertThat(orders.isMirrored()).isTrue();
        assertThat(ImageDigest.of(after))
                .isNotEqualTo(ImageDigest.of(after.withMirror("old", Optional.empty())))
                .isNotEqualTo(
                        ImageDigest.of(after.withTopics(after.topics().with(orders.withMirror(Optional.empty())))));
    }

    @Test
    void newHistorySurvivesASnapshotRoundTrip() throws IOException {
        cluster.topic("orders", Map.of(), 1, 2, 3);
        MetadataImage after = NewHistory.of(cluster.image(), "h2");
        ByteArrayOutputStream stored = new ByteArrayOutputStream();

        new StateSnapshot(after, 7, 42).writeTo(stored);

        assertThat(StateSnapshot.read(new ByteArrayInputStream(stored.toByteArray()))
                        .image())
                .usingRecursiveComparison()
                .isEqualTo(after);
    }

    @Test
    void theListenerGetsTheImageOfASnapshotAndOfANewHistory() throws IOException {
        List<String> histories = new ArrayList<>();
        var voter = new ControllerState(new DeltaListener() {
            @Override
            public void applied(AppliedDelta applied) {
                throw new AssertionError("nothing is applied here");
            }

            @Override
            public void loaded(MetadataImage image) {
                histories.add(image.historyId());
            }
        });
        var stored = new ByteArrayOutputStream();
        ControllerState.capture(cluster.image()).writeTo(stored);

        voter.load(new ByteArrayInputStream(stored.toByteArray()));
        voter.beginHistory("h2");

        assertThat(histories).containsExactly("h1", "h2");
    }
}
