package io.flotilla.quorum.command.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.proto.internal.v1.PartitionProposal;
import io.flotilla.proto.internal.v1.UnfenceBrokerCommand;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Elections;
import io.flotilla.quorum.command.decision.RiskyElection;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Fencing, unfencing, controlled shutdown and lost replicas. */
class FencingTest {
    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void theNextInSyncReplicaLeadsWhenTheLeaderIsFenced() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

        cluster.fence(1);

        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
        assertThat(cluster.partition(topic).isr()).containsExactly(2, 3);
        assertThat(cluster.partition(topic).leaderEpoch()).isEqualTo(1);
    }

    @Test
    void brokerFencedInTheSameCommandIsNotElected() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

        cluster.fence(1, 2);

        assertThat(cluster.partition(topic).leader()).isEqualTo(3);
        assertThat(cluster.partition(topic).leaderEpoch()).isEqualTo(1);
        assertThat(cluster.partition(topic).elr()).containsExactly(1, 2);
    }

    @Test
    void theHistoryNamesTheBrokerOrUserBehindEachChange() {
        Command.Builder create = TestCluster.create(cluster.newTopic("orders"));
        create.getContextBuilder().setPrincipal("User:alice");
        Command.Builder fence = Command.newBuilder();
        fence.getFenceBrokersBuilder()
                .addBrokersBuilder()
                .setBrokerId(1)
                .setBrokerEpoch(cluster.epoch(1))
                .setReason("its session expired");
        cluster.history.clear();

        cluster.accepted(create);
        cluster.accepted(fence);
        cluster.restart(1, true);
        Operations.run(cluster, Operations.partitions("orders", 2));

        assertThat(cluster.history)
                .map(AppliedDelta::cause)
                .satisfiesExactly(
                        cause -> assertThat(cause).contains("User:alice", "created"),
                        cause -> assertThat(cause).contains("broker 1", "its session expired"),
                        cause -> assertThat(cause).contains("broker 1", "clean shutdown"),
                        cause -> assertThat(cause).contains("a client", "added partitions"));
    }

    @Test
    void lastIsrMemberMovesToTheElrWhenFenced() {
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "1"), 1, 2);
        cluster.shrinkOrExpand(topic, 1);

        cluster.fence(1);

        PartitionState state = cluster.partition(topic);
        assertThat(state.isr()).isEmpty();
        assertThat(state.elr()).containsExactly(1);
        assertThat(state.hasLeader()).isFalse();
        assertThat(state.lastKnownLeader()).isEqualTo(1);
    }

    /** The new leader commits alone, so the other former members fall behind. */
    @Test
    void electionFromTheElrThatReachesMinIsrEmptiesIt() {
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "1"), 1, 2);
        cluster.fence(1, 2);

        cluster.unfence(2);

        assertThat(cluster.partition(topic).isr()).containsExactly(2);
        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void enablingUncleanElectionElectsAnOutOfSyncReplicaAndReportsIt() {
        TopicId topic = cluster.topic("orders", Map.of("min.insync.replicas", "1"), 1, 2);
        cluster.shrinkOrExpand(topic, 1);
        cluster.fence(1);

        cluster.accepted(cluster.config(topic, "unclean.leader.election.enable", "true"));

        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
        assertThat(cluster.partition(topic).elr()).isEmpty();
        assertThat(cluster.history.get(cluster.history.size() - 1).riskyElections())
                .extracting(RiskyElection::election)
                .containsExactly(Elections.Kind.UNCLEAN);
    }

    @Test
    void fencingRisksAnUncleanElectionOnlyIfOneIsAllowedAndNoHealthyMemberRemains() {
        Map<String, String> unclean = Map.of("unclean.leader.election.enable", "true");
        cluster.topic("clicks", unclean, 1, 2);
        cluster.topic("single", unclean, 3);
        cluster.topic("orders", Map.of(), 3, 1);

        assertThat(FenceBrokers.risksUncleanElection(cluster.image(), 1, id -> id == 2))
                .isFalse();
        assertThat(FenceBrokers.risksUncleanElection(cluster.image(), 1, id -> id == 3))
                .isTrue();
        assertThat(FenceBrokers.risksUncleanElection(cluster.image(), 3, id -> false))
                .isFalse();
        cluster.beginShutdown(2);
        assertThat(FenceBrokers.risksUncleanElection(cluster.image(), 1, id -> id == 2))
                .isTrue();
    }

    @Test
    void fencingWithAStaleBrokerEpochIsIgnored() {
        long old = cluster.epoch(1);
        cluster.restart(1, true);
        cluster.unfence(1);
        long revision = cluster.image().revision();

        cluster.accepted(Command.newBuilder()
                .setFenceBrokers(FenceBrokersCommand.newBuilder()
                        .addBrokers(BrokerToFence.newBuilder().setBrokerId(1).setBrokerEpoch(old))));

        assertThat(cluster.image().brokers().eligible(1)).isTrue();
        assertThat(cluster.image().revision()).isEqualTo(revision);
    }

    @Test
    void commandFromAnEarlierTermIsRejected() {
        cluster.refused(
                ErrorCode.NOT_CONTROLLER,
                Command.newBuilder()
                        .setTerm(TestCluster.TERM - 1)
                        .setFenceBrokers(FenceBrokersCommand.newBuilder()
                                .addBrokers(BrokerToFence.newBuilder()
                                        .setBrokerId(1)
                                        .setBrokerEpoch(cluster.epoch(1)))));
    }

    @Test
    void unfencingWithAStaleBrokerEpochIsRejected() {
        long old = cluster.epoch(1);
        cluster.restart(1, true);

        cluster.refused(
                ErrorCode.STALE_BROKER_EPOCH,
                Command.newBuilder()
                        .setUnfenceBroker(
                                UnfenceBrokerCommand.newBuilder().setBrokerId(1).setBrokerEpoch(old)));
    }

    @Test
    void aPreviousIncarnationCannotShutDownTheBrokerOrReportItsLogsLost() {
        long old = cluster.epoch(1);
        cluster.restart(1, true);
        Command.Builder command = Command.newBuilder();

        command.getBeginShutdownBuilder().setBrokerId(1).setBrokerEpoch(old);
        cluster.refused(ErrorCode.STALE_BROKER_EPOCH, command);
        command.getReportLostReplicasBuilder().setBrokerId(1).setBrokerEpoch(old);
        cluster.refused(ErrorCode.STALE_BROKER_EPOCH, command);
    }

    @Test
    void aBrokerThatIsShuttingDownIsNotUnfenced() {
        cluster.beginShutdown(1);
        cluster.fence(1);
        Command.Builder unfence = Command.newBuilder();
        unfence.getUnfenceBrokerBuilder().setBrokerId(1).setBrokerEpoch(cluster.epoch(1));

        cluster.refused(ErrorCode.INVALID_REQUEST, unfence);
    }

    @Test
    void controlledShutdownMovesLeadershipAndShrinksOnlyIsrsThatStillMeetMinIsr() {
        TopicId large = cluster.topic("large", Map.of(), 1, 2, 3);
        TopicId small = cluster.topic("small", Map.of(), 1, 2);

        cluster.beginShutdown(1);

        assertThat(cluster.partition(large).leader()).isEqualTo(2);
        assertThat(cluster.partition(large).isr()).containsExactly(2, 3);
        assertThat(cluster.partition(small).leader()).isEqualTo(2);
        assertThat(cluster.partition(small).isr()).containsExactly(1, 2);
        cluster.fence(1);
        assertThat(cluster.partition(small).isr()).containsExactly(2);
        assertThat(cluster.partition(small).elr()).containsExactly(1);
    }

    @Test
    void soleReplicaLosesLeadershipOnShutdownAndRegainsItAfterRestart() {
        TopicId topic = cluster.topic("single", Map.of(), 1);

        cluster.beginShutdown(1);

        assertThat(cluster.partition(topic).hasLeader()).isFalse();
        assertThat(cluster.partition(topic).elr()).containsExactly(1);
        int epoch = cluster.partition(topic).partitionEpoch();
        cluster.restart(1, true);
        assertThat(cluster.partition(topic).partitionEpoch())
                .as("the restart does not change the partition again")
                .isEqualTo(epoch);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
        assertThat(cluster.partition(topic).leaderEpoch()).isEqualTo(2);
    }

    /** An empty ISR would elect the incomplete replica at once, so a mere shutdown would lose records. */
    @Test
    void soleIsrMemberStaysInTheIsrOnShutdownIfUncleanElectionIsEnabled() {
        TopicId topic = cluster.topic("clicks", Map.of("unclean.leader.election.enable", "true"), 1, 2);
        cluster.shrinkOrExpand(topic, 1);

        cluster.beginShutdown(1);

        assertThat(cluster.partition(topic).hasLeader()).isFalse();
        assertThat(cluster.partition(topic).isr()).containsExactly(1);
    }

    @Test
    void eitherOfTheLastTwoBrokersToStopCanLeadAfterAFullShutdown() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

        cluster.beginShutdown(1);
        cluster.fence(1);
        cluster.beginShutdown(2);
        assertThat(cluster.partition(topic).isr()).as("writes continue").containsExactly(2, 3);
        cluster.fence(2);
        cluster.beginShutdown(3);

        assertThat(cluster.partition(topic).isr()).isEmpty();
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
        cluster.restart(2, true);
        cluster.unfence(2);
        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
    }

    @Test
    void lostReplicaLeavesIsrAndElr() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.lost(1, topic);
        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
        assertThat(cluster.partition(topic).isr()).containsExactly(2, 3);
        cluster.fence(2);
        assertThat(cluster.partition(topic).elr()).containsExactly(2);

        long log = cluster.partition(topic).replica(2).orElseThrow().logRevision();
        cluster.lost(2, topic, log);

        assertThat(cluster.partition(topic).elr()).isEmpty();
        long revision = cluster.image().revision();
        cluster.lost(2, topic, log);
        assertThat(cluster.image().revision()).isEqualTo(revision);
    }

    /** The leader may have proposed the replica based on the contents of the lost log. */
    @Test
    void logLostOutsideTheIsrFencesInFlightProposals() {
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.shrinkOrExpand(topic, 1, 2);
        PartitionProposal.Builder late = cluster.proposal(topic, 1, 2, 3);

        cluster.lost(3, topic);

        CommandResult response = cluster.accepted(cluster.alter(1, late));
        assertThat(response.getAlterPartition().getResults(0).getError().getReason())
                .isEqualTo(ErrorCode.INVALID_UPDATE_VERSION.name());
        assertThat(cluster.partition(topic).replica(3).orElseThrow().lost()).isTrue();
        cluster.shrinkOrExpand(topic, 1, 2, 3);
        assertThat(cluster.partition(topic).replica(3).orElseThrow().lost()).isFalse();
    }

    @Test
    void replicaWithALostLogIsElectedLastAndOnlyOnRequest() {
        TopicId topic = cluster.topic(
                "orders", Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true"), 1, 2);
        cluster.shrinkOrExpand(topic, 1);

        cluster.lost(1, topic);
        assertThat(cluster.partition(topic).leader()).isEqualTo(2);

        cluster.lost(2, topic);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();
        Operations.run(cluster, Operations.elect(ElectionType.ELECTION_TYPE_UNCLEAN));
        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
    }
}
