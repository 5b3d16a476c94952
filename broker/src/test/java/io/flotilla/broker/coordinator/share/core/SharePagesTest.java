package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SharePagesTest {
    private final ShareFixture queue = new ShareFixture();

    @Test
    void neighboursInTheSameStateAreOneRun() {
        queue.scanUnordered(5);
        queue.acquire(2);

        assertThat(page().getRunsList()).extracting(ShareRun::getCount).containsExactly(2, 3);
    }

    @Test
    void earlierFormatKeepsTheIdOfAnExpiredLockOnlyWhileItsRecordIsLocked() {
        var page = SharePage.newBuilder();
        page.addRunsBuilder().setState(ShareState.SHARE_STATE_LOCKED).setLockId(-7);
        page.addRunsBuilder().setState(ShareState.SHARE_STATE_WAITING).setLockId(-8);
        page.addRunsBuilder().setState(ShareState.SHARE_STATE_WAITING).setLockId(9);

        assertThat(SharePages.withoutExpiredLockIds(page.build()).getRunsList())
                .extracting(ShareRun::getLockId)
                .containsExactly(7L, 0L, 9L);
    }

    @Test
    void loadReservesTheHeapOfResidentAndParkedRecords() {
        queue.scan(LongStream.rangeClosed(1, 100).toArray());
        queue.partition.limitMemory(0, 1 << 20, queue.now());

        SharePage page = page();

        long heapBytes = queue.partition.heapBytes() + queue.partition.parkedBytes();
        assertThat(SharePages.loadBytes(page)).isBetween(heapBytes, 2 * heapBytes);
        assertThat(queue.partition.parkedBytes())
                .as("a hash and an offset per key")
                .isGreaterThan(90 * 16);
    }

    private SharePage page() {
        return queue.progress().takeWrites().getFirst().getPages(0);
    }
}
