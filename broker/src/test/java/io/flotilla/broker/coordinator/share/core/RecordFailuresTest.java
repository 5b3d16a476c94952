package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.DEAD_LETTERS;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.TOPIC;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFailuresTest {
    private final ShareFixture queue = new ShareFixture();

    @ParameterizedTest
    @CsvSource({"jobs, other, DROP", "jobs, jobs, HOLD", "jobs.dlq, jobs.dlq, RETRY", "jobs.dlq, audit, HOLD"})
    void policyDependsOnWhetherTheTopicIsRetainedForTheGroup(String name, String group, FailurePolicy policy) {
        var topic = TopicImage.empty(name, TOPIC).withConfig("retention.share.groups", Optional.of(name + ",audit"));

        assertThat(FailurePolicy.of(topic, group)).isEqualTo(policy);
    }

    /** A RELEASE ends the last attempt. */
    @ParameterizedTest
    @CsvSource({
        "DROP, '', false, RELEASE, 1, 0, 0",
        "DROP, '', true, RELEASE, 0, 1, 0",
        "DROP, '', true, REJECT, 1, 0, 0",
        "HOLD, '', false, REJECT, 0, 1, 0",
        "RETRY, '', false, REJECT, 0, 0, 1",
        "RETRY, dlq, false, REJECT, 0, 1, 0"
    })
    void failedRecordIsDroppedKeptOrRetried(
            FailurePolicy policy, String topic, boolean stub, LockAction action, long dropped, int kept, int retried) {
        queue.configure("share.delivery.count.limit", "1", DEAD_LETTERS, topic);
        queue.failures().setPolicy(policy);
        if (stub) {
            queue.progress().keepFailed();
        }
        queue.scanUnordered(1);

        queue.ack(queue.acquire(1), 0, action);

        assertThat(queue.stored())
                .extracting(
                        stored -> stored.progress().getDropped(),
                        stored -> stored.deadLettering(),
                        stored -> stored.waiting())
                .containsExactly(dropped, kept, retried);
        assertThat(queue.failures().hasDeadLetters()).isEqualTo(kept > 0);
        assertThat(queue.failures().isDeadLettering(0)).isEqualTo(kept > 0);
    }

    @ParameterizedTest
    @CsvSource({"HOLD, 1000", "RETRY, 0"})
    void stubsBackOffByDefaultExceptFromDeadLetters(FailurePolicy policy, long waitMs) {
        queue.progress().keepFailed();
        queue.scanUnordered(1);
        queue.commit();
        queue.failOver();
        queue.failures().setPolicy(policy);

        queue.ack(queue.acquire(1), 0, LockAction.RELEASE);

        assertThat(queue.nextDeliveryAfter(waitMs).deliveryCount()).isEqualTo(2);
    }

    @Test
    void dropsAreReportedOnce() {
        queue.scanUnordered(2);
        Acquisition lock = queue.acquire(2);
        offsets(lock).forEach(offset -> queue.ack(lock, offset, LockAction.REJECT));

        assertThat(queue.failures().takeDrops()).isEqualTo(new RecordFailures.Drops(2, 1, "rejected"));
        assertThat(queue.failures().takeDrops()).isNull();
    }

    @Test
    void pendingDeadLetterCountsAsWrittenOrLostAndNoOtherRecordIsFinished() {
        queue.scan(List.of(queue.unreadable(0), queue.unreadable(1), queue.unreadable(2), queue.record(3, 0, 0)));

        LongStream.range(0, 5).forEach(offset -> queue.failures().finishDeadLetter(offset, offset != 2));

        assertThat(queue.stored().startOffset()).isEqualTo(3);
        assertThat(queue.stored().progress())
                .extracting(ShareProgress::getUnreadable, ShareProgress::getDeadLettered, ShareProgress::getLost)
                .containsExactly(3L, 2L, 1L);
    }

    @Test
    void deadLetterOfAQueueReturnsWhenItsGroupLosesItsOwnDeadLetterTopic() {
        queue.configure(DEAD_LETTERS, "dlq");
        queue.failures().setPolicy(FailurePolicy.RETRY);
        queue.scanUnordered(1);
        queue.ack(queue.acquire(1), 0, LockAction.REJECT);
        queue.failures().cancelDeadLetters(queue.now());
        assertThat(queue.failures().hasDeadLetters()).isTrue();

        queue.configure("share.record.ttl.ms", "1");
        queue.failures().cancelDeadLetters(queue.now());

        assertThat(queue.nextDeliveryAfter(1_000).offset()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_000})
    void recordExpiresJustAfterItsTtlUnlessItIsLocked(long ttlMs) {
        queue.configure("share.record.ttl.ms", Long.toString(ttlMs), DEAD_LETTERS, "dlq");
        assertThat(queue.failures().nextExpiryMs()).isEqualTo(Long.MAX_VALUE);
        queue.scan(List.of(queue.record(0, 0, 0), queue.record(1, 0, 0), queue.record(2, 1, 0)));
        Acquisition lock = queue.acquire(1);
        queue.after(ttlMs);
        assertThat(queue.failures().nextExpiryMs()).isEqualTo(queue.nowMs);

        queue.after(1);
        queue.failures().expire(queue.now());

        assertThat(queue.failures().deadLetters(9))
                .extracting(DeadLetter::offset)
                .containsExactly(1L);
        queue.ack(lock, 0, LockAction.ACCEPT);
        assertThat(queue.failures().nextExpiryMs()).isEqualTo(queue.nowMs);
    }

    @Test
    void unreadableRecordStaysFailedWithItsReasonEvenWhenItIsReopened() {
        queue.scanUnordered(1);
        assertThat(queue.partition.reopen(queue.record(0, 0, 0), queue.now()))
                .as("unfinished")
                .isFalse();
        queue.ack(queue.acquire(1), 0, LockAction.ACCEPT);
        queue.commit();

        assertThat(queue.partition.reopen(queue.unreadable(0), queue.now())).isFalse();

        assertThat(queue.stored().progress().getClientWrites()).isEqualTo(2);
        queue.failOver();
        assertThat(queue.failures().deadLetters(9)).singleElement().satisfies(letter -> {
            assertThat(letter.message()).endsWith(": unknown schema").doesNotStartWith("rejected");
            assertThat(letter.dueMs()).isEqualTo(queue.nowMs);
        });
    }

    @Test
    void only1000DeadLettersKeepTheirReasonsAndCountThemAsMemory() {
        String reason = "x".repeat(ShareErrors.REASON_BYTES_MAX);
        queue.failures().setPolicy(FailurePolicy.HOLD);
        queue.scanUnordered(1_001);
        Acquisition lock = queue.acquire(1_001);

        offsets(lock).forEach(offset -> queue.ack(new LockAck(offset, lock.lockId(), LockAction.REJECT, 0, reason)));

        assertThat(queue.failures().deadLetters(2_000))
                .hasSize(1_001)
                .filteredOn(letter -> letter.message().endsWith(reason))
                .hasSize(1_000);
        assertThat(queue.partition.heapBytes() - queue.partition.limitBytesInUse())
                .isGreaterThanOrEqualTo(1_000L * reason.length());
        assertThat(queue.partition.unreadableLimit()).isNotPositive();
    }

    @Test
    void ttlOfAReopenedRecordStartsAgainEvenIfItIsParkedTwice() {
        queue.configure("share.record.ttl.ms", "1000");
        queue.partition.limitMemory(0, 1 << 20, queue.now());
        queue.scanUnordered(20);
        queue.progress().purge(20, 1);
        queue.after(1_001);
        queue.scanned.values().forEach(record -> queue.partition.reopen(record, queue.now()));
        queue.partition.limitMemory(0, 1 << 20, queue.now());

        for (long offset : new long[] {18, 19}) {
            SharePartition.Rescan rescan = queue.partition.rescanOf(offset);
            queue.partition.admit(offset, rescan, queue.read(rescan), queue.now());
        }

        assertThat(offsets(queue.acquire(20))).contains(18L, 19L);
        assertThat(queue.failures().nextExpiryMs()).isEqualTo(queue.nowMs + 1_000);
    }

    /** 0 was rejected. The filter now selects 1, skips 2, still cannot read 3, and was not applied to 4. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retryReopensWhatCanBeDelivered(boolean dryRun) {
        queue.failures().setPolicy(FailurePolicy.HOLD);
        queue.scanUnordered(1);
        queue.ack(queue.acquire(1), 0, LockAction.REJECT);
        queue.scan(LongStream.range(1, 5).mapToObj(queue::unreadable).toList());
        assertThat(queue.failures().unreadableOffsets()).containsExactly(1L, 2L, 3L, 4L);

        var response = queue.partition.retryFailed(
                Set.of(1L, 2L, 3L), List.of(queue.record(1, 0, 0), queue.unreadable(3)), dryRun, queue.now());

        assertThat(List.of(response.getReopened(), response.getSkipped(), response.getUnreadable()))
                .containsExactly(2, 1, 2);
        assertThat(queue.failures().deadLetters(9))
                .extracting(DeadLetter::offset)
                .isEqualTo(dryRun ? List.of(0L, 1L, 2L, 3L, 4L) : List.of(3L, 4L));
        assertThat(offsets(queue.acquire(9))).isEqualTo(dryRun ? List.of() : List.of(0L, 1L));
        assertThat(queue.stored().progress().getSkipped()).isEqualTo(dryRun ? 0 : 1);
    }
}
