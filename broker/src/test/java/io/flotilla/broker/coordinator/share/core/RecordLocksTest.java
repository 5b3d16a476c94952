package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordLocksTest {
    private static final int LOCK_MS = 30_000;

    private final ShareFixture queue = new ShareFixture();

    @ParameterizedTest
    @CsvSource({
        "4, 999, false, 4",
        "9, 200, false, 2",
        "9, 199, false, 1",
        "9, 1, false, 1",
        "4, 999, true, 6",
        "9, 100, true, 3"
    })
    void requestGetsRecordsUpToItsLimitsOrTheEndOfTheirBatch(int max, int bytesMax, boolean wholeBatches, int count) {
        queue.scanUnordered(3);
        queue.scanUnordered(3);

        var params = new AcquireParams(null, max, bytesMax, 0, wholeBatches);

        assertThat(queue.locks().acquire(params, max, 6, queue.now()).records()).hasSize(count);
    }

    @Test
    void recordAtTheReadableEndIsNotDelivered() {
        queue.scanUnordered(3);

        assertThat(offsets(queue.locks().acquire(params(0), 9, 2, queue.now()))).containsExactly(0L, 1L);
    }

    @Test
    void onlyAttemptsAreNotDeliveredAlone() {
        queue.configure("share.delivery.count.limit", "1");
        queue.scanUnordered(2);

        assertThat(offsets(queue.acquire(9))).containsExactly(0L, 1L);
    }

    @Test
    void onlyLocksOfRecordsWithAKeyAreOrdered() {
        queue.scan(0, 7, 0, 7);

        assertThat(queue.acquire(1).ordered()).isFalse();
        assertThat(queue.acquire(9).ordered()).isTrue();
        assertThat(LongStream.range(0, 5).filter(queue.locks()::isLockedInOrder))
                .containsExactly(1L);
        assertThat(queue.locks().isExhausted()).isFalse();
    }

    @Test
    void redriveLocksAWaitingRecordButNoneThatIsLockedFailedOrBlocked() {
        queue.scan(List.of(queue.record(0, 0, 7), queue.record(1, 0, 7), queue.unreadable(2), queue.record(3, 900, 0)));
        Acquisition first = queue.acquire(9);
        assertThat(LongStream.range(0, 5).filter(queue.locks()::isHeld)).containsExactly(0L, 1L, 2L);
        assertThat(queue.locks().acquire(4, 5_000, queue.now())).isEmpty();

        assertThat(queue.locks().acquire(3, 5_000, queue.now()).orElseThrow()).isGreaterThan(first.lockId());

        assertThat(queue.nextDeliveryAfter(5_000)).isEqualTo(new Acquisition.Delivery(3, 2, 100));
    }

    @ParameterizedTest
    @CsvSource({"100, 900", "101, 1000"})
    void lockRestartsIfATenthOfItHasPassedBeforeTheDelivery(long passedMs, long leftMs) {
        queue.scanUnordered(1);
        Acquisition lock = queue.locks().acquire(params(1_000), 9, 9, queue.now());
        queue.after(passedMs);

        queue.locks().restartLocks(lock, params(1_000), queue.now());

        assertThat(queue.nextDeliveryAfter(leftMs).deliveryCount()).isEqualTo(2);
    }

    @Test
    void newLeaderExtendsLocksToTenSecondsAndShortensNone() {
        queue.scanUnordered(2);
        queue.acquire(1);
        queue.after(LOCK_MS - 1);
        queue.acquire(1);
        queue.commit();
        queue.failOver();

        queue.locks().extendLoadedLocks(queue.now());

        assertThat(queue.nextDeliveryAfter(10_000).offset()).isZero();
        assertThat(queue.nextDeliveryAfter(LOCK_MS - 10_000).offset()).isOne();
    }

    @Test
    void formerLeaderRedirectsTheReceiptOfItsSuccessor() {
        queue.scanUnordered(1);
        queue.commit();
        SharePartition former = queue.partition;
        queue.failOver();
        Acquisition lock = queue.acquire(1);
        queue.partition = former;

        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).contains(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void groupThatForbidsRenewalsAllowsOtherAcknowledgements() {
        queue.configure("share.renew.acknowledge.enable", "false");
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);

        assertThat(queue.ack(lock, 0, LockAction.RENEW)).contains(ErrorCode.INVALID_REQUEST);
        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "RELEASE, -1, 100, 2",
        "RELEASE, 70, 70, 2",
        "RELEASE, 0, 0, 2",
        "POSTPONE, 70, 70, 1",
        "POSTPONE, 0, 0, 1"
    })
    void acknowledgementSetsTheTimeAndCountOfTheNextDelivery(LockAction action, long delayMs, long waitMs, int count) {
        queue.configure("share.retry.backoff.ms", "100");
        queue.scanUnordered(1);
        var ack = new LockAck(0, queue.acquire(1).lockId(), action, delayMs, "");
        queue.after(5);

        assertThat(queue.ack(ack)).isEmpty();
        assertThat(queue.ack(ack)).as("repeated").isEmpty();

        assertThat(queue.nextDeliveryAfter(waitMs).deliveryCount()).isEqualTo(count);
    }

    @ParameterizedTest
    @CsvSource({"-1, 30000", "70, 70"})
    void renewedLockLastsForItsOwnDurationOrTheGroups(long requestedMs, long lockMs) {
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.after(5);

        queue.ack(new LockAck(0, lock.lockId(), LockAction.RENEW, requestedMs, ""));

        assertThat(queue.nextDeliveryAfter(lockMs).deliveryCount()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"DROP, ACCEPT", "DROP, REJECT", "HOLD, REJECT", "RETRY, REJECT"})
    void repeatedAcceptOrRejectSucceedsAndChangesNothing(FailurePolicy policy, LockAction action) {
        queue.failures().setPolicy(policy);
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.ack(lock, 0, action);
        queue.commit();

        assertThat(queue.ack(lock, 0, action)).isEmpty();
        assertThat(queue.ack(lock, 0, LockAction.RENEW)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.progress().hasChanges()).isFalse();
    }

    @Test
    void acceptOfARecordThatItsRejectionHasDroppedFails() {
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.ack(lock, 0, LockAction.REJECT);

        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void leaderKnowsTheLast2000StaleReceiptsUnlessItLacksMemory() {
        queue.configure("share.partition.max.record.locks", "2001");
        queue.scanUnordered(2_001);
        Acquisition stale = queue.acquire(2_001);
        queue.after(LOCK_MS);
        Acquisition current = queue.acquire(2_001);
        offsets(current).forEach(offset -> queue.ack(current, offset, LockAction.ACCEPT));
        queue.partition.limitMemory(1 << 20, 0, queue.now());
        assertThat(queue.ack(stale, 0, LockAction.ACCEPT))
                .as("counts as a retry")
                .isEmpty();
        assertThat(queue.ack(stale, 1, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.partition.heapBytes())
                .isEqualTo(queue.partition.limitBytesInUse())
                .isGreaterThan(40_000);

        queue.partition.limitMemory(40_000, 0, queue.now());

        assertThat(queue.partition.heapBytes()).isLessThanOrEqualTo(40_000);
        assertThat(queue.ack(stale, 2_000, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void failuresDuringAPauseUseUpNoAttempts() {
        queue.scanUnordered(2);
        queue.acquire(2);
        queue.after(LOCK_MS);
        Acquisition lock = queue.acquire(2);
        queue.configure("share.paused", "true", "share.delivery.count.limit", "2");

        queue.ack(lock, 0, LockAction.RELEASE);
        queue.after(LOCK_MS + 1);
        queue.ack(lock, 1, LockAction.RELEASE);

        assertThat(queue.stored().progress().getRedelivered()).isZero();
        queue.configure();
        assertThat(queue.acquire(9).records())
                .extracting(Acquisition.Delivery::deliveryCount)
                .containsExactly(2, 2);
        assertThat(queue.stored().progress().getRedelivered()).isEqualTo(2);
    }

    private static AcquireParams params(int lockMs) {
        return new AcquireParams(null, 9, Integer.MAX_VALUE, lockMs, false);
    }
}
