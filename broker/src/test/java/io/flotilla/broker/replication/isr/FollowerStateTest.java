package io.flotilla.broker.replication.isr;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.broker.storage.truncation.EpochEnds;
import io.flotilla.broker.storage.truncation.FollowerLog;
import io.flotilla.broker.storage.truncation.FollowerState;
import io.flotilla.broker.storage.truncation.FollowerStep;
import io.flotilla.broker.storage.truncation.FollowerStep.Append;
import io.flotilla.broker.storage.truncation.FollowerStep.Discard;
import io.flotilla.broker.storage.truncation.FollowerStep.RestartAt;
import io.flotilla.broker.storage.truncation.FollowerStep.TruncateTo;
import io.flotilla.broker.storage.truncation.LeaderResponse;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a follower truncates its log to match the leader's. */
class FollowerStateTest {
    private static final int EPOCH = 7;

    /** The start offset of each epoch in the follower's log. */
    private final TreeMap<Integer, Long> epochs = new TreeMap<>();

    private FollowerState follower = follower(0, 0);

    @Test
    void r1TruncatesToTheSmallerEpochEndOffsetAndNeverToTheHighWatermark() {
        logOf(20, 12).epoch(1, 0).epoch(5, 15);
        assertThat(diverging(1, 18)).isEqualTo(new TruncateTo(15, false)); // the follower's end of epoch 1
        assertThat(diverging(5, 17)).isEqualTo(new TruncateTo(17, false)); // the leader's end of epoch 5
    }

    @Test
    void r1TruncatesRepeatedlyUntilTheLogsMatch() {
        logOf(30, 0).epoch(1, 0).epoch(3, 10).epoch(5, 20);
        assertThat(diverging(4, 25)).isEqualTo(new TruncateTo(20, false)); // no local epoch 4, so the end of epoch 3
        truncatedTo(20, 3);
        assertThat(diverging(2, 12)).isEqualTo(new TruncateTo(10, false));
        truncatedTo(10, 1);
        assertThat(matching(10)).isEqualTo(new Append());
    }

