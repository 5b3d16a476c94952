package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static io.flotilla.broker.replication.partition.PartitionFixture.FREE_BYTES_MIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A nearly full directory rejects appends, but still allows reads, deletions and truncation. */
class LowSpaceTest {
    private static void find(PartitionFixture partition, long freeBytes) {
        partition.storage.disk().limitFreeBytes(freeBytes);
        partition.space.refresh();
    }

    @Test
    void rejectedWriteNamesTheFreeSpaceTheLimitAndTheRemedy() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        find(partition, FREE_BYTES_MIN - 1);
        var rejected = partition.produce(Acks.ALL, 1);
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejected.error().message())
                .contains("disk has 3999 bytes free", "log.free.bytes.min 4000", "Free space");
        assertThat(rejected.error().retryAfterMs()).isPositive();
        assertThat(partition.log().logEnd()).isZero();
    }

    @Test
    void writesAreAcceptedAgainOnceSpaceIsFreed() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        find(partition, 0);
        assertThat(partition.produce(Acks.ALL, 1).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        find(partition, 2 * FREE_BYTES_MIN);
        assertThat(partition.produce(Acks.ALL, 1).get().baseOffset()).isZero();
    }

    @Test
    void r20OnAFullDiskTheWholePipelineGetsAStorageError() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        find(partition, 0);
        var duplicate = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        var next = partition.produce(Acks.ALL, TestBatches.idempotent(5, 1, 2));
        var afterTheGap = partition.produce(Acks.ALL, TestBatches.idempotent(5, 2, 3));
        var ofAnUnknownProducer = partition.produce(Acks.ALL, TestBatches.idempotent(6, 1, 4));
        assertThat(duplicate.get().duplicate()).isTrue();
        assertThat(List.of(next.code(), afterTheGap.code(), ofAnUnknownProducer.code()))
                .containsOnly(ErrorCode.KAFKA_STORAGE_ERROR);

        find(partition, 2 * FREE_BYTES_MIN);
        var stillAGap = partition.produce(Acks.ALL, TestBatches.idempotent(5, 2, 3));
        assertThat(stillAGap.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void burstOfWritesDoesNotUseUpTheReserve() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        find(partition, FREE_BYTES_MIN + 1_000);
        for (int batch = 0; batch < 100; batch++) {
            partition.produce(Acks.ALL, batch);
        }
        assertThat(partition.log().logEnd()).isBetween(1L, 99L);
        assertThat(partition.storage.disk().freeBytes()).isBetween(FREE_BYTES_MIN / 2, FREE_BYTES_MIN);
    }

    @Test
    void fetchAndDeleteRecordsWorkOnAFullDisk() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        partition.produce(Acks.ALL, 2);
        find(partition, FREE_BYTES_MIN / 2);
        assertThat(partition.consume(0, 0).get().records()).isNotNull();
        assertThat(partition.deletesBelow(1, 1_000).get()).isEqualTo(1);
        assertThat(partition.log().logStart()).isEqualTo(1);
    }

    @Test
    void followerStillAppendsJustBelowTheMinimumFreeSpace() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        find(partition, FREE_BYTES_MIN - 1);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.status().reportedOffset()).isEqualTo(1);
        assertThat(partition.events).isEmpty();
    }

    @Test
    void followerPausesBelowHalfTheMinimumAndResumesOnceSpaceIsFreed() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        find(partition, FREE_BYTES_MIN / 2 - 1);
        partition.receives(2, 1, TestBatches.stored(0, EPOCH, 1)).after(1_000);
        partition.receives(2, 1, TestBatches.stored(0, EPOCH, 1)).after(1_000);
        assertThat(partition.log().logEnd()).isZero();
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.FOLLOWER);
        assertThat(partition.events).containsExactly("full"); // reported once

        find(partition, FREE_BYTES_MIN);
        partition.receives(2, 1, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.status().reportedOffset()).isEqualTo(1);
    }

    @Test
    void followerOnAFullDiskStillAdvancesItsLogStart() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        partition.receives(2, 0, TestBatches.stored(1, EPOCH, 2));
        find(partition, 0);
        partition.receivesWithLogStart(2, 1, 2, TestBatches.stored(2, EPOCH, 3));
        assertThat(partition.log().logStart()).isEqualTo(1);
        assertThat(partition.log().logEnd()).isEqualTo(2);
    }

    @Test
    void followerOnAFullDiskStillTruncates() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        partition.receives(2, 0, TestBatches.stored(1, EPOCH, 2));
        find(partition, FREE_BYTES_MIN / 4);
        partition.follows(3, EPOCH + 1).diverges(3, EPOCH, 1);
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }
}
