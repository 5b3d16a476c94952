package io.flotilla.quorum.command.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.BrokerHealth;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which fencings and leader changes result from the brokers' health reports. */
class DegradedBrokersTest {
    private static final BrokerHealth HEALTHY = BrokerHealth.getDefaultInstance();
    private static final BrokerHealth FULL =
            BrokerHealth.newBuilder().setDiskFull(true).build();

    private final TestCluster cluster = TestCluster.of(3);
    private final TopicId orders = cluster.topic("orders", Map.of(), 1, 2, 3);

    @Test
    void aStalledBrokerIsFencedOnlyIfItsPeersAreMuchFaster() {
        assertThat(reports(disk(3_000), disk(750), HEALTHY).fencings())
                .extracting(BrokerToFence::getBrokerId)
                .containsExactly(1);
        assertThat(reports(disk(2_999), HEALTHY, HEALTHY).fencings()).isEmpty();
        assertThat(reports(disk(3_000), disk(751), disk(751)).fencings()).isEmpty();
        assertThat(reports(disk(60_000), disk(3_000), disk(3_000)).fencings()).isEmpty();
    }

    @Test
    void aStalledBrokerIsNotFencedIfMinIsrNeedsIt() {
        cluster.fence(3);

        assertThat(reports(disk(60_000), HEALTHY, HEALTHY).fencings()).isEmpty();
    }

    @Test
    void aStalledBrokerIsNotFencedBeforeItsPeersHaveReportedTheirHealth() {
        assertThat(new DegradedBrokers(cluster.image(), Map.of(1, disk(60_000))).fencings())
                .isEmpty();
    }

    @Test
    void anUnreachableLeaderThatShrankItsIsrIsReplacedFromTheElr() {
        cluster.shrinkOrExpand(orders, 1, 3);
        cluster.shrinkOrExpand(orders, 1);

        apply(reports(HEALTHY, cannotReach(1), cannotReach(1)));

        assertThat(cluster.partition(orders).leader())
                .as("broker 2 lacks committed records")
                .isEqualTo(3);
        assertThat(cluster.partition(orders).elr()).containsExactly(1);
        assertThat(cluster.partition(orders).plan().movesLeader()).isFalse();
    }

    @Test
    void oneFollowerCannotDeposeALeaderThatHasMinIsr() {
        DegradedBrokers degraded = reports(HEALTHY, HEALTHY, cannotReach(1));

        assertThat(degraded.replacements()).isEmpty();
        assertThat(degraded.isEmpty()).isFalse();
    }

    @Test
    void aHealthyBrokerCanAppendAndIsReachable() {
        DegradedBrokers degraded = reports(FULL, HEALTHY, cannotReach(2));

        assertThat(List.of(1, 2, 3)).filteredOn(degraded::isHealthy).containsExactly(3);
        assertThat(reports(HEALTHY, HEALTHY, HEALTHY).isEmpty()).isTrue();
    }

    @Test
    void theReasonNamesTheBrokersThatCannotReachTheLeader() {
        assertThat(reports(HEALTHY, cannotReach(1), cannotReach(1))
                        .replacements()
                        .values())
                .singleElement()
                .matches(command -> command.getReason().contains("unreachable from brokers [2, 3]"));
    }

    @Test
    void theSuccessorIsOneThatFollowersCanReach() {
        apply(reports(cannotReach(2), cannotReach(1), cannotReach(1, 2)));

        assertThat(cluster.partition(orders).leader()).isEqualTo(3);
    }

    @Test
    void aFaultThatAllBrokersShareMovesNoLeader() {
        assertThat(reports(FULL, FULL, FULL).replacements()).isEmpty();
        assertThat(reports(cannotReach(2, 3), cannotReach(1, 3), cannotReach(1, 2))
                        .replacements())
                .isEmpty();
    }

    @Test
    void leaderWithAFullDiskKeepsPartitionsThatHaveNoOtherIsrOrElrMember() {
        TopicId unclean = cluster.topic(
                "unclean", Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true"), 1, 2);
        cluster.shrinkOrExpand(unclean, 1);

        apply(reports(FULL, HEALTHY, HEALTHY));
        cluster.accepted(cluster.replaceLeader(unclean, 2));

        assertThat(cluster.partition(orders).leader()).isEqualTo(2);
        assertThat(cluster.partition(unclean).leader()).isEqualTo(1);
    }

    @Test
    void aReplacementIsSkippedIfItsSuccessorWasFencedMeanwhile() {
        cluster.shrinkOrExpand(orders, 1);
        Command.Builder delayed = cluster.replaceLeader(orders, 2);
        cluster.fence(2);

        cluster.accepted(delayed);

        assertThat(cluster.partition(orders).leaderEpoch()).isZero();
    }

    @Test
    void aReplacementIsSkippedIfTheLeaderHasChangedOrItsSuccessorIsOutOfSync() {
        Command.Builder delayed = cluster.replaceLeader(orders, 3);
        cluster.fence(1);
        cluster.unfence(1);

        cluster.accepted(delayed);
        cluster.accepted(cluster.replaceLeader(orders, 1));

        assertThat(cluster.partition(orders).leader()).isEqualTo(2);
    }

    @Test
    void replacingALiveLeaderNeedsFeatureLevelFour() {
        TestCluster old = TestCluster.atLevel(3, 3);
        TopicId topic = old.topic("orders", Map.of(), 1, 2, 3);

        assertThat(new DegradedBrokers(old.image(), Map.of(1, FULL, 2, HEALTHY, 3, HEALTHY)).replacements())
                .isEmpty();
        old.refused(ErrorCode.INVALID_REQUEST, old.replaceLeader(topic, 2));

        TestCluster next = TestCluster.atLevel(4, 3);
        topic = next.topic("orders", Map.of(), 1, 2, 3);
        assertThat(new DegradedBrokers(next.image(), Map.of(1, FULL, 2, HEALTHY, 3, HEALTHY)).replacements())
                .containsOnlyKeys(1);
        next.accepted(next.replaceLeader(topic, 2));
    }

    private DegradedBrokers reports(BrokerHealth first, BrokerHealth second, BrokerHealth third) {
        return new DegradedBrokers(cluster.image(), Map.of(1, first, 2, second, 3, third));
    }

    private void apply(DegradedBrokers degraded) {
        degraded.replacements()
                .values()
                .forEach(command -> cluster.accepted(Command.newBuilder().setReplaceLeaders(command)));
    }

    private static BrokerHealth disk(long latencyMs) {
        return BrokerHealth.newBuilder()
                .setDiskLatencyMs(latencyMs)
                .setDiskStalled(latencyMs >= 3_000)
                .build();
    }

    private static BrokerHealth cannotReach(Integer... brokers) {
        return BrokerHealth.newBuilder()
                .addAllUnreachableBrokers(List.of(brokers))
                .build();
    }
}
