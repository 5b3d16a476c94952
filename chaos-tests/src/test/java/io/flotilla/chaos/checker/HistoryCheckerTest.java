package io.flotilla.chaos.checker;

import static io.flotilla.chaos.checker.HistoryBuilder.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.history.Op.Act;
import io.flotilla.chaos.history.OpType;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

/** Each anomaly, and a similar history that passes. */
class HistoryCheckerTest {
    @Test
    void differentValuesAtOneOffsetAreInconsistent() {
        HistoryBuilder common = new HistoryBuilder()
                .sends(1, 10)
                .sends(2, 20)
                .unknownOutcome(1, 10)
                .unknownOutcome(2, 20);
        assertThat(common.polls(3, at(0, 10)).polls(4, at(0, 20)).anomalies())
                .containsExactly(AnomalyKind.INCONSISTENT_OFFSETS);
    }

    @Test
    void sameValueAtOneOffsetIsAccepted() {
        HistoryBuilder common = new HistoryBuilder()
                .sends(1, 10)
                .sends(2, 20)
                .unknownOutcome(1, 10)
                .unknownOutcome(2, 20);
        assertThat(common.polls(3, at(0, 10)).polls(4, at(0, 10)).anomalies()).isEmpty();
    }

    @Test
    void otherValueAtAnAcknowledgedOffsetIsInconsistent() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sends(2, 20).unknownOutcome(2, 20);
        assertThat(history.polls(3, at(0, 20)).anomalies()).contains(AnomalyKind.INCONSISTENT_OFFSETS);
    }

    @Test
    void valueAtTwoOffsetsIsADuplicate() {
        assertThat(new HistoryBuilder()
                        .sent(1, 10, 0)
                        .polls(3, at(0, 10), at(1, 10))
                        .anomalies())
                .containsExactly(AnomalyKind.DUPLICATE);
    }

    @Test
    void valueReadByTwoConsumersIsNoDuplicate() {
        HistoryBuilder history = new HistoryBuilder().sends(1, 10).unknownOutcome(1, 10);
        assertThat(history.polls(3, at(0, 10)).polls(4, at(0, 10)).anomalies()).isEmpty();
    }

    @Test
    void readOfARejectedValueIsAnAbortedRead() {
        assertThat(new HistoryBuilder()
                        .sends(1, 10)
                        .rejected(1, 10)
                        .polls(3, at(0, 10))
                        .anomalies())
                .containsExactly(AnomalyKind.ABORTED_READ);
    }

    @Test
    void valueWithUnknownOutcomeMayBeRead() {
        assertThat(new HistoryBuilder()
                        .sends(1, 10)
                        .unknownOutcome(1, 10)
                        .polls(3, at(0, 10))
                        .anomalies())
                .isEmpty();
    }

    @Test
    void readOfTheRejectedRecordOfAPartlyRejectedSendIsAnAbortedRead() {
        HistoryBuilder history = new HistoryBuilder().sends(1, 10, 11);
        history.add(
                1,
                OpType.INFO,
                Act.SEND,
                Mop.Send.unknown(HistoryBuilder.KEY, 10),
                Mop.Send.notApplied(HistoryBuilder.KEY, 11));
        assertThat(history.polls(3, at(0, 10), at(1, 11)).anomalies()).containsExactly(AnomalyKind.ABORTED_READ);
    }

    @Test
    void skippedAcknowledgedValueIsALostWrite() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).sent(1, 12, 2);
        assertThat(history.assigns(3, 1).polls(3, at(2, 12)).anomalies())
                .containsExactlyInAnyOrder(AnomalyKind.LOST_WRITE, AnomalyKind.POLL_SKIP);
        assertThat(history.verdict().counts()).containsEntry(AnomalyKind.LOST_WRITE, 2);
    }

    @Test
    void valueWithUnknownOutcomeMayBeMissing() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sends(2, 11)
                .unknownOutcome(2, 11)
                .sent(1, 12, 2);
        assertThat(history.assigns(3, 0).polls(3, at(0, 10), at(2, 12)).anomalies())
                .isEmpty();
    }

    @Test
    void acknowledgedTailMissingFromTheFinalReadIsUnseen() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).polls(3, at(0, 10));
        assertThat(history.finishes(3, 1).anomalies()).containsExactly(AnomalyKind.UNSEEN);
    }

    @Test
    void unreadTailIsAcceptedWithoutAFinalRead() {
        assertThat(new HistoryBuilder()
                        .sent(1, 10, 0)
                        .sent(1, 11, 1)
                        .polls(3, at(0, 10))
                        .anomalies())
                .isEmpty();
    }

    @Test
    void emptyFinalReadLeavesAcknowledgedRecordsUnseen() {
        assertThat(new HistoryBuilder().sent(1, 10, 0).finishes(3, 0).anomalies())
                .containsExactly(AnomalyKind.UNSEEN);
    }

    @Test
    void completeFinalReadIsAccepted() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).polls(3, at(0, 10), at(1, 11));
        assertThat(history.polls(9, at(0, 10), at(1, 11)).finishes(9, 2).anomalies())
                .isEmpty();
    }

    @Test
    void recordThatWasReadEarlierMustBeInTheFinalRead() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sends(2, 11)
                .unknownOutcome(2, 11)
                .polls(3, at(0, 10), at(1, 11));
        assertThat(history.polls(9, at(0, 10)).finishes(9, 1).anomalies()).containsExactly(AnomalyKind.UNSEEN);
    }

    @Test
    void unreadRecordWithUnknownOutcomeMayBeMissingFromTheFinalRead() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sends(2, 11)
                .unknownOutcome(2, 11)
                .polls(3, at(0, 10));
        assertThat(history.polls(9, at(0, 10)).finishes(9, 1).anomalies()).isEmpty();
    }

    @Test
    void missingLastRecordIsUnseenEvenIfTheFinalReadReportsTheEndOffset() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).polls(3, at(0, 10), at(1, 11));
        assertThat(history.polls(9, at(0, 10)).finishes(9, 2).anomalies()).containsExactly(AnomalyKind.UNSEEN);
    }

    @Test
    void gapInTheFinalReadIsALostWrite() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).sent(1, 12, 2);
        history.polls(3, at(0, 10), at(1, 11), at(2, 12));
        assertThat(history.polls(9, at(0, 10), at(2, 12)).finishes(9, 3).anomalies())
                .containsExactlyInAnyOrder(AnomalyKind.LOST_WRITE, AnomalyKind.POLL_SKIP);
    }

    @Test
    void finalReadWithoutPollsLeavesRecordsUnseen() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).polls(3, at(0, 10));
        assertThat(history.finishes(9, 1).anomalies()).containsExactly(AnomalyKind.UNSEEN);
    }

    @Test
    void skipBetweenPollsIsReported() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).sent(1, 12, 2);
        history.polls(4, at(0, 10), at(1, 11), at(2, 12));
        assertThat(history.polls(3, at(0, 10)).polls(3, at(2, 12)).anomalies()).containsExactly(AnomalyKind.POLL_SKIP);
    }

    @Test
    void skipWithinOnePollIsReported() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).sent(1, 12, 2);
        history.polls(4, at(0, 10), at(1, 11), at(2, 12));
        assertThat(history.polls(3, at(0, 10), at(2, 12)).anomalies()).containsExactly(AnomalyKind.POLL_SKIP);
    }

    @Test
    void firstPollPastTheAssignedOffsetIsASkip() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1);
        history.polls(4, at(0, 10), at(1, 11));
        assertThat(history.assigns(3, 0).polls(3, at(1, 11)).anomalies()).containsExactly(AnomalyKind.POLL_SKIP);
    }

    @Test
    void newAssignmentResetsThePosition() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).sent(1, 12, 2);
        history.polls(4, at(0, 10), at(1, 11), at(2, 12));
        assertThat(history.polls(3, at(0, 10)).assigns(3, 2).polls(3, at(2, 12)).anomalies())
                .isEmpty();
    }

    @Test
    void offsetsWithoutRecordsMayBeSkipped() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).sent(1, 12, 7);
        assertThat(history.polls(3, at(0, 10)).polls(3, at(7, 12)).anomalies()).isEmpty();
    }

    @Test
    void pollThatGoesBackwardsIsNonmonotonic() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1);
        assertThat(history.polls(3, at(0, 10), at(1, 11)).polls(3, at(1, 11)).anomalies())
                .containsExactly(AnomalyKind.NONMONOTONIC_POLL);
    }

    @Test
    void consumersHaveIndependentPositions() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1);
        assertThat(history.polls(3, at(0, 10), at(1, 11)).polls(4, at(1, 11)).anomalies())
                .isEmpty();
    }

    @Test
    void reorderingWithinOneSendIsNonmonotonic() {
        HistoryBuilder history = new HistoryBuilder().sends(1, 10, 11);
        history.add(
                1,
                OpType.OK,
                Act.SEND,
                Mop.Send.acked(HistoryBuilder.KEY, 10, 5),
                Mop.Send.acked(HistoryBuilder.KEY, 11, 4));
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).containsExactly(AnomalyKind.NONMONOTONIC_SEND);
    }

    @Test
    void unacknowledgedRecordStoredAfterALaterOneIsNonmonotonic() {
        HistoryBuilder history = new HistoryBuilder().sends(1, 10, 11);
        history.add(
                1,
                OpType.INFO,
                Act.SEND,
                Mop.Send.unknown(HistoryBuilder.KEY, 10),
                Mop.Send.acked(HistoryBuilder.KEY, 11, 4));
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).containsExactly(AnomalyKind.NONMONOTONIC_SEND);
    }

    @Test
    void concurrentSendsOfTwoProcessesMayLandInAnyOrder() {
        HistoryBuilder history =
                new HistoryBuilder().sends(1, 10).sends(2, 11).acked(1, 10, 5).acked(2, 11, 4);
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).isEmpty();
    }

    @Test
    void valueThatWasNeverSentIsAPhantom() {
        assertThat(new HistoryBuilder()
                        .sent(1, 10, 0)
                        .polls(3, at(0, 10), at(1, 77))
                        .anomalies())
                .containsExactly(AnomalyKind.PHANTOM);
    }

    @Test
    void valueSentToAnotherPartitionIsAPhantom() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0);
        history.add(3, OpType.OK, Act.POLL, new Mop.Read("t-1", 0, 10), new Mop.Read(HistoryBuilder.KEY, 0, 10));
        assertThat(history.anomalies()).containsExactly(AnomalyKind.PHANTOM);
    }

    @Test
    void valueOfAnIncompleteSendMayBeRead() {
        assertThat(new HistoryBuilder().sends(1, 10).polls(3, at(0, 10)).anomalies())
                .isEmpty();
    }

    @Test
    void sendBelowAnEarlierAcknowledgedOffsetViolatesRealtimeOrder() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 5).sent(2, 11, 4);
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).containsExactly(AnomalyKind.REALTIME_ORDER);
    }

    @Test
    void realtimeOrderAlsoAppliesToSendsWithUnknownOutcome() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 5).sends(2, 11).unknownOutcome(2, 11);
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).containsExactly(AnomalyKind.REALTIME_ORDER);
    }

    @Test
    void sendThatOverlapsAnAcknowledgedOneMayLandBelowIt() {
        HistoryBuilder history =
                new HistoryBuilder().sends(2, 11).sent(1, 10, 5).acked(2, 11, 4);
        assertThat(history.polls(3, at(4, 11), at(5, 10)).anomalies()).isEmpty();
    }

    @Test
    void endOffsetMustCoverAcknowledgedRecords() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sent(1, 11, 1)
                .requestsEnd(4)
                .receivesEnd(4, 1);
        assertThat(history.polls(3, at(0, 10), at(1, 11)).anomalies()).containsExactly(AnomalyKind.END_OFFSET);
    }

    @Test
    void endOffsetMayMissAConcurrentlyAcknowledgedRecord() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sends(1, 11)
                .requestsEnd(4)
                .acked(1, 11, 1)
                .receivesEnd(4, 1);
        assertThat(history.polls(3, at(0, 10), at(1, 11)).anomalies()).isEmpty();
    }

    @Test
    void endOffsetMustCoverRecordsThatWereRead() {
        HistoryBuilder history =
                new HistoryBuilder().sends(1, 10).unknownOutcome(1, 10).polls(3, at(0, 10));
        assertThat(history.requestsEnd(4).receivesEnd(4, 0).anomalies()).containsExactly(AnomalyKind.END_OFFSET);
    }

    @Test
    void endOffsetMayMissAConcurrentlyReadRecord() {
        HistoryBuilder history = new HistoryBuilder()
                .sends(1, 10)
                .unknownOutcome(1, 10)
                .requestsEnd(4)
                .polls(3, at(0, 10));
        assertThat(history.receivesEnd(4, 0).anomalies()).isEmpty();
    }

    @Test
    void differentDigestsAreReported() {
        assertThat(new HistoryBuilder().digest(1, 5, "aa").digest(2, 5, "ab").anomalies())
                .containsExactly(AnomalyKind.REPLICA_DIGEST);
        assertThat(new HistoryBuilder().digest(1, 5, "aa").digest(2, 4, "aa").anomalies())
                .containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void equalDigestsAreAccepted() {
        assertThat(new HistoryBuilder().digest(1, 5, "aa").digest(2, 5, "aa").anomalies())
                .isEmpty();
    }

    @Test
    void digestsThatCoverAllRecordsAreAccepted() {
        assertThat(new HistoryBuilder()
                        .expects(1, 1, 0)
                        .sent(1, 10, 0)
                        .equalDigests(0, 1)
                        .anomalies())
                .isEmpty();
    }

    @Test
    void equalDigestsOfEmptyReplicasAreReported() {
        assertThat(new HistoryBuilder().sent(1, 10, 0).equalDigests(0, 0).anomalies())
                .containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void digestsThatEndBelowAReadRecordAreReported() {
        HistoryBuilder history = new HistoryBuilder()
                .sent(1, 10, 0)
                .sends(2, 11)
                .unknownOutcome(2, 11)
                .polls(3, at(0, 10), at(1, 11));
        assertThat(history.equalDigests(0, 1).anomalies()).containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void digestsThatStartAboveTheFirstRecordAreReported() {
        assertThat(new HistoryBuilder()
                        .sent(1, 10, 0)
                        .sent(1, 11, 1)
                        .equalDigests(1, 2)
                        .anomalies())
                .containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void replicasThatAllFailWithTheSameErrorAreReported() {
        HistoryBuilder history = new HistoryBuilder()
                .cannotBeRead(1, "gone")
                .cannotBeRead(2, "gone")
                .cannotBeRead(3, "gone");
        assertThat(history.anomalies()).containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void missingDigestOfOneReplicaIsReported() {
        HistoryBuilder history = new HistoryBuilder().expects(1, 1, 0).sent(1, 10, 0);
        assertThat(history.digest(1, 1, "aa")
                        .digest(2, 1, "aa")
                        .digest(2, 1, "aa")
                        .anomalies())
                .containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void partitionWithoutDigestsIsReported() {
        HistoryBuilder history =
                new HistoryBuilder().expects(1, 1, 0).sent(1, 10, 0).equalDigests(0, 1);
        history.add(4, OpType.INVOKE, Act.SEND, Mop.Send.unknown("t-1", 11));
        assertThat(history.anomalies()).containsExactly(AnomalyKind.REPLICA_DIGEST);
    }

    @Test
    void historyThatSendsAValueTwiceIsMalformed() {
        HistoryBuilder history = new HistoryBuilder().sent(1, 10, 0).sends(1, 10);
        assertThatThrownBy(history::verdict)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("values must be unique");
    }

    @Test
    void legalAnomaliesAreNotCounted() {
        HistoryBuilder history =
                new HistoryBuilder().sent(1, 10, 0).sent(1, 11, 1).polls(3, at(1, 11));
        assertThat(HistoryChecker.check(history.ops(), EnumSet.of(AnomalyKind.LOST_WRITE, AnomalyKind.VACUOUS))
                        .holds())
                .isTrue();
    }
}
