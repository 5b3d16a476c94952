package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A share partition with 100 delayed records, most of which are parked. */
class ParkedRecordsTest {
    private static final int DELAY_MS = 60_000;

    private final ShareFixture queue = new ShareFixture();
    private final SharePartition partition = queue.partition;
    private final List<ScannedRecord> log = LongStream.range(0, 100)
            .mapToObj(offset ->
                    new ScannedRecord(offset, offset, queue.nowMs, queue.nowMs + DELAY_MS, ScannedRecord.UNORDERED, 10))
            .toList();

    ParkedRecordsTest() {
        partition.limitMemory(0, Long.MAX_VALUE, queue.now());
        partition.onScanned(log, log.size(), 1, queue.now());
        partition.progress().purge(50, 1); // only parked ones are left
    }

    @Test
    void retentionWaitsForParkedRecords() {
        queue.commit();
        var request = ReadFinishedOffsets.newBuilder().setFrom(ShareGroups.position(ShareFixture.PARTITION, 0));

        assertThat(queue.groups
                        .readFinished(ShareFixture.GROUP, request.build())
                        .value()
                        .getEndOffset())
                .isEqualTo(50);
    }

    @Test
    void rescanDoesNotUndoAPurge() {
        queue.after(DELAY_MS);
        var rescan = partition.nextRescan(log.size(), queue.now());
        partition.progress().purge(70, 1);

        partition.onRescanned(rescan, log.subList(50, 100), queue.now());

        assertThat(partition.progress().startOffset()).isEqualTo(70);
    }
}
