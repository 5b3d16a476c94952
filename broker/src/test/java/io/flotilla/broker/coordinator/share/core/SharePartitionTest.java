package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.DEAD_LETTERS;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SharePartitionTest {

    @Test
    void recordThatIsRenewedForEverHoldsUpNoOther() {
        var queue = new ShareFixture("share.partition.max.record.locks", "100");
        queue.scanUnordered(1);
        Acquisition stuck = queue.acquire(1);

        for (int round = 0; round < 100; round++) {
            assertThat(queue.partition.scanLimit()).isGreaterThanOrEqualTo(99);
            queue.scanUnordered(99);
            Acquisition next = queue.acquire(1_000);
            assertThat(next.records()).hasSize(99);
            offsets(next).forEach(offset -> queue.ack(next, offset, LockAction.ACCEPT));
            assertThat(queue.ack(stuck, 0, LockAction.RENEW)).isEmpty();
            queue.after(20_000);
        }

        assertThat(queue.partition.progress().startOffset()).isZero();
    }

    @Test
    void locksAndBackOffsThatAWrongClockHasSetAYearAheadEndButDelaysStay() {
        long yearMs = 365 * 86_400_000L;
        var queue = new ShareFixture("share.retry.backoff.ms", "100");
        queue.scanUnordered(2);
        queue.partition.onScanned(
                List.of(new ScannedRecord(2, 2, queue.nowMs, queue.nowMs + 2 * yearMs, 0, 100)), 3, 1, queue.now());
        queue.after(yearMs);
        queue.ack(queue.acquire(2), 1, LockAction.RELEASE);
        queue.commit();

        queue.after(-yearMs);
        queue.after(100);
        assertThat(offsets(queue.acquire(9))).as("after the clock is corrected").containsExactly(0L, 1L);

        queue.failOver();
        queue.after(0);
        queue.after(100);
        assertThat(offsets(queue.acquire(9)))
                .as("on a leader with a correct clock")
                .containsExactly(0L, 1L);
    }

    @Test
    void longestLockSurvivesAFailoverToALeaderWhoseClockIsBehind() {
        var queue = new ShareFixture("share.record.lock.duration.ms", Integer.toString(ShareGroupConfig.LOCK_MS_MAX));
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.commit();

        queue.failOver();
        queue.after(-3_600_000);

        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).isEmpty();
    }

    @Test
    void locksAreLimited() {
        var queue = new ShareFixture("share.partition.max.record.locks", "100");
        queue.scanUnordered(150);

        assertThat(queue.acquire(1_000).records()).hasSize(100);
        assertThat(queue.acquire(1_000).records()).isEmpty();
    }

    @Test
    void backOffDoublesUpToItsLimitAndTheLastFailureIsDeadLetteredWithItsReason() {
        var queue = new ShareFixture(
                "share.retry.backoff.ms", "100", "share.retry.backoff.max.ms", "300", DEAD_LETTERS, "dlq");
        queue.scanUnordered(1);

        for (long backoffMs : new long[] {100, 200, 300, 300}) {
            queue.ack(queue.acquire(1), 0, LockAction.RELEASE);
            queue.after(backoffMs - 1);
            assertThat(queue.acquire(1).records()).isEmpty();
            queue.after(1);
        }
        queue.partition
                .locks()
                .acknowledge(new LockAck(0, queue.acquire(1).lockId(), LockAction.RELEASE, 0, "bad JSON"), queue.now());
        queue.commit();
        queue.failOver();

        assertThat(queue.partition.failures().deadLetters(9))
                .containsExactly(new DeadLetter(0, 5, 100, "delivery count limit reached: bad JSON", 0));
        assertThat(queue.acquire(1).records()).isEmpty();
    }

    @Test
    void lastAttemptIsDeliveredAlone() {
        var queue = new ShareFixture("share.delivery.count.limit", "2");
        queue.scanUnordered(2);
        queue.acquire(2);
        queue.after(30_000);
        queue.scanUnordered(2);

        assertThat(offsets(queue.acquire(9))).containsExactly(0L);
        assertThat(offsets(queue.acquire(9))).containsExactly(1L);
        assertThat(offsets(queue.acquire(9))).containsExactly(2L, 3L);
    }

    @Test
    void staleAcceptFailsEvenAfterTheRecordIsFinishedButARepeatedOneSucceeds() {
        var queue = new ShareFixture();
        queue.scanUnordered(1);
        Acquisition expired = queue.acquire(1);
        queue.after(30_000);
        Acquisition current = queue.acquire(1);
        queue.commit();

        assertThat(queue.ack(expired, 0, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.partition.progress().hasChanges()).isFalse();
        assertThat(queue.ack(current, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(queue.ack(expired, 0, LockAction.REJECT)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.ack(current, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(queue.ack(expired, 0, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void postponedRecordWaitsAndUsesNoAttemptEvenIfTheRequestIsRepeated() {
        var queue = new ShareFixture("share.delivery.count.limit", "2");
        queue.scanUnordered(1);
        queue.ack(queue.acquire(1), 0, LockAction.RELEASE);
        var postpone = new LockAck(0, queue.acquire(1).lockId(), LockAction.POSTPONE, 500, "");

        assertThat(queue.partition.locks().acknowledge(postpone, queue.now())).isEmpty();
        queue.commit();
        queue.failOver();
        queue.after(499);
        assertThat(queue.partition.locks().acknowledge(postpone, queue.now())).isEmpty();

        queue.after(499);
        assertThat(queue.acquire(1).records()).isEmpty();
        queue.after(1);
        assertThat(queue.acquire(1).records()).containsExactly(new Acquisition.Delivery(0, 2, 100));
    }

    @Test
    void deliveryIsAClientWriteButAScanOrAnExpiryIsNot() {
        var queue = new ShareFixture();
        queue.scanUnordered(1);
        queue.acquire(1);
        queue.commit();

        queue.scanUnordered(1);
        queue.after(30_000);

        assertThat(queue.partition.progress().takeWrites().get(0).getProgress().getClientWrites())
                .isOne();
    }

    @Test
    void undoneDeliveryIsNotCounted() {
        var queue = new ShareFixture("share.retry.backoff.ms", "100");
        queue.scanUnordered(1);

        queue.ack(queue.acquire(1), 0, LockAction.UNDO);

        assertThat(queue.acquire(1).records()).containsExactly(new Acquisition.Delivery(0, 1, 100));
    }

    @Test
    void failoverKeepsLocksWithReceiptsAndReleasesThoseOfKafkaMembers() {
        var queue = new ShareFixture();
        queue.scanUnordered(2);
        Acquisition withReceipt = queue.acquire(1);
        queue.acquire("member", 1);
        queue.commit();

        queue.failOver();

        assertThat(queue.acquire(9).records()).containsExactly(new Acquisition.Delivery(1, 2, 100));
        assertThat(queue.ack(withReceipt, 0, LockAction.ACCEPT)).isEmpty();
    }

    @Test
    void delayedRecordStaysDelayedAfterAFailover() {
        var queue = new ShareFixture();
        queue.partition.onScanned(
                List.of(new ScannedRecord(0, 0, queue.nowMs, queue.nowMs + 500, 0, 100)), 1, 1, queue.now());
        queue.commit();
        queue.failOver();

        queue.after(499);
        assertThat(queue.acquire(1).records()).isEmpty();
        queue.after(1);
        assertThat(offsets(queue.acquire(1))).containsExactly(0L);
    }

    @Test
    void keyIsBlockedThroughRetriesAndAFailoverUntilItsOldestRecordIsFinished() {
        var queue = new ShareFixture("share.retry.backoff.ms", "100", DEAD_LETTERS, "dlq");
        queue.scan(7, 7, 8);
        Acquisition first = queue.acquire(9);
        assertThat(offsets(first)).containsExactly(0L, 2L);
        queue.ack(first, 0, LockAction.RELEASE);
        queue.commit();
        queue.failOver();
        assertThat(queue.acquire(9).records()).isEmpty();

        queue.after(100);
        queue.ack(queue.acquire(9), 0, LockAction.REJECT);
        assertThat(queue.acquire(9).records()).isEmpty();
        queue.partition.failures().finishDeadLetter(0, true);

        assertThat(offsets(queue.acquire(9))).containsExactly(1L);
    }

    @Test
    void reopenedRecordWaitsForTheLockedRecordOfItsKey() {
        var queue = new ShareFixture();
        queue.scan(7, 7, 7);
        queue.ack(queue.acquire(9), 0, LockAction.REJECT);
        Acquisition second = queue.acquire(9);

        assertThat(queue.partition.reopen(new ScannedRecord(0, 0, 0, 0, 7, 100), queue.now()))
                .isTrue();
        assertThat(queue.acquire(9).records()).isEmpty();
        queue.ack(second, 1, LockAction.ACCEPT);

        assertThat(queue.acquire(9).records()).containsExactly(new Acquisition.Delivery(0, 1, 100));
    }

    @Test
    void unreadableRecordKeepsItsDelayWhenItIsRetried() {
        var queue = new ShareFixture();
        long dueMs = queue.nowMs + 5_000;
        queue.partition.onScanned(
                List.of(new ScannedRecord(0, 0, queue.nowMs, dueMs, 0, 100, "unknown schema")), 1, 1, queue.now());

        var readable = new ScannedRecord(0, 0, queue.nowMs, dueMs, 0, 100);
        queue.partition.retryFailed(Set.of(0L), List.of(readable), false, queue.now());
        assertThat(queue.acquire(9).records()).isEmpty();
        queue.after(5_000);

        assertThat(offsets(queue.acquire(9))).containsExactly(0L);
    }

    @Test
    void expiredRecordIsDeadLetteredInsteadOfDelivered() {
        var queue = new ShareFixture("share.record.ttl.ms", "1000", DEAD_LETTERS, "dlq");
        queue.scanUnordered(1);
        queue.after(1_001);
        queue.scanUnordered(1);

        assertThat(offsets(queue.acquire(9))).containsExactly(1L);
        assertThat(queue.partition.failures().deadLetters(9))
                .extracting(DeadLetter::message)
                .containsExactly("expired");
    }

    @Test
    void memberThatLacksOneLockOfARangeChangesNothing() {
        var queue = new ShareFixture();
        queue.scanUnordered(2);
        queue.acquire("a", 1);
        queue.acquire("b", 1);
        queue.commit();

        assertThat(queue.partition
                        .locks()
                        .acknowledge("a", List.of(new RangeAck(0, 1, List.of(LockAction.ACCEPT))), queue.now()))
                .isPresent();
        assertThat(queue.partition.progress().hasChanges()).isFalse();
    }

    @Test
    void retentionCountsUnfinishedRecordsAsLost() {
        var queue = new ShareFixture();
        queue.scanUnordered(3);
        Acquisition locked = queue.acquire(1);

        queue.partition.progress().advanceLogStart(10);

        assertThat(queue.ack(locked, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(queue.partition.progress().takeWrites().get(0).getProgress())
                .extracting(ShareProgress::getNextOffset, ShareProgress::getLost)
                .containsExactly(10L, 9L);
    }

    @Test
    void truncatedOffsetsAreDeliveredAgainWhenNewRecordsTakeThem() {
        var queue = new ShareFixture();
        queue.scanUnordered(3);
        Acquisition all = queue.acquire(3);
        queue.ack(all, 1, LockAction.ACCEPT);
        queue.commit();

        queue.partition.progress().truncateTo(1);
        queue.commit();
        queue.failOver();
        queue.scanUnordered(2);

        assertThat(offsets(queue.acquire(9))).containsExactly(1L, 2L);
    }

    @Test
    void writeThatAdvancesTheNextOffsetHoldsTheRecordsBelowIt() {
        var queue = new ShareFixture();
        queue.scanUnordered(2);

        queue.write(queue.partition.progress().takeWrites().get(0));
        queue.failOver();

        assertThat(queue.partition.progress().nextOffset()).isEqualTo(2);
        assertThat(offsets(queue.acquire(10))).containsExactly(0L, 1L);
    }

    @Test
    void failoverBetweenTheWritesOfALargeChangeLosesNoRecord() {
        var queue = new ShareFixture();
        List<ScannedRecord> sparse = LongStream.range(0, 700)
                .mapToObj(page -> new ScannedRecord(page * SharePages.OFFSETS, 0, 0, 0, 0, 100))
                .toList();
        queue.partition.onScanned(sparse, 700L * SharePages.OFFSETS, 1, queue.now());
        List<WriteShareState.Builder> writes = queue.partition.progress().takeWrites();
        queue.write(writes.get(0));

        queue.failOver();
        assertThat(queue.progress().nextOffset()).isEqualTo((long) writes.get(0).getPagesCount() * SharePages.OFFSETS);
        queue.partition.onScanned(sparse, 700L * SharePages.OFFSETS, 1, queue.now());

        assertThat(writes).hasSize(2);
        assertThat(queue.acquire(1_000).records()).hasSize(700);
    }

    @Test
    void lateWriteOfAFormerLeaderDoesNotUndoAnAccept() {
        var queue = new ShareFixture();
        queue.scanUnordered(1);
        queue.commit();
        queue.ack(queue.acquire(1), 0, LockAction.RELEASE);
        WriteShareState.Builder late = queue.partition.progress().takeWrites().get(0);
        queue.failOver();
        queue.ack(queue.acquire(1), 0, LockAction.ACCEPT);
        queue.commit();

        queue.write(late);
        queue.failOver();

        assertThat(queue.partition.progress().startOffset()).isOne();
    }

    @Test
    void readAheadGivesItsMemoryBackAndCountsAsLostIfCompactionRemovesIt() {
        var queue = new ShareFixture();
        queue.scanUnordered(1_000);

        queue.partition.limitMemory(10_000, 10_000, queue.now());
        assertThat(queue.partition.heapBytes()).isLessThan(10_000);
        var page = queue.partition.progress().takeWrites().get(0).getPages(0);
        assertThat(FinishedOffsetsReader.unfinished(page, 0, Long.MAX_VALUE).cardinality())
                .isEqualTo(1_000);

        int resident = queue.acquire(1_000).records().size();
        queue.partition.onRescanned(queue.partition.nextRescan(1_000, queue.now()), List.of(), queue.now());
        assertThat(queue.partition.progress().takeWrites().get(0).getProgress().getLost())
                .isEqualTo(1_000 - resident);
    }

    @Test
    void fullSummariesStopScansOnlyWhileMemoryIsOverQuota() {
        var queue = new ShareFixture();
        queue.scanUnordered(1_000);
        queue.partition.limitMemory(10_000, 10_000, queue.now());
        queue.partition.limitMemory(1 << 20, 1, queue.now());
        assertThat(queue.partition.scanLimit()).isPositive();

        queue.partition.setOverQuota(true);

        assertThat(queue.partition.scanLimit()).isZero();
    }

    @Test
    void backlogIsNotScanned() {
        var queue = new ShareFixture();
        queue.scanUnordered(queue.partition.scanLimit());

        assertThat(queue.partition.scanLimit()).isZero();
        assertThat(queue.partition.heapBytes()).isLessThan(1 << 20);
    }

    /** Hashes are stored. The values are test vectors of FNV-1a. */
    @ParameterizedTest
    @CsvSource({"'', cbf29ce484222325", "foobar, 85944171f73967e8"})
    void keyHashNeverChanges(String key, String hash) {
        assertThat(ScannedRecord.hash(StandardCharsets.UTF_8.encode(key))).isEqualTo(Long.parseUnsignedLong(hash, 16));
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, true"})
    void parkedBackOffEndsIfItIsMoreThanADayAhead(long excessMs, boolean ends) {
        var queue = new ShareFixture("share.retry.backoff.ms", "100");
        long aheadMs = 2L * ShareGroupConfig.LOCK_MS_MAX - 100 + excessMs;
        queue.after(aheadMs);
        queue.scanUnordered(100);
        Acquisition lock = queue.acquire(100);
        offsets(lock).forEach(offset -> queue.ack(lock, offset, LockAction.RELEASE));
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        queue.partition.limitMemory(1 << 20, 1 << 20, queue.now());

        queue.after(-aheadMs);
        Optional.ofNullable(queue.partition.nextRescan(100, queue.now()))
                .ifPresent(rescan -> queue.partition.onRescanned(rescan, List.of(), queue.now()));

        assertThat(queue.acquire(100).records()).hasSize(ends ? 100 : 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "key"})
    void scansStayWithinTheMemoryLimitAndWithinWhatTheyReserve(String ordering) {
        var queue = new ShareFixture("share.ordering", ordering);
        queue.partition.limitMemory(40_000, 0, queue.now());

        for (int limit = queue.partition.scanLimit(); limit > 0; limit = queue.partition.scanLimit()) {
            long before = queue.partition.heapBytes();
            queue.scan(LongStream.range(0, limit)
                    .map(i -> ordering.equals("key") ? 1 + before + i : 0)
                    .toArray());
            assertThat(queue.partition.heapBytes() - before).isBetween(1L, queue.partition.scanBytes(limit, limit));
            queue.acquire(limit);
        }

        assertThat(queue.partition.heapBytes())
                .isEqualTo(queue.partition.limitBytesInUse())
                .isBetween(39_000L, 40_000L);
    }
}
