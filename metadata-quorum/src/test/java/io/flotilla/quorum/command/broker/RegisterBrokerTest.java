package io.flotilla.quorum.command.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerResponse;
import io.flotilla.proto.internal.v1.ReportLostReplicasCommand;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.admin.NewHistory;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Elections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** R6: how a new incarnation of a broker affects ISRs, ELRs and leaderships. */
class RegisterBrokerTest {
    private static final Map<String, String> SYNCED = Map.of();
    private static final Map<String, String> REPLICATED = Map.of("durability", "replicated");

    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void aBrokerEpochIsTheRevisionOfItsRegistration() {
        long revision = cluster.image().revision() + 1;

        RegisterBrokerResponse response = cluster.accepted(TestCluster.register(cluster.newIncarnation(4, false)))
                .getRegisterBroker();

        assertThat(response.getBrokerEpoch()).isEqualTo(revision);
        assertThat(response.getRevision()).isEqualTo(revision);
        assertThat(cluster.image().brokers().broker(4).orElseThrow().fenced()).isTrue();
    }

    @Test
    void retriedRegistrationChangesNothing() {
        RegisterBrokerRequest.Builder request = cluster.newIncarnation(1, true);
        cluster.accepted(TestCluster.register(request));
        cluster.unfence(1);
        long revision = cluster.image().revision();
        long epoch = cluster.epoch(1);

        RegisterBrokerResponse again =
                cluster.accepted(TestCluster.register(request)).getRegisterBroker();

        assertThat(again.getBrokerEpoch()).isEqualTo(epoch);
        assertThat(cluster.image().revision()).isEqualTo(revision);
        assertThat(cluster.image().brokers().eligible(1)).isTrue();
    }

    @Test
    void newIncarnationIsFencedAndLosesIsrsAndLeadershipsInOneRevision() {
        TopicId topic = cluster.topic("orders", SYNCED, 1, 2, 3);
        long revision = cluster.image().revision();

        cluster.restart(1, true);

        assertThat(cluster.image().revision()).isEqualTo(revision + 1);
        assertThat(cluster.image().brokers().eligible(1)).isFalse();
        PartitionState state = cluster.partition(topic);
        assertThat(state.isr()).containsExactly(2, 3);
        assertThat(state.elr()).isEmpty();
        assertThat(state.leader()).isEqualTo(2);
        assertThat(state.leaderEpoch()).isEqualTo(1);
    }

    @Test
    void soleReplicaIsReelectedInANewEpochWhenUnfenced() {
        TopicId topic = cluster.topic("orders", SYNCED, 1);

        cluster.restart(1, false);

        assertThat(cluster.partition(topic).leader()).isEqualTo(PartitionState.NO_LEADER);
        assertThat(cluster.partition(topic).elr()).containsExactly(1);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
        assertThat(cluster.partition(topic).isr()).containsExactly(1);
        assertThat(cluster.partition(topic).leaderEpoch()).isEqualTo(2);
    }

    @Test
    void replicaThatLeavesAnIsrBelowMinIsrJoinsTheElr() {
        TopicId topic = cluster.topic("orders", SYNCED, 1, 2, 3);
        cluster.restart(1, false);
        cluster.restart(2, false);
        assertThat(cluster.partition(topic).isr()).containsExactly(3);
        assertThat(cluster.partition(topic).elr()).containsExactly(2);

        cluster.restart(3, false);

        assertThat(cluster.partition(topic).isr()).isEmpty();
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();
        cluster.unfence(3);
        assertThat(cluster.partition(topic).leader()).isEqualTo(3);
        assertThat(cluster.partition(topic).isr()).containsExactly(3);
        assertThat(cluster.partition(topic).elr()).containsExactly(2);
    }

