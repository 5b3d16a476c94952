package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaderBalancerTest {
    private final TestCluster cluster = TestCluster.of(3);
    private LeaderBalancer balancer = new LeaderBalancer(10, 0, 0);
    private IntPredicate healthy = id -> cluster.image().brokers().eligible(id);
    private long seconds;

    @Test
    void eachBatchFollowsTheCompletionOfThePreviousOne() {
        createAndRestart(1_000);
        assertThat(secondsUntilElection()).isEqualTo(30);

        for (int left = 1_000; left > 0; left -= LeaderBalancer.BATCH_MAX) {
            assertThat(displaced()).isEqualTo(left);
            assertThat(step()).isFalse();
            transfer();
            step();
        }

        assertThat(displaced()).isZero();
        assertThat(cluster.history)
                .extracting(AppliedDelta::cause)
                .contains("the active controller ran a preferred leader election");
    }

    @Test
    void stuckBatchDelaysTheNextOnlyBriefly() {
        createAndRestart(300);
        secondsUntilElection();
        assertThat(balancer.hasPending()).isTrue();

        assertThat(secondsUntilElection()).isEqualTo(5);
        assertThat(balancer.hasPending()).isFalse();
    }

    @Test
    void replicasThatCatchUpLastReturnBelowTheThreshold() {
        create(100);
        cluster.fence(1);
        cluster.unfence(1);
        propose(95, state -> true, false);
        secondsUntilElection();
        transfer();
        rejoin();

        assertThat(displaced()).isEqualTo(5);
        assertThat(secondsUntilElection()).isEqualTo(4);
    }

    @Test
    void imbalanceWithinTheThresholdStays() {
        create(100);
        propose(10, state -> true, true);
        assertThat(secondsUntilElection()).isNegative();

        propose(1, state -> state.leader() == 1, true);
        assertThat(secondsUntilElection())
                .as("a broker that resigns may be shutting down")
                .isEqualTo(30);
    }

    @Test
    void flappingBrokerWaitsLongerUntilItHasBeenStable() {
        create(1);
        for (int expected : List.of(30, 30, 60, 120, 240, 480, 480)) {
            restart();
            assertThat(secondsUntilElection()).isEqualTo(expected);
            transfer();
        }
        assertThat(secondsUntilElection()).isNegative();

        restart();
        assertThat(secondsUntilElection()).isEqualTo(30);
    }

    @Test
    void controlledShutdownsAreNotFlapping() {
        create(1);
        for (int i = 0; i < 4; i++) {
            cluster.beginShutdown(1);
            step();
            restart();
            assertThat(secondsUntilElection()).isEqualTo(30);
            transfer();
        }
    }

    @Test
    void degradedBrokerGetsNoFurtherBatchButHoldsUpNoOther() {
        createAndRestart(300);
        healthy = id -> id != 3;
        assertThat(secondsUntilElection()).isEqualTo(30);
        transfer();

        healthy = id -> id != 1;
        assertThat(secondsUntilElection()).isNegative();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300})
    void explicitIntervalSetsTheTimeOfTheFirstBatch(int interval) {
        balancer = new LeaderBalancer(10, interval, 0);
        createAndRestart(300);

        assertThat(secondsUntilElection()).isEqualTo(interval);
        transfer();
        assertThat(secondsUntilElection()).isZero();
        transfer();
        restart();
        assertThat(secondsUntilElection()).as("the next check").isEqualTo(interval);
    }

    private void createAndRestart(int partitions) {
        create(partitions);
        restart();
    }

    private void create(int partitions) {
        var topic = cluster.newTopic("orders");
        for (int number = 0; number < partitions; number++) {
            topic.addAssignmentsBuilder().setPartition(number).addAllBrokerIds(List.of(1, 2, 3));
        }
        cluster.accepted(TestCluster.create(topic));
    }

    private void restart() {
        cluster.restart(1, false);
        cluster.unfence(1);
        rejoin();
    }

    private void rejoin() {
        propose(Integer.MAX_VALUE, state -> !state.isr().contains(1), false);
    }

    private void transfer() {
        propose(Integer.MAX_VALUE, state -> state.plan().movesLeader(), true);
    }

    /** Proposes the full ISR for the first partitions that match, which must have the same leader. */
    private void propose(int count, Predicate<PartitionState> filter, boolean resign) {
        TopicImage topic = cluster.image().topics().named("orders").orElseThrow();
        List<PartitionState> states = topic.partitions();
        var proposals = IntStream.range(0, states.size())
                .filter(number -> filter.test(states.get(number)))
                .limit(count)
                .mapToObj(number -> cluster.proposal(topic.id(), 1, 2, 3)
                        .setPartition(number)
                        .setLeaderEpoch(states.get(number).leaderEpoch())
                        .setPartitionEpoch(states.get(number).partitionEpoch())
                        .setResign(resign))
                .toArray(PartitionProposal.Builder[]::new);
        cluster.accepted(cluster.alter(states.get(proposals[0].getPartition()).leader(), proposals));
    }

    /** Negative if there is none within 1,000 s. */
    private int secondsUntilElection() {
        for (int waited = 0; waited < 1_000; waited++, seconds++) {
            if (step()) {
                return waited;
            }
        }
        return -1;
    }

    private boolean step() {
        var command = balancer.next(cluster.image(), healthy, TimeUnit.SECONDS.toNanos(seconds));
        command.ifPresent(election -> cluster.accepted(election.setTerm(TestCluster.TERM)));
        return command.isPresent();
    }

    private int displaced() {
        return cluster.image().topics().loads().of(1).displaced();
    }
}
