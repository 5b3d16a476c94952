package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A record's latest receipt counts until the record is delivered again. */
class LateReceiptTest {
    private static final int LOCK_MS = 30_000;

    private final ShareFixture queue = new ShareFixture(
            "share.retry.backoff.ms",
            "1000",
            "share.delivery.count.limit",
            "2",
            "errors.deadletterqueue.topic.name",
            "dlq");

    @Test
    void acceptCountsDuringAndAfterTheBackOffAndAfterAFailover() {
        Acquisition lock = expired(0, 0, 0);

        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).as("repeated").isEmpty();
        queue.after(1_000);
        assertThat(queue.ack(lock, 1, LockAction.ACCEPT)).isEmpty();
        queue.commit();
        queue.failOver();
        assertThat(queue.ack(lock, 2, LockAction.ACCEPT)).isEmpty();

        assertThat(queue.partition.progress().startOffset()).isEqualTo(3);
    }

    @Test
    void acceptFinishesAParkedRecord() {
        Acquisition lock = expired(new long[100]);
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        assertThat(queue.partition.parkedBytes()).isPositive();

        offsets(lock)
                .forEach(offset ->
                        assertThat(queue.ack(lock, offset, LockAction.ACCEPT)).isEmpty());

        assertThat(queue.partition.progress().startOffset()).isEqualTo(100);
    }

    @Test
    void earlierFormatOmitsTheExpiredLockIdsOfParkedRecords() {
        expired(new long[100]);
        queue.partition.limitMemory(0, 1 << 20, queue.now());

        var page = SharePages.withoutExpiredLockIds(
                queue.partition.progress().takeWrites().get(0).getPages(0));

        assertThat(ParkedPage.of(page).unpack())
                .isNotEmpty()
                .allMatch(record -> record.lock.equals(AcquisitionLock.NONE) && record.deliveries == 1);
    }

    @Test
    void renewalRegainsAnExpiredLockAndKeepsItsKeyBlocked() {
        Acquisition lock = expired(7, 7);

        assertThat(queue.ack(lock, 0, LockAction.RENEW)).isEmpty();
        queue.after(LOCK_MS - 1);
        assertThat(queue.acquire(9).records()).isEmpty();

        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(offsets(queue.acquire(9))).containsExactly(1L);
    }

    @Test
    void renewalDoesNotLockASecondRecordOfAKey() {
        queue.scan(7);
        queue.ack(queue.acquire(1), 0, LockAction.ACCEPT);
        Acquisition lock = expired(7);
        queue.partition.reopen(new ScannedRecord(0, 0, 0, 0, 7, 100), queue.now());
        assertThat(offsets(queue.acquire(9))).containsExactly(0L);

        assertThat(queue.ack(lock, 1, LockAction.RENEW)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void recordThatItsStreamHasReleasedCanBeAcceptedOrPostponedButNotRenewed() {
        queue.scanUnordered(3);
        Acquisition lock = queue.acquire(3);
        queue.ack(lock, 0, LockAction.RELEASE);
        queue.ack(lock, 1, LockAction.RELEASE);
        queue.ack(lock, 2, LockAction.UNDO);

        assertThat(queue.ack(lock, 0, LockAction.RENEW)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.ack(lock, 0, LockAction.ACCEPT)).isEmpty();
        assertThat(queue.ack(lock, 1, LockAction.POSTPONE)).isEmpty();
        assertThat(queue.ack(lock, 2, LockAction.POSTPONE)).isEmpty();

        assertThat(queue.acquire(9).records()).isEmpty();
        queue.after(1_000);
        assertThat(queue.acquire(9).records())
                .extracting(Acquisition.Delivery::deliveryCount)
                .containsExactly(1, 1);
    }

    @Test
    void postponementOfAReleasedRecordKeepsItsDelayAfterAFailover() {
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.ack(lock, 0, LockAction.RELEASE);
        queue.commit();
        queue.failOver();
        var postpone = new LockAck(0, lock.lockId(), LockAction.POSTPONE, 60_000, "");

        assertThat(queue.partition.locks().acknowledge(postpone, queue.now())).isEmpty();
        queue.after(59_999);
        assertThat(queue.acquire(1).records()).isEmpty();
        assertThat(queue.partition.locks().acknowledge(postpone, queue.now()))
                .as("repeated")
                .isEmpty();
        queue.after(1);
        assertThat(offsets(queue.acquire(1))).containsExactly(0L);
    }

    @Test
    void lastAttemptCanBeAcceptedForOneMoreBackOff() {
        expired(0, 0);
        queue.after(1_000);
        Acquisition first = queue.acquire(1);
        Acquisition second = queue.acquire(1);
        queue.after(LOCK_MS);

        queue.after(1_999);
        assertThat(queue.ack(first, 0, LockAction.ACCEPT)).isEmpty();
        queue.after(1);
        assertThat(queue.ack(second, 1, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
        assertThat(queue.partition.failures().deadLetters(9))
                .extracting(DeadLetter::offset)
                .containsExactly(1L);
    }

    @Test
    void kafkaMemberCannotAcceptAfterItsLock() {
        queue.scanUnordered(1);
        queue.acquire("member", 1);
        queue.after(LOCK_MS);

        assertThat(queue.partition
                        .locks()
                        .acknowledge("member", List.of(new RangeAck(0, 0, List.of(LockAction.ACCEPT))), queue.now()))
                .isPresent();
    }

    @Test
    void renewalRegainsNoLockBeyondTheLimit() {
        Acquisition lock = expired(0, 0);
        queue.configure("share.partition.max.record.locks", "1");

        assertThat(queue.ack(lock, 0, LockAction.RENEW)).isEmpty();
        assertThat(queue.ack(lock, 1, LockAction.RENEW)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void postponementOfParkedRecordsIsAClientWriteAndKeepsEachRecordOnce() {
        queue.scanUnordered(100);
        Acquisition lock = queue.acquire(100);
        offsets(lock).forEach(offset -> queue.ack(lock, offset, LockAction.RELEASE));
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        queue.commit();
        queue.failOver();

        assertThat(queue.ack(new LockAck(99, lock.lockId(), LockAction.POSTPONE, 60_000, "")))
                .isEmpty();

        assertThat(queue.stored().waiting()).isEqualTo(100);
        queue.after(1_000);
        assertThat(queue.stored().waiting()).isOne();
        assertThat(queue.stored().unfinished()).isEqualTo(100);
        assertThat(queue.stored().progress().getClientWrites()).isEqualTo(2);
    }

    @Test
    void parkedRecordsAtTheEdgesOfAPurgeAndATruncationStayOrGo() {
        Acquisition lock = expired(new long[100]);
        queue.partition.limitMemory(0, 1 << 20, queue.now());

        queue.progress().purge(50, 1);
        queue.progress().truncateTo(90);
        assertThat(queue.ack(lock, 60, LockAction.ACCEPT)).isEmpty();

        SharePartition.Rescan rescan = queue.partition.rescanOf(50);
        assertThat(rescan.offsets()).as("the summary has their state").isEmpty();
        queue.partition.limitMemory(1 << 20, 1 << 20, queue.now());
        queue.after(1_000);
        queue.partition.onRescanned(queue.partition.nextRescan(90, queue.now()), List.of(), queue.now());
        assertThat(LongStream.range(50, 90).filter(queue.progress()::isFinished))
                .containsExactly(60L);
        assertThat(queue.stored().unfinished()).isEqualTo(39);
    }

    @Test
    void undoneDeliveryCountsIfItsConsumerAnswersAfterAll() {
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        queue.ack(lock, 0, LockAction.UNDO);

        queue.ack(lock, 0, LockAction.REJECT);

        assertThat(queue.failures().deadLetters(9))
                .extracting(DeadLetter::deliveryCount)
                .containsExactly(1);
    }

    @Test
    void acceptOfAParkedRecordLetsTheNextOneOfItsKeyBeDelivered() {
        Acquisition lock = expired(LongStream.rangeClosed(1, 100).toArray());
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        queue.scan(100);
        queue.partition.limitMemory(1 << 20, 1 << 20, queue.now());

        assertThat(queue.ack(lock, 99, LockAction.ACCEPT)).isEmpty();

        assertThat(queue.stored().waiting()).isEqualTo(99);
        SharePartition.Rescan rescan = queue.partition.nextRescan(101, queue.now());
        queue.partition.onRescanned(rescan, queue.read(rescan), queue.now());
        assertThat(offsets(queue.acquire(9))).containsExactly(100L);
    }

    private Acquisition expired(long... keyHashes) {
        queue.scan(keyHashes);
        Acquisition lock = queue.acquire(keyHashes.length);
        queue.after(LOCK_MS);
        return lock;
    }
}
