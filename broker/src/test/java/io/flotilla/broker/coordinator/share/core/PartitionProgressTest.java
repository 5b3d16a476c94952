package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.ShareState;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionProgressTest {
    private final ShareFixture queue = new ShareFixture();

    /** A promotion relies on this count to tell whether clients have used the source. */
    @ParameterizedTest
    @CsvSource({"accept, 1", "cancel, 1", "purge, 1", "reopen, 1", "purge nothing, 0", "retention, 0"})
    void changeByAClientCountsAsOneClientWrite(String change, long writes) {
        queue.scanUnordered(3);
        Acquisition lock = queue.acquire(2);
        queue.ack(lock, 0, LockAction.ACCEPT);
        long before = queue.stored().progress().getClientWrites();

        switch (change) {
            case "accept" -> queue.ack(lock, 1, LockAction.ACCEPT);
            case "cancel" -> queue.progress().cancel(1);
            case "purge" -> queue.progress().purge(2, 1);
            case "reopen" -> queue.partition.reopen(queue.record(0, 0, 0), queue.now());
            case "purge nothing" -> {
                queue.progress().purge(1, 1);
                queue.scanUnordered(1);
            }
            default -> queue.progress().advanceLogStart(3);
        }

        assertThat(queue.stored().progress().getClientWrites()).isEqualTo(before + writes);
    }

    @Test
    void cancelReturnsTheStateThatTheRecordHad() {
        queue.scanUnordered(1);
        queue.acquire(1);

        assertThat(queue.progress().cancel(0)).isEqualTo(ShareState.SHARE_STATE_LOCKED);
        assertThat(queue.progress().cancel(0)).isEqualTo(ShareState.SHARE_STATE_UNSPECIFIED);
        assertThat(queue.progress().cancel(1)).as("not scanned").isNull();
    }

    @Test
    void scannedEpochIsThatOfTheLastOffsetThatAScanOrAPurgeHasPassed() {
        queue.scanUnordered(3);
        queue.partition.onScanned(List.of(), 3, 5, queue.now());
        assertThat(queue.progress().purge(3, 6)).isEqualTo(3);
        queue.progress().truncateTo(3);
        assertThat(queue.stored().progress().getScannedEpoch()).isOne();

        assertThat(queue.progress().purge(10, 7)).isEqualTo(7);
        assertThat(queue.stored().progress().getScannedEpoch()).isEqualTo(7);

        queue.progress().truncateTo(9);
        assertThat(queue.stored().progress().hasScannedEpoch()).isFalse();
    }

    @Test
    void gapsCountAsLostUnlessTheyAreOlderThanTheGroup() {
        queue.progress().inherit(5);
        queue.progress().inherit(50);
        queue.progress().onCompacted(4, 5);
        queue.scan(List.of(queue.record(4, 0, 0)));

        queue.progress().onCompacted(2, 8);

        assertThat(queue.stored().progress().getLost()).isEqualTo(2);
    }

    @Test
    void skippedRecordsAreCountedOnce() {
        var skipped = new SkippedRecords();
        LongStream.of(0, 1, 1_024).forEach(skipped::add);
        queue.progress().onSkipped(skipped);
        queue.partition.onScanned(List.of(), 1_025, 1, queue.now());
        queue.commit();

        assertThat(queue.stored().progress().getSkipped())
                .isEqualTo(skipped.count())
                .isEqualTo(3);
    }

    @Test
    void overlappingScanAddsOnlyNewRecords() {
        queue.scanUnordered(1);
        queue.ack(queue.acquire(1), 0, LockAction.ACCEPT);

        queue.scan(List.of(queue.unreadable(0), queue.unreadable(1), queue.record(2, 0, 0)));

        assertThat(queue.failures().unreadableOffsets()).containsExactly(1L);
        assertThat(offsets(queue.acquire(9))).containsExactly(2L);
    }

    @Test
    void loadForgetsTheRecordsOfATruncationWhosePagesWereNotWritten() {
        queue.scanUnordered(3);
        queue.commit();
        queue.progress().truncateTo(1);
        queue.write(queue.progress().takeWrites().getFirst().clearPages());

        queue.failOver();

        assertThat(offsets(queue.acquire(9))).containsExactly(0L);
    }

    @Test
    void loadWritesNothingAndFinishedRecordsTakeNoPage() {
        queue.scanUnordered(1);
        long headBytes = queue.quota.offsetBytes().used();
        queue.commit();
        queue.failOver();
        assertThat(queue.progress().hasChanges()).isFalse();
        assertThat(queue.quota.offsetBytes().used()).isGreaterThan(headBytes);

        queue.ack(queue.acquire(1), 0, LockAction.ACCEPT);
        queue.commit();

        assertThat(queue.quota.offsetBytes().used()).isEqualTo(headBytes);
    }
}