    @Test
    void r1WithoutACommonEpochTheFollowerRestartsAtTheLeadersLogStart() {
        logOf(30, 0).epoch(5, 0);
        var response = new LeaderResponse(EPOCH, 1, 30, -1, 40, 4, 0, Optional.of(new EpochEnd(EpochEnd.NO_EPOCH, 4)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new RestartAt(4, false));
        response = new LeaderResponse(EPOCH, 1, 30, -1, 40, 4, 0, Optional.of(new EpochEnd(2, 9)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new RestartAt(4, false));
    }

    /** The leader's log starts earlier, so restarting there would bring deleted records back. */
    @Test
    void r1LogWithOnlyLaterEpochsIsTruncatedToItsOwnStart() {
        follower = new FollowerState(EPOCH, new FollowerLog(50, 52, 5, 52), new AtomicLong()::incrementAndGet, 50);
        epoch(5, 50);
        var response = new LeaderResponse(EPOCH, 1, 52, -1, 60, 30, 0, Optional.of(new EpochEnd(4, 50)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new TruncateTo(50, false));
        response = new LeaderResponse(EPOCH, 1, 52, -1, 60, 30, 0, Optional.of(new EpochEnd(4, 49)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new RestartAt(30, true));
        response = new LeaderResponse(EPOCH, 1, 52, -1, 60, 50, 0, Optional.of(new EpochEnd(4, 55)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new TruncateTo(50, false));
        response = new LeaderResponse(EPOCH, 1, 52, -1, 60, 30, 0, Optional.of(new EpochEnd(5, 50)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new TruncateTo(50, false));
    }

    @Test
    void followerBelowTheLeadersLogStartRestartsThere() {
        logOf(30, 30).epoch(5, 0);
        var response = new LeaderResponse(EPOCH, 1, 30, -1, 90, 50, 0, Optional.empty());
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new RestartAt(50, false));
        response = new LeaderResponse(EPOCH, 1, 30, 5, 90, 30, 0, Optional.empty());
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new Append());
    }

    @Test
    void truncationBelowTheHighWatermarkIsFlagged() {
        logOf(30, 25).epoch(5, 0);
        assertThat(diverging(5, 20)).isEqualTo(new TruncateTo(20, true));
        assertThat(diverging(5, 25)).isEqualTo(new TruncateTo(25, false));
        var response = new LeaderResponse(EPOCH, 1, 30, -1, 40, 25, 0, Optional.of(new EpochEnd(-1, 25)));
        assertThat(follower.onResponse(response, this::endOf)).isEqualTo(new RestartAt(25, false));
    }

    /** The leader has offsets 10 to 29: epoch 3 up to 19, then epoch 5. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # the follower's end and last epoch, then the diverging epoch and its end
            20,  3,   ,
            21,  3,  3, 20
            15,  4,  3, 20
            31,  5,  5, 30
             9,  2,   ,
            10,  2, -1, 10
            30, -1,   ,
            31, -1, -1, 10
            """)
    void r1LogsDivergeUnlessTheLeaderHasTheFollowersLastEpochUpToItsEnd(
            long end, int lastEpoch, Integer epoch, Long epochEnd) {
        EpochEnds leaders =
                asked -> asked < 3 ? new EpochEnd(-1, 10) : asked < 5 ? new EpochEnd(3, 20) : new EpochEnd(5, 30);
        assertThat(new FollowerLog(0, end, lastEpoch, end).divergence(10, 30, leaders))
                .isEqualTo(epoch == null ? null : new EpochEnd(epoch, epochEnd));
    }

    @Test
    void logEndMovesBackOnlyByATruncation() {
        logOf(20, 20).follower.onLog(new FollowerLog(5, 20, 5, 20));
        assertThatThrownBy(() -> follower.onLog(new FollowerLog(5, 19, 5, 19))).hasMessageContaining("decreased");
    }

    @Test
    void r9HighWatermarkOfADivergingResponseIsNotAdopted() {
        logOf(20, 12).epoch(5, 0);
        diverging(5, 17);
        truncatedTo(17, 5);
        assertThat(follower.highWatermark()).isEqualTo(12);
    }

    @Test
    void r9WatermarkNeverPassesTheFollowersOwnEnd() {
        logOf(20, 12).epoch(5, 0);
        follower.adoptHighWatermark(40);
        assertThat(follower.highWatermark()).isEqualTo(20);
    }

    @Test
    void r11FullTruncationLiftsTheWatermarkToTheLogStart() {
        logOf(20, 12).epoch(5, 0);
        follower.onTruncated(new FollowerLog(50, 50, -1, 50));
        assertThat(follower.highWatermark()).isEqualTo(50);
    }

    @Test
    void truncationLowersTheHighWatermark() {
        logOf(20, 20).epoch(5, 0);
        truncatedTo(15, 5);
        assertThat(follower.highWatermark()).isEqualTo(15);
    }

    @Test
    void r10ResponsesForAnotherEpochSessionOrOffsetAreDiscarded() {
        logOf(20, 0).epoch(5, 0);
        assertThat(follower.onResponse(leaderResponse(EPOCH - 1, 1, 20, 5), this::endOf))
                .isInstanceOf(Discard.class);
        assertThat(follower.onResponse(leaderResponse(EPOCH + 1, 1, 20, 5), this::endOf))
                .isInstanceOf(Discard.class);
        assertThat(follower.onResponse(leaderResponse(EPOCH, 0, 20, 5), this::endOf))
                .isInstanceOf(Discard.class);
        assertThat(follower.onResponse(leaderResponse(EPOCH, 1, 19, 5), this::endOf))
                .isInstanceOf(Discard.class);
        assertThat(follower.onResponse(leaderResponse(EPOCH, 1, 20, 5), this::endOf))
                .isEqualTo(new Append());
    }

    @Test
    void r10BatchesOfALaterEpochAreDiscarded() {
        logOf(20, 0).epoch(5, 0);
        assertThat(follower.onResponse(leaderResponse(EPOCH, 1, 20, EPOCH + 1), this::endOf))
                .isInstanceOf(Discard.class);
        assertThat(follower.onResponse(leaderResponse(EPOCH, 1, 20, EPOCH), this::endOf))
                .isEqualTo(new Append());
    }

    @Test
    void r10ResponsesFromAnEarlierStreamAreDiscarded() {
        logOf(20, 0).epoch(5, 0);
        follower.startSession();
        assertThat(matching(20)).isInstanceOf(Discard.class);
    }

    @Test
    void r10ResponsesFromBeforeATruncationAreDiscarded() {
        logOf(20, 0).epoch(5, 0);
        truncatedTo(15, 5);
        follower.onLog(new FollowerLog(0, 20, EPOCH, 20)); // grew back to the same end
        assertThat(matching(20)).isInstanceOf(Discard.class);
    }

    @Test
    void r15FollowerKeepsTheHighestConfirmationRoundItReceived() {
        follower.onResponse(new LeaderResponse(EPOCH, 1, 0, -1, 0, 0, 9, Optional.empty()), this::endOf);
        follower.onResponse(new LeaderResponse(EPOCH, 1, 0, -1, 0, 0, 8, Optional.empty()), this::endOf);
        assertThat(follower.seenRound()).isEqualTo(9);
    }

    private FollowerStateTest logOf(long logEnd, long highWatermark) {
        follower = follower(logEnd, highWatermark);
        return this;
    }

    private static FollowerState follower(long logEnd, long highWatermark) {
        return new FollowerState(
                EPOCH, new FollowerLog(0, logEnd, 5, logEnd), new AtomicLong()::incrementAndGet, highWatermark);
    }

    private FollowerStateTest epoch(int epoch, long startOffset) {
        epochs.put(epoch, startOffset);
        return this;
    }

    private EpochEnd endOf(int requestedEpoch) {
        var floor = epochs.floorEntry(requestedEpoch);
        if (floor == null) {
            return new EpochEnd(EpochEnd.NO_EPOCH, follower.log().logStart());
        }
        var next = epochs.higherEntry(requestedEpoch);
        return new EpochEnd(floor.getKey(), next == null ? follower.log().logEnd() : next.getValue());
    }

    private void truncatedTo(long offset, int lastEpoch) {
        epochs.tailMap(lastEpoch, false).clear();
        follower.onTruncated(new FollowerLog(0, offset, lastEpoch, offset));
    }

    private FollowerStep diverging(int epoch, long endOffset) {
        return follower.onResponse(
                new LeaderResponse(
                        EPOCH,
                        follower.session(),
                        follower.log().logEnd(),
                        -1,
                        40,
                        0,
                        0,
                        Optional.of(new EpochEnd(epoch, endOffset))),
                this::endOf);
    }

    private FollowerStep matching(long fetchOffset) {
        long requestSession = fetchOffset == 10 ? follower.session() : 1;
        return follower.onResponse(leaderResponse(EPOCH, requestSession, fetchOffset, 5), this::endOf);
    }

    private static LeaderResponse leaderResponse(int epoch, long session, long fetchOffset, int batchEpoch) {
        return new LeaderResponse(epoch, session, fetchOffset, batchEpoch, 0, 0, 0, Optional.empty());
    }
}