    @Test
    void withReplicatedDurabilityAnUncleanShutdownKeepsAReplicaOutOfTheElr() {
        TopicId topic = cluster.topic("metrics", REPLICATED, 1, 2);

        cluster.restart(1, false);

        assertThat(cluster.partition(topic).isr()).containsExactly(2);
        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void withReplicatedDurabilityACleanShutdownLetsAReplicaJoinTheElr() {
        TopicId topic = cluster.topic("metrics", REPLICATED, 1, 2);

        cluster.restart(1, true);

        assertThat(cluster.partition(topic).elr()).containsExactly(1);
    }

    @Test
    void cleanShutdownWithAnUnknownPreviousEpochCountsAsUnclean() {
        TopicId topic = cluster.topic("metrics", REPLICATED, 1, 2);

        cluster.accepted(TestCluster.register(cluster.newIncarnation(1, true).setPreviousBrokerEpoch(1)));

        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void logsThatAreNewerThanTheMetadataAreRejectedUntilItIsRecovered() {
        long revision = cluster.image().revision();
        List<RegisterBrokerRequest.Builder> newer = List.of(
                cluster.newIncarnation(1, true).setPreviousRevision(revision + 1),
                cluster.newIncarnation(2, true).setPreviousNextProducerId(1001),
                cluster.newIncarnation(3, true).setPreviousBrokerEpoch(cluster.epoch(3) + 1),
                cluster.newIncarnation(9, true).setPreviousBrokerEpoch(2));

        newer.forEach(request -> cluster.refused(ErrorCode.INVALID_REQUEST, TestCluster.register(request)));

        assertThat(newer).map(this::decideAfterRecovery).hasOnlyElementsOfType(Decision.Accepted.class);
    }

    @Test
    void anUnknownEpochFromAfterTheLastRecoveryIsRejected() {
        long epoch = MetadataImage.REVISIONS_PER_RECOVERY + 1;

        assertThat(decideAfterRecovery(cluster.newIncarnation(1, true).setPreviousBrokerEpoch(epoch)))
                .isInstanceOf(Decision.Rejected.class);
    }

    @Test
    void brokerThatHasSeenTheLatestRevisionMayRegister() {
        cluster.accepted(TestCluster.register(cluster.newIncarnation(1, true)
                .setPreviousRevision(cluster.image().revision())));
    }

    private Decision decideAfterRecovery(RegisterBrokerRequest.Builder request) {
        return RegisterBroker.decide(NewHistory.of(cluster.image(), "h2"), request.build());
    }

    @Test
    void onlyBelowFeatureLevelEightMayABrokerWithLogsNewerThanTheMetadataRegister() {
        TestCluster old = TestCluster.atLevel(FeatureRange.SECURITY, 1);

        old.accepted(TestCluster.register(old.newIncarnation(1, true).setPreviousBrokerEpoch(1000)));
        TestCluster next = TestCluster.atLevel(FeatureRange.KAFKA_PARITY, 1);
        next.refused(
                ErrorCode.INVALID_REQUEST,
                TestCluster.register(next.newIncarnation(1, true).setPreviousBrokerEpoch(1000)));
    }

    @Test
    void withReplicatedDurabilityAnUncleanShutdownRemovesAFencedReplicaFromTheElr() {
        TopicId topic = cluster.topic("metrics", REPLICATED, 1, 2);
        cluster.fence(1);
        assertThat(cluster.partition(topic).elr()).containsExactly(1);

        cluster.restart(1, false);

        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void withReplicatedDurabilityAndEmptyIsrAndElrTheLastKnownLeaderIsElectedAndReported() {
        TopicId topic = cluster.topic("metrics", REPLICATED, 1, 2);
        cluster.restart(2, false);
        cluster.restart(1, false);
        assertThat(cluster.partition(topic).isr()).isEmpty();
        assertThat(cluster.partition(topic).elr()).isEmpty();
        cluster.unfence(2);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();

        cluster.unfence(1);

        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
        assertThat(cluster.partition(topic).isr()).containsExactly(1);
        assertThat(cluster.history.get(cluster.history.size() - 1).riskyElections())
                .singleElement()
                .satisfies(risky -> {
                    assertThat(risky.topic()).isEqualTo("metrics");
                    assertThat(risky.election()).isEqualTo(Elections.Kind.LAST_KNOWN);
                });
    }

    @Test
    void replicaOnAnEmptyDiskIsNotElectedWithoutUncleanElection() {
        TopicId synced = cluster.topic("orders", SYNCED, 1);
        TopicId replicated = cluster.topic("metrics", REPLICATED, 1);
        cluster.fence(1);
        cluster.wipe(1);

        cluster.restart(1, true);
        cluster.unfence(1);

        assertThat(cluster.partition(synced).hasLeader()).isFalse();
        assertThat(cluster.partition(synced).elr()).isEmpty();
        assertThat(cluster.partition(replicated).hasLeader()).isFalse();
        assertThat(cluster.partition(replicated).lastKnownLeader()).isEqualTo(PartitionState.NO_LEADER);
    }

    /** The first replica returns with an empty disk before the second, which still has records. */
    @Test
    void emptyDiskIsElectedUncleanlyOnlyIfNoOtherReplicaMayHaveRecords() {
        Map<String, String> unclean = Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true");
        TopicId copied = cluster.topic("copied", unclean, 1, 2);
        TopicId byHand = cluster.topic("by-hand", Map.of("min.insync.replicas", "1"), 1, 2);
        TopicId single = cluster.topic("single", unclean, 1);
        cluster.shrinkOrExpand(copied, 1);
        cluster.shrinkOrExpand(byHand, 1);
        cluster.fence(1, 2);
        cluster.wipe(1);

        cluster.restart(1, true);
        cluster.unfence(1);

        assertThat(cluster.partition(copied).hasLeader()).isFalse();
        assertThat(cluster.partition(single).leader()).isEqualTo(1);
        cluster.unfence(2);
        assertThat(cluster.partition(copied).leader()).isEqualTo(2);
        Operations.run(cluster, Operations.elect(ElectionType.ELECTION_TYPE_UNCLEAN));
        assertThat(cluster.partition(byHand).leader()).isEqualTo(2);
    }

    @Test
    void soleReplicaWithALostLogIsElectedUncleanlyAfterARestartFindsItIntact() {
        TopicId topic = cluster.topic("single", Map.of("unclean.leader.election.enable", "true"), 1);
        cluster.lost(1, topic);
        cluster.fence(1);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();

        cluster.restart(1, false);
        cluster.lost(1, topic);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).hasLeader())
                .as("the log is still corrupt")
                .isFalse();

        cluster.restart(1, false);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
    }

    /** The other directories stay trusted; the broker reports the logs of the missing one before it serves. */
    @Test
    void missingDirectoryLosesOnlyTheReportedReplicas() {
        DirectoryId second = cluster.addDirectory(1);
        cluster.restart(1, true);
        cluster.unfence(1);
        TopicId here = cluster.topic("here", SYNCED, 1);
        TopicId there = cluster.topic("there", SYNCED, 1);
        cluster.removeDirectory(1, second);

        cluster.restart(1, true);
        assertThat(registered().directoryMissing()).isTrue();
        cluster.restart(1, false);
        assertThat(registered().directoryMissing())
                .as("nothing was reported yet")
                .isTrue();
        cluster.lost(1, there);
        cluster.unfence(1);

        assertThat(registered().directoryMissing()).isFalse();
        assertThat(cluster.partition(here).leader()).isEqualTo(1);
        assertThat(cluster.partition(there).hasLeader()).isFalse();
        cluster.restart(1, true);
        assertThat(registered().directoryMissing()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"15, false", "16, true"})
    void unusedDirectoryInPlaceOfAMissingOneKeepsTheOtherLogs(int level, boolean kept) {
        TestCluster single = TestCluster.atLevel(level, 1);
        DirectoryId failed = single.addDirectory(1);
        single.restart(1, true);
        single.unfence(1);
        TopicId topic = single.topic("orders", SYNCED, 1);
        single.removeDirectory(1, failed);
        var added = Ids.bytes(single.addDirectory(1));
        var request = single.newIncarnation(1, true);
        request.getLogDirsBuilderList()
                .forEach(dir -> dir.setUnused(dir.getDirectoryId().equals(added)));

        single.accepted(TestCluster.register(request));
        single.restart(1, false); // before it has reported the missing logs

        assertThat(single.image().brokers().broker(1).orElseThrow().directoryMissing())
                .isEqualTo(kept);
        single.unfence(1);
        assertThat(single.partition(topic).hasLeader()).isEqualTo(kept);
    }

    /** The returning directory may hold a stale log of a partition whose current log was in the missing one. */
    @Test
    void replacingAMissingDirectoryWithAnOldOneLosesAllLogs() {
        DirectoryId old = cluster.addDirectory(1);
        cluster.restart(1, true);
        cluster.unfence(1);
        var incarnations = cluster.removeDirectory(1, old);
        cluster.restart(1, true);
        cluster.unfence(1);
        DirectoryId newer = cluster.addDirectory(1);
        cluster.restart(1, true);
        cluster.unfence(1);
        TopicId topic = cluster.topic("orders", SYNCED, 1);
        cluster.removeDirectory(1, newer);
        cluster.putBack(1, old, incarnations);

        cluster.restart(1, true);

        assertThat(registered().directoryMissing()).isFalse();
        assertThat(cluster.partition(topic).elr()).isEmpty();
        cluster.restart(1, true);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();
    }

    /** The broker never reported the missing directory's logs, and the directory may have been rolled back. */
    @Test
    void directoryThatReturnsBeforeTheBrokerServedLosesAllLogs() {
        DirectoryId second = cluster.addDirectory(1);
        cluster.restart(1, true);
        cluster.unfence(1);
        TopicId topic = cluster.topic("orders", SYNCED, 1);
        var incarnations = cluster.removeDirectory(1, second);
        cluster.restart(1, true);
        assertThat(cluster.partition(topic).elr()).containsExactly(1);
        cluster.putBack(1, second, incarnations);

        cluster.restart(1, true);

        assertThat(registered().directoryMissing()).isFalse();
        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void brokerWithOnlyNewDirectoriesLosesAllLogs() {
        TopicId topic = cluster.topic("orders", SYNCED, 1);

        comesBackWithANewDisk(1);

        assertThat(registered().directoryMissing()).isFalse();
        assertThat(cluster.partition(topic).hasLeader()).isFalse();
    }

    @Test
    void newDiskAlsoLosesTheLogsThatWereOutOfSync() {
        TopicId topic = cluster.topic("orders", SYNCED, 1, 2, 3);

        comesBackWithANewDisk(3);

        assertThat(cluster.partition(topic).replica(3).orElseThrow().lost()).isTrue();
    }

    @Test
    void brokerIdsStartAtZero() {
        cluster.restart(0, false);
        cluster.refused(ErrorCode.INVALID_REQUEST, TestCluster.register(cluster.newIncarnation(-1, false)));
    }

    @Test
    void brokerMaySupportOnlyTheLevelOfTheCluster() {
        cluster.accepted(
                TestCluster.register(cluster.newIncarnation(4, false).setFeatureLevelMin(FeatureRange.CURRENT.max())));
    }

    @Test
    void uncleanElectionPrefersAReplicaInServiceToOneReturningWithAnEmptyDisk() {
        TopicId topic = cluster.topic("orders", Map.of("unclean.leader.election.enable", "true"), 2, 1);
        comesBackWithANewDisk(1);
        cluster.wipe(2);
        cluster.fence(2);
        cluster.restart(2, false);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();

        cluster.unfence(2);

        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
    }

    @Test
    void replicaOnAnEmptyDiskStillRanksLastInAnUncleanElectionAfterASecondRestart() {
        Map<String, String> unclean = Map.of("unclean.leader.election.enable", "true");
        TopicId copied = cluster.topic("copied", unclean, 2, 1);
        TopicId single = cluster.topic("single", unclean, 2);
        comesBackWithANewDisk(1);
        cluster.wipe(2);
        cluster.fence(2);
        cluster.restart(2, false);
        long lostAt = cluster.epoch(2);

        cluster.restart(2, false);
        var report = ReportLostReplicasCommand.newBuilder().setBrokerId(2).setBrokerEpoch(cluster.epoch(2));
        for (TopicId topic : List.of(copied, single)) {
            report.addReplicasBuilder()
                    .setTopicId(Ids.bytes(topic))
                    .setLogRevision(lostAt)
                    .setStillEmpty(true);
        }
        cluster.accepted(Command.newBuilder().setReportLostReplicas(report));
        cluster.unfence(2);

        assertThat(cluster.partition(copied).leader()).isEqualTo(1);
        assertThat(cluster.partition(single).leader()).isEqualTo(2);
    }

    private void comesBackWithANewDisk(int broker) {
        cluster.wipe(broker);
        cluster.fence(broker);
        cluster.restart(broker, false);
        cluster.unfence(broker);
    }

    private BrokerRegistration registered() {
        return cluster.image().brokers().broker(1).orElseThrow();
    }

    /** Broker 1 has a new disk and has not caught up. Broker 2's disk then fails, and recovers after a restart. */
    @Test
    void whenAllLogsWereLostTheBrokerThatRecoversItsLogIsElected() {
        TopicId topic = cluster.topic("orders", Map.of("unclean.leader.election.enable", "true"), 1, 2);
        comesBackWithANewDisk(1);
        cluster.lost(2, topic);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();

        cluster.restart(2, false);
        cluster.unfence(2);

        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
    }

    @Test
    void aDiskThatWasRolledBackCountsAsEmpty() {
        TopicId topic = cluster.topic("orders", SYNCED, 1, 2);
        cluster.fence(1);
        RegisterBrokerRequest.Builder rolledBack = cluster.newIncarnation(1, true);
        // The disk image predates the registered incarnation: it has the directory id but not that incarnation.
        rolledBack.getLogDirsBuilder(0).clearIncarnations().addIncarnations(rolledBack.getIncarnation());

        cluster.accepted(TestCluster.register(rolledBack));

        assertThat(cluster.partition(topic).elr()).isEmpty();
    }

    @Test
    void duplicateBrokerIdOnOtherDisksIsRejectedUntilTheFirstIsFenced() {
        BrokerRegistration first = cluster.image().brokers().broker(1).orElseThrow();
        cluster.wipe(1);
        RegisterBrokerRequest.Builder second = cluster.newIncarnation(1, false);

        cluster.refused(ErrorCode.DUPLICATE_BROKER_REGISTRATION, TestCluster.register(second));

        assertThat(cluster.image().brokers().broker(1)).hasValue(first);
        cluster.fence(1);
        cluster.accepted(TestCluster.register(second));
        assertThat(cluster.epoch(1)).isGreaterThan(first.epoch());
    }

    @Test
    void restartOnTheSameDisksRegistersBeforeTheOldSessionExpires() {
        long epoch = cluster.epoch(1);

        cluster.accepted(TestCluster.register(cluster.newIncarnation(1, false)));

        assertThat(cluster.epoch(1)).isGreaterThan(epoch);
    }

    /** A paused controller may hold the requests of two incarnations and process the newer one first. */
    @Test
    void delayedRegistrationOfAnOlderIncarnationIsRejectedAndLosesNoLogs() {
        TopicId topic = cluster.topic("orders", SYNCED, 1);
        RegisterBrokerRequest.Builder late = cluster.newIncarnation(1, true);
        cluster.restart(1, true);
        long epoch = cluster.epoch(1);

        cluster.refused(ErrorCode.DUPLICATE_BROKER_REGISTRATION, TestCluster.register(late));

        assertThat(cluster.epoch(1)).isEqualTo(epoch);
        cluster.unfence(1);
        assertThat(cluster.partition(topic).leader()).isEqualTo(1);
        cluster.restart(1, true);
        cluster.refused(ErrorCode.DUPLICATE_BROKER_REGISTRATION, TestCluster.register(late));
    }

    @Test
    void retriedRegistrationIsRejectedAfterAnIncarnationOnOtherDisksRegisters() {
        RegisterBrokerRequest.Builder first = cluster.newIncarnation(1, true);
        cluster.accepted(TestCluster.register(first));
        cluster.wipe(1);
        cluster.restart(1, false);
        long epoch = cluster.epoch(1);

        cluster.refused(ErrorCode.DUPLICATE_BROKER_REGISTRATION, TestCluster.register(first));

        assertThat(cluster.epoch(1)).isEqualTo(epoch);
    }

    @Test
    void listOfPreviousIncarnationsIsBounded() {
        for (int run = 0; run < 2 * BrokerRegistration.PREVIOUS_INCARNATIONS_MAX; run++) {
            cluster.restart(1, true);
        }
        BrokerRegistration before = cluster.image().brokers().broker(1).orElseThrow();

        cluster.restart(1, true);

        assertThat(cluster.image().brokers().broker(1).orElseThrow().previousIncarnations())
                .hasSize(BrokerRegistration.PREVIOUS_INCARNATIONS_MAX)
                .endsWith(before.incarnation())
                .doesNotHaveDuplicates();
    }

    @Test
    void wrongClusterFeatureLevelOrListenersAreRejected() {
        cluster.refused(
                ErrorCode.INCONSISTENT_CLUSTER_ID,
                TestCluster.register(cluster.newIncarnation(4, false).setClusterId("c2")));
        cluster.refused(
                ErrorCode.UNSUPPORTED_VERSION,
                TestCluster.register(cluster.newIncarnation(4, false)
                        .setFeatureLevelMin(FeatureRange.CURRENT.max() + 1)
                        .setFeatureLevelMax(Integer.MAX_VALUE)));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                TestCluster.register(cluster.newIncarnation(4, false).removeListeners("INTERNAL")));
        cluster.refused(
                ErrorCode.INVALID_REQUEST,
                TestCluster.register(cluster.newIncarnation(4, false).putListeners("CLIENT", "nowhere")));
    }
}
