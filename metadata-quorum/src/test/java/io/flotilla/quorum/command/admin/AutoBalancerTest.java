package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.BrokerMark;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Twelve partitions on brokers 1 to 3. Each step is a second, in which followers catch up and leaders resign. */
class AutoBalancerTest {
    private final TestCluster cluster = TestCluster.of(3);
    private final List<TopicId> topics = IntStream.range(0, 12)
            .mapToObj(n -> cluster.topic("t" + n, Map.of(), 1 + n % 3, 1 + (n + 1) % 3, 1 + (n + 2) % 3))
            .toList();
    private AutoBalancer balancer = new AutoBalancer();
    private long nowNanos;

    @Test
    void aNewBrokerStaysEmptyByDefault() {
        join(4);

        assertThat(run(20)).isZero();
    }

    @Test
    void aNewBrokerGetsItsShareAndThenNothingMoves() {
        enable();
        join(4);

        run(20);

        assertThat(replicas())
                .containsOnlyKeys(1, 2, 3, 4)
                .allSatisfy((id, count) -> assertThat(count).isEqualTo(9));
        assertThat(count(state -> Stream.of(state.leader())).values()).containsExactly(3L, 3L, 3L, 3L);
        assertThat(cluster.history)
                .extracting(AppliedDelta::cause)
                .anyMatch(cause -> cause.contains("brokers [4] joined"));
        assertThat(run(100)).isZero();
    }

    @Test
    void anOperatorsUnevenAssignmentIsLeftAlone() {
        enable();
        join(4);
        run(20);

        topics.forEach(topic ->
                Operations.reassigned(cluster, cluster.topicImage(topic).name(), 1, 2, 3));

        assertThat(run(20)).isZero();
        assertThat(replicas()).containsOnlyKeys(1, 2, 3);
    }

    @Test
    void theNextControllerCompletesARebalance() {
        enable();
        join(4);
        run(1);
        assertThat(replicas()).as("auto.balance.max.moves").containsEntry(4, 2L);

        balancer = new AutoBalancer();
        run(20);

        assertThat(replicas().values()).containsExactly(9L, 9L, 9L, 9L);
    }

    @Test
    void aRebalanceWaitsForABrokerThatIsRestarting() {
        enable();
        cluster.fence(3);
        join(4);

        assertThat(run(5)).isZero();
    }

    @Test
    void aRebalanceLeavesPartitionsWithAStoppedReplicaAlone() {
        Operations.run(cluster, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));
        cluster.fence(3);
        enable();
        join(4);

        run(9);

