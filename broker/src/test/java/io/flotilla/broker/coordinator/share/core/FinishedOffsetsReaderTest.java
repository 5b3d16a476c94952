package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FinishedOffsetsReaderTest {
    private final ShareFixture queue = new ShareFixture();

    @Test
    void onlyWrittenAcknowledgementsFinishRecords() {
        queue.scanUnordered(4);
        Acquisition lock = queue.acquire(3);
        queue.commit();
        queue.ack(lock, 0, LockAction.ACCEPT);
        queue.ack(lock, 2, LockAction.ACCEPT);
        assertThat(read(ShareFixture.GROUP, 0, 0).getEndOffset()).isZero();

        queue.commit();

        assertThat(read(ShareFixture.GROUP, 0, 0).getEndOffset()).isOne();
        assertThat(read(ShareFixture.GROUP, 2, 0).getEndOffset()).isEqualTo(3);
        assertThat(read(ShareFixture.GROUP, 0, 1).getEndOffset()).isEqualTo(4);
        assertThat(read(ShareFixture.GROUP, 0, 1).getPages(0).getBits().toByteArray())
                .containsExactly(0b1010);
    }

    @Test
    void laterPagesListTheirOwnOffsetsBelowTheNextOne() {
        queue.scan(LongStream.of(1_025, 1_026, 2_050)
                .mapToObj(offset -> queue.record(offset, 0, 0))
                .toList());
        queue.commit();
        queue.failOver();

        assertThat(read(GROUP, 0, 1).getPages(0).getBaseOffset()).isEqualTo(1_024);
        assertThat(read(GROUP, 0, 1).getEndOffset()).isEqualTo(2_050);
        assertThat(read(GROUP, 0, 1).getScannedEpoch())
                .as("not the new leader's")
                .isOne();

        queue.progress().truncateTo(1_026);
        queue.write(queue.progress().takeWrites().getFirst().clearPages());
        assertThat(read(GROUP, 0, 1).getEndOffset()).isEqualTo(1_026);
    }

    @Test
    void groupWithoutStateHasFinishedNothing() {
        assertThat(read("unknown", 0, 1).getEndOffset()).isZero();
    }

    private FinishedShareOffsets read(String group, long from, int pagesMax) {
        var request = ReadFinishedOffsets.newBuilder()
                .setFrom(ShareGroups.position(ShareFixture.PARTITION, from))
                .setMaxPages(pagesMax);
        return queue.groups.readFinished(group, request.build()).value();
    }
}
