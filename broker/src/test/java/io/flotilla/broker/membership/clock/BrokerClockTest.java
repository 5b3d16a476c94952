package io.flotilla.broker.membership.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.time.Clock;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BrokerClockTest implements Clock {
    private static final long START_MS = 1_700_000_000_000L;
    private static final long YEAR_MS = 365 * 86_400_000L;
    private static final long SKEW_MS = 60_000;
    private static final long SETTLE_MS = 1_800_000;
    private static final long POLL_MS = 2_000;

    private long elapsedMs;
    private long errorMs;
    private BrokerClock clock = start();

    @Override
    public long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(elapsedMs - 5_000); // the origin is arbitrary
    }

    @Override
    public long wallMs() {
        return trueMs() + errorMs;
    }

    @Test
    void theFirstReadingAfterAJumpExpiresNothingAndJumpingBackResumesExpiry() {
        peersAreOffBy(0, 0);
        errorMs = YEAR_MS;
        assertThat(clock.expiryMs()).isEqualTo(START_MS);
        elapsedMs += 15_000;
        assertThat(clock.expiryMs()).isEqualTo(START_MS);
        assertThat(clock.maxSkewMs()).isEqualTo(YEAR_MS);

        errorMs = 0;

        assertThat(clock.expiryMs()).isEqualTo(trueMs());
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS})
    void aClockThatDisagreesWithTheMajorityReturnsThePeersTimeAndKeepsExpiryPaused(long error) {
        peersAreOffBy(0, 0);
        errorMs = error;
        assertThat(clock.wallMs()).isEqualTo(trueMs());

        elapsedMs += 10 * SETTLE_MS;
        clock.updatePeers(Set.of(2, 3), false); // isolated: no new samples

        assertThat(clock.wallMs()).isEqualTo(trueMs());
        assertThat(clock.expiryMs()).isLessThanOrEqualTo(START_MS);
    }

    @Test
    void aBrokerThatStartsWithAWrongClockExpiresNothingUntilTheCorrectionHasSettled() {
        errorMs = YEAR_MS;
        clock = start();
        assertThat(clock.expiryMs()).isZero();
        clock.updatePeers(Set.of(2, 3), false);
        assertThat(clock.expiryMs()).isZero();
        peersAreOffBy(0, 0);
        assertThat(clock.expiryMs()).isEqualTo(START_MS);
        poll(0, 0);

        errorMs = 0;
        assertThat(clock.isExpiryPaused()).isTrue();
        elapsedMs += SETTLE_MS;

        assertThat(clock.expiryMs()).isEqualTo(trueMs());
    }

    @Test
    void theTimeIsVerifiedOnceAMajorityAgreesOnIt() {
        errorMs = YEAR_MS;
        clock = start();
        assertThat(clock.isWallTimeVerified()).as("without peers").isFalse();
        peersAreOffBy(0);
        assertThat(clock.isWallTimeVerified()).as("one against one").isFalse();

        poll(0, 0);
        poll(0, 0);

        assertThat(clock.isWallTimeVerified()).isTrue();
        assertThat(clock.wallMs()).isEqualTo(trueMs());
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS})
    void aSingleBrokersTimeStaysVerifiedAfterAJump(long error) {
        clock.updatePeers(Set.of(), true);

        errorMs = error;

        assertThat(clock.isWallTimeVerified()).isTrue();
    }

    @Test
    void aJumpOfOnePeerOfTwoDoesNotInterruptExpiry() {
        poll(0, 0);

        poll(YEAR_MS, 0);

        assertThat(clock.isExpiryPaused()).isFalse();
    }

    @Test
    void oneWrongPeerOfTwoDoesNotPauseExpiry() {
        poll(YEAR_MS, SKEW_MS);
        poll(YEAR_MS, SKEW_MS);

        assertThat(clock.isExpiryPaused()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, POLL_MS, SETTLE_MS})
    void aReportFromBeforeAJumpDoesNotConfirmTheJump(long reportAgeMs) {
        poll(0, 0);
        poll(0, YEAR_MS);
        poll(0, YEAR_MS);
        elapsedMs += reportAgeMs;

        errorMs = YEAR_MS;

        assertThat(clock.wallMs()).isEqualTo(trueMs());
        assertThat(clock.isWallTimeVerified()).isFalse();
        elapsedMs += SETTLE_MS;
        poll(0); // broker 3 is unreachable
        assertThat(clock.wallMs()).isEqualTo(trueMs());
        assertThat(clock.expiryMs()).isLessThanOrEqualTo(trueMs());
    }

    @Test
    void twoPeersThatAreWrongOneAfterTheOtherAreNoMajority() {
        poll(0, 0);
        poll(0, YEAR_MS);
        poll(0, YEAR_MS);

        for (int round = 0; round < 5; round++) {
            poll(YEAR_MS);
            assertThat(clock.wallMs()).isEqualTo(trueMs());
        }
    }

    @Test
    void aRestartedBrokerDoesNotAddUpReportsFromDifferentTimes() {
        clock.onPeerTime(3, trueMs() + YEAR_MS, nanos());

        poll(YEAR_MS);
        poll(YEAR_MS);

        assertThat(clock.isWallTimeVerified()).isFalse();
    }

    @Test
    void theLastReportOfTheOnlyPeerDoesNotConfirmAJump() {
        poll(0);
        poll(YEAR_MS);

        errorMs = YEAR_MS;

        assertThat(clock.isWallTimeVerified()).isFalse();
        elapsedMs += SETTLE_MS;
        assertThat(clock.expiryMs()).isLessThanOrEqualTo(trueMs());
    }

    @Test
    void aBrokerStopsStampingRecordsWithTheTimeOfADeadPeer() {
        poll(0);
        poll(YEAR_MS);
        poll(YEAR_MS);

        elapsedMs += 5 * POLL_MS;

        assertThat(clock.wallMs()).isEqualTo(trueMs());
        assertThat(clock.isExpiryPaused()).isTrue();
    }

    @Test
    void aClockThatDriftsTowardsTheReportOfADeadPeerIsNotTrusted() {
        poll(0, 4 * SKEW_MS);
        for (int step = 0; step < 8; step++) {
            errorMs += SKEW_MS / 2;
            elapsedMs += 5 * POLL_MS;
            poll(0);
        }

        assertThat(clock.expiryMs()).isLessThanOrEqualTo(trueMs());
    }

    @Test
    void anIsolatedBrokerKeepsTrustingItsClock() {
        poll(0, 0);

        elapsedMs += 10 * SETTLE_MS;
        poll();

        assertThat(clock.isExpiryPaused()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS})
    void aCorrectionOfAllClocksIsTrustedAfterTheSettleTimeAlthoughOnePeerIsDown(long error) {
        errorMs = error;
        clock = start();
        poll(error, error);

        errorMs = 0;
        poll(0);
        poll(0);
        assertThat(clock.isWallTimeVerified()).isTrue();
        assertThat(clock.isExpiryPaused()).isTrue();
        elapsedMs += SETTLE_MS;

        assertThat(clock.expiryMs()).isEqualTo(trueMs());
        assertThat(clock.wallMs()).isEqualTo(trueMs());
    }

    @Test
    void disagreeingWithTheOnlyPeerPausesExpiryUntilThatPeerIsDownForTheSettleTime() {
        peersAreOffBy(-SKEW_MS - 1);
        clock.updatePeers(Set.of(), false);
        assertThat(clock.isExpiryPaused()).isTrue();

        elapsedMs += SETTLE_MS;
        clock.updatePeers(Set.of(), false);

        assertThat(clock.isExpiryPaused()).isFalse();
    }

    @Test
    void aSingleBrokerResumesExpiryOneSettleTimeAfterAJump() {
        clock.updatePeers(Set.of(), true);
        assertThat(clock.expiryMs()).isEqualTo(START_MS);

        errorMs = YEAR_MS;
        assertThat(clock.expiryMs()).isEqualTo(START_MS);
        elapsedMs += SETTLE_MS - 1;
        assertThat(clock.expiryMs()).isEqualTo(START_MS);
        elapsedMs += 1;

        assertThat(clock.expiryMs()).isEqualTo(wallMs());
    }

    @Test
    void aSingleBrokerDoesNotBackdateRecordsAfterAJump() {
        clock.updatePeers(Set.of(), true);

        errorMs = -YEAR_MS;

        assertThat(clock.wallMs()).isEqualTo(trueMs());
    }

    @Test
    void aJumpOfAllClocksPausesExpiry() {
        peersAreOffBy(0, 0);

        errorMs = YEAR_MS;
        peersAreOffBy(YEAR_MS, YEAR_MS);

        assertThat(clock.expiryMs()).isEqualTo(START_MS);
    }

    @Test
    void aClockThatDriftsAheadOfItsPeersInSmallStepsExpiresNothingEarly() {
        for (int step = 0; step < 100; step++) {
            peersAreOffBy(0, 0);
            errorMs += SKEW_MS / 2;
        }

        assertThat(clock.expiryMs()).isLessThanOrEqualTo(trueMs());
    }

    @Test
    void aStartingBrokerWaitsForAbsentPeersNoLongerThanTheSettleTime() {
        clock.updatePeers(Set.of(), false);
        elapsedMs += SETTLE_MS - 1;
        clock.updatePeers(Set.of(), false);
        assertThat(clock.isExpiryPaused()).isTrue();

        elapsedMs += 1;

        assertThat(clock.expiryMs()).isEqualTo(trueMs());
    }

    @Test
    void anExpiryPauseIsLoggedOnceWithTheLocalAndThePeersTimes() {
        peersAreOffBy(0, 0);
        errorMs = YEAR_MS;

        assertThat(CapturedLog.during(BrokerClock.class, () -> peersAreOffBy(0, 0)))
                .singleElement()
                .asString()
                .contains("[WARN] Expiry is paused", "2024-11-13T22:13:20Z", "3=2023-11-14T22:13:20Z");
    }

    private BrokerClock start() {
        return new BrokerClock(this, new BrokerClock.Settings(SKEW_MS, SETTLE_MS));
    }

    private long trueMs() {
        return START_MS + elapsedMs;
    }

    /** The next poll of brokers 2 and 3, to which only the first {@code errorsMs.length} respond. */
    private void poll(long... errorsMs) {
        elapsedMs += POLL_MS;
        clock.updatePeers(Set.of(2, 3), false);
        peersAreOffBy(errorsMs);
    }

    private void peersAreOffBy(long... errorsMs) {
        for (int i = 0; i < errorsMs.length; i++) {
            clock.onPeerTime(2 + i, trueMs() + errorsMs[i], nanos());
        }
    }
}