        assertThat(replicas()).containsOnlyKeys(1, 2, 3);
    }

    @Test
    void replicasAreReplacedOnlyAfterTheTimeoutAndReturnWithTheirBroker() {
        enable();
        join(4);
        run(20);
        cluster.fence(1);
        assertThat(run(10)).isZero();
        assertThat(run(1)).isOne();
        assertThat(cluster.history)
                .extracting(AppliedDelta::cause)
                .anyMatch(cause -> cause.contains("brokers [1] were down"));

        run(20);
        assertThat(replicas()).containsOnlyKeys(2, 3, 4);
        assertThat(topics).allMatch(topic -> cluster.partition(topic).isr().size() == 3);
        assertThat(run(20)).isZero();

        join(1);
        run(20);
        assertThat(replicas().values()).containsExactly(9L, 9L, 9L, 9L);
    }

    @Test
    void withoutASpareBrokerTheReplicationFactorIsKept() {
        enable();
        cluster.fence(3);

        assertThat(run(30)).isZero();
    }

    @Test
    void aPlannedMoveDoesNotOverwriteAnOperatorsReassignment() {
        enable();
        join(4);
        Command.Builder planned = balancer.next(cluster.image(), nowNanos).orElseThrow();
        TopicId topic = Ids.topic(planned.getMoveReplicas().getMoves(0).getTopicId());
        Operations.reassigned(cluster, cluster.topicImage(topic).name(), 1, 2);

        cluster.accepted(planned);

        assertThat(cluster.partition(topic).targetReplicas()).containsExactly(1, 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPlannedMoveIsSkippedIfItsNewBrokerWasCordonedOrFenced(boolean cordoned) {
        drainBrokerOneTo(4);
        Command.Builder planned = balancer.next(cluster.image(), nowNanos).orElseThrow();
        if (cordoned) {
            Operations.run(cluster, Operations.brokerConfig(4, "cordoned.log.dirs", "*"));
        } else {
            cluster.fence(4);
        }

        cluster.accepted(planned);

        assertThat(replicas()).doesNotContainKey(4);
    }

    @Test
    void movesFillABrokerOnlyUpToItsPartitionLimit() {
        drainBrokerOneTo(4);
        Operations.run(cluster, Operations.brokerConfig(-1, "max.broker.partitions", "3"));

        run(20);

        assertThat(replicas()).containsEntry(4, 3L);
    }

    @Test
    void aRequestedDrainRunsWithoutAutoBalance() {
        join(4);

        Operations.run(cluster, Operations.rebalance(1));
        run(20);

        assertThat(replicas()).containsOnlyKeys(2, 3, 4);
        assertThat(cluster.image().brokerConfigs().of(BrokerConfigsImage.MARKS)).containsOnlyKeys(TrashRules.MARK);
    }

    @Test
    void aRequestedDrainContinuesOnceItsLastPartitionHasALeader() {
        join(4);
        TopicId single = cluster.topic("single", Map.of(), 1);
        cluster.fence(1);
        Operations.run(cluster, Operations.rebalance(1));
        run(30);

        join(1);
        run(2);

        assertThat(cluster.partition(single).targetReplicas()).doesNotContain(1);
    }

    @Test
    void movesThatCannotCompleteDoNotBlockOthers() {
        enable();
        join(4);
        join(5);
        run(30);
        IntStream.range(0, 4).forEach(n -> cluster.topic("z" + n, Map.of("min.insync.replicas", "3"), 1, 2, 3));
        cluster.fence(1);
        run(8);
        cluster.fence(2); // within its timeout, so the last partitions cannot reach their minimum without broker 1

        run(10);

        assertThat(replicas()).doesNotContainKey(1);
    }

    @Test
    void aRequestIsRefusedForTooFewAnUnknownOrAStoppedBroker() {
        cluster.refused(ErrorCode.INVALID_REPLICATION_FACTOR, Operations.command(Operations.rebalance(1)));
        cluster.refused(ErrorCode.BROKER_ID_NOT_REGISTERED, Operations.command(Operations.rebalance(9)));
        cluster.fence(3);
        cluster.refused(ErrorCode.POLICY_VIOLATION, Operations.command(Operations.rebalance()));
    }

    @Test
    void anUnregisteredBrokerIsReplacedAndGetsItsShareWhenItRegistersAgain() {
        join(4);
        enable();
        Operations.run(cluster, Operations.unregister(3));

        run(20);
        assertThat(replicas()).containsOnlyKeys(1, 2, 4);

        join(3);
        run(20);
        assertThat(replicas().values()).containsExactly(9L, 9L, 9L, 9L);
    }

    @Test
    void byDefaultAnUnregisteredBrokerIsReplacedOnlyOnRequest() {
        join(4);
        Operations.run(cluster, Operations.unregister(3));
        assertThat(run(20)).isZero();

        Operations.run(cluster, Operations.rebalance());
        run(20);

        assertThat(replicas()).containsOnlyKeys(1, 2, 4);
    }

    @Test
    void underReplicatedPartitionsMoveFirst() {
        join(4);
        join(5);
        TopicId degraded = cluster.topic("t5a", Map.of(), 1, 2, 5);
        Operations.run(cluster, Operations.unregister(5));
        Operations.run(cluster, Operations.rebalance());
        enable();

        run(1);

        assertThat(cluster.partition(degraded).targetReplicas()).doesNotContain(5);
    }

    @Test
    void uncordoningABrokerDiscardsThePlanThatDrainsIt() {
        drainBrokerOneTo(4);
        run(1);

        Operations.run(cluster, Operations.deleting(Operations.brokerConfig(1, "cordoned.log.dirs", "")));

        for (int second = 0; second < 20; second++) {
            run(1);
            assertThat(replicas().get(1)).isGreaterThanOrEqualTo(9);
        }
        assertThat(BrokerMark.DRAINING.all(cluster.image())).isEmpty();
    }

    @Test
    void runningMovesCountTowardTheLimitUnlessTheirNewBrokerIsDown() {
        drainBrokerOneTo(4, 5, 6);
        Command.Builder first = balancer.next(cluster.image(), nowNanos).orElseThrow();
        cluster.accepted(first);
        assertThat(first.getMoveReplicas().getReason()).contains("[1] are being drained");
        assertThat(balancer.next(cluster.image(), nowNanos)).isEmpty();

        topics.forEach(topic -> cluster.partition(topic).plan().adding().forEach(cluster::fence));

        assertThat(balancer.next(cluster.image(), nowNanos)).isPresent();
    }

    @Test
    void everyPartitionOfATopicMovesAndKeepsItsRacks() {
        for (int id = 1; id <= 5; id++) {
            cluster.accepted(
                    TestCluster.register(cluster.newIncarnation(id, true).setRack("r" + id % 2)));
            cluster.unfence(id);
        }
        var wide = cluster.newTopic("wide");
        IntStream.range(0, 6)
                .forEach(n -> wide.addAssignmentsBuilder().setPartition(n).addAllBrokerIds(List.of(1, 2)));
        cluster.accepted(TestCluster.create(wide));
        topics.forEach(this::replicate);

        Operations.run(cluster, Operations.rebalance(1));
        run(1);

        assertThat(cluster.topicImage(Ids.topic(wide.getId())).partitions())
                .allSatisfy(state ->
                        assertThat(state.targetReplicas()).containsAnyOf(3, 5).containsAnyOf(2, 4));
    }

    @Test
    void aRebalanceWaitsForItsLeaderTransfersButNotForEver() {
        cluster.fence(1);
        cluster.unfence(1);
        topics.forEach(this::replicate);
        Operations.run(cluster, Operations.rebalance());

        List<Boolean> running = new ArrayList<>();
        for (int second = 0; second < 10; second++) { // no leader resigns
            balancer.next(cluster.image(), nowNanos).ifPresent(cluster::accepted);
            running.add(!BrokerMark.REQUESTED.all(cluster.image()).isEmpty());
        }

        assertThat(running).startsWith(true, true, true).endsWith(false);
    }

    private void drainBrokerOneTo(int... added) {
        IntStream.of(added).forEach(this::join);
        enable();
        Operations.run(cluster, Operations.rebalance(1));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("system")
    void underRandomFailuresNoMoveLowersTheIsrBelowItsMinimumAndAllMovesEnd(int seed) {
        var random = new Random(seed);
        enable();
        join(4);
        join(5);
        for (int event = 0; event < 40; event++) {
            int broker = 1 + random.nextInt(5);
            switch (random.nextInt(5)) {
                case 0, 1 -> cluster.fence(broker);
                case 2, 3 -> join(broker);
                default -> balancer = new AutoBalancer();
            }
            run(random.nextInt(15));
        }
        IntStream.rangeClosed(1, 5).forEach(this::join);
        run(60);

        assertThat(run(100)).isZero();
        assertThat(topics).allMatch(topic -> cluster.partition(topic).isr().size() == 3);
        for (TopicId topic : topics) {
            List<PartitionState> states = cluster.history.stream()
                    .flatMap(applied -> applied.image().topics().withId(topic).stream())
                    .map(image -> image.partitions().get(0))
                    .toList();
            for (int i = 1; i < states.size(); i++) {
                if (states.get(i).replicas().size()
                        < states.get(i - 1).replicas().size()) {
                    assertThat(states.get(i).isr()).hasSizeGreaterThanOrEqualTo(2);
                    assertThat(states.get(i).replicas()).hasSize(3);
                }
            }
        }
    }

    private void enable() {
        Map.of("enable", "true", "broker.timeout.ms", "10000", "max.moves", "2")
                .forEach((key, value) ->
                        Operations.run(cluster, Operations.brokerConfig(-1, "auto.balance." + key, value)));
    }

    private void join(int broker) {
        cluster.restart(broker, true);
        cluster.unfence(broker);
    }

    /** Returns how many commands the balancer proposed. */
    private int run(int seconds) {
        int commands = 0;
        for (int second = 0; second < seconds; second++) {
            Optional<Command.Builder> command = balancer.next(cluster.image(), nowNanos);
            command.ifPresent(cluster::accepted);
            commands += command.isPresent() ? 1 : 0;
            nowNanos += 1_000_000_000;
            topics.forEach(this::replicate);
        }
        return commands;
    }

    private void replicate(TopicId topic) {
        PartitionState state = cluster.partition(topic);
        Integer[] live = state.replicaIds().stream()
                .filter(cluster.image().brokers()::eligible)
                .toArray(Integer[]::new);
        if (state.plan().movesLeader()) {
            cluster.accepted(cluster.alter(
                    state.leader(),
                    cluster.proposal(topic, state.isr().toArray(Integer[]::new)).setResign(true)));
        } else if (state.hasLeader() && live.length > state.isr().size()) {
            cluster.shrinkOrExpand(topic, live);
        }
    }

    private Map<Integer, Long> replicas() {
        return count(state -> state.replicaIds().stream());
    }

    private Map<Integer, Long> count(Function<PartitionState, Stream<Integer>> brokers) {
        return topics.stream()
                .map(cluster::partition)
                .flatMap(brokers)
                .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    }
}
