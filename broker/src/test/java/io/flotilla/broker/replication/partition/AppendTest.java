package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When an append is acknowledged or rejected, and with which outcome. */
class AppendTest {

    @Test
    void acksAllCompletesWhenTheHighWatermarkPassesTheBatch() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, 1, 2);
        partition.fetchedBy(2, 2, EPOCH);
        assertThat(ack.isPending()).isTrue();
        partition.fetchedBy(3, 2, EPOCH);
        assertThat(ack.get().baseOffset()).isZero();
        assertThat(ack.get().lastOffset()).isEqualTo(1);
        assertThat(ack.get().durability()).isEqualTo(Durability.SYNCED);
    }

    @Test
    void acksOneOnASyncedTopicWaitsForTheLeadersFsync() {
        var partition = PartitionFixture.synced().holdingSyncs().leads(1, 2, 3);
        var ack = partition.produce(Acks.LEADER, 1);
        assertThat(ack.isPending()).isTrue();
        partition.syncsFinish();
        assertThat(ack.get().lastOffset()).isZero();
    }

    @Test
    void acksOneOnAReplicatedTopicDoesNotWaitForAnFsync() {
        var partition = PartitionFixture.replicated().holdingSyncs().leads(1, 2, 3);
        assertThat(partition.produce(Acks.LEADER, 1).get().lastOffset()).isZero();
    }

    @Test
    void acksAllOnASyncedTopicAlsoWaitsForTheLeadersFsync() {
        var partition = PartitionFixture.synced().holdingSyncs().leads(1, 2);
        var ack = partition.produce(Acks.ALL, 1);
        partition.fetchedBy(2, 1, EPOCH);
        assertThat(ack.isPending()).isTrue();
        assertThat(partition.syncsFinish().status().highWatermark()).isEqualTo(1);
        assertThat(ack.isPending()).isFalse();
    }

    @Test
    void acksNoneGetsNoResponse() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var callback = partition.produce(Acks.NONE, 1);
        var rejected = partition.produce(Acks.NONE, ByteBuffer.allocate(0));
        partition.fetchedBy(2, 1, EPOCH);
        assertThat(callback.isPending()).isTrue();
        assertThat(rejected.isPending()).isTrue();
        assertThat(partition.log().logEnd()).isEqualTo(1);
        assertThat(callback.timesConsumed()).isEqualTo(1);
        assertThat(rejected.timesConsumed()).isEqualTo(1);
    }

    @Test
    void localAppendCallbackRunsBeforeReplication() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, 1, 2);
        assertThat(ack.isPending()).isTrue();
        assertThat(ack.timesAppended()).isEqualTo(1);
        assertThat(partition.log().logEnd()).isEqualTo(2);

        var rejected = partition.produce(Acks.ALL, ByteBuffer.allocate(0));
        assertThat(rejected.code()).isNotNull();
        assertThat(rejected.timesAppended()).isZero();
    }

    @Test
    void queuedAppendsShareOneFsync() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        long before = partition.storage.disk().syncCount();
        for (int i = 0; i < 10; i++) {
            partition.submit(Acks.ALL, TestBatches.of(i), 1_000);
        }
        partition.settle();
        assertThat(partition.status().highWatermark()).isEqualTo(10);
        assertThat(partition.storage.disk().syncCount() - before).isLessThanOrEqualTo(2); // file and directory
    }

    @Test
    void timeoutAfterTheAppendHasUnknownOutcome() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, TestBatches.of(1), 500);
        partition.after(550);
        assertThat(ack.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(ack.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void timeoutBeforeTheAppendIsNotApplied() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, TestBatches.of(1), 0);
        assertThat(ack.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(ack.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.log().logEnd()).isZero();
    }

    @Test
    void r6AcksAllBelowMinIsrIsRejectedBeforeTheAppend() {
        var partition = PartitionFixture.synced().leads(1);
        var ack = partition.produce(Acks.ALL, 1);
        assertThat(ack.code()).isEqualTo(ErrorCode.NOT_ENOUGH_REPLICAS);
        assertThat(ack.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.log().logEnd()).isZero();
        assertThat(partition.produce(Acks.LEADER, 1).get().lastOffset()).isZero();
    }

    @Test
    void onlyALeaderBelowMinIsrFailsTheCheckBeforeAnAppend() {
        assertThat(PartitionFixture.synced().leads(1, 2).partition.checkMinIsr())
                .isEmpty();
        var alone = PartitionFixture.synced().leads(1);
        assertThat(alone.partition.checkMinIsr()).isPresent();
        alone.follows(2, EPOCH + 1);
        assertThat(alone.partition.checkMinIsr()).isEmpty();
    }

    @Test
    void stoppedReplicaDoesNotClaimThatItsTopicIsGone() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        partition.partition.stop(() -> {});
        var ack = partition.produce(Acks.ALL, 1);
        assertThat(ack.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(ack.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void fullQueueRejectsImmediately() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        for (int i = 0; i < 64; i++) {
            partition.submit(Acks.ALL, TestBatches.of(i), 1_000);
        }
        var rejected = partition.submit(Acks.ALL, TestBatches.of(99), 1_000);
        assertThat(rejected.code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        partition.settle();
        assertThat(partition.log().logEnd()).isEqualTo(64);
    }

    @Test
    void corruptBatchIsRejectedAndLeavesTheLogUnchanged() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        ByteBuffer corrupt = TestBatches.of(1);
        corrupt.put(corrupt.limit() - 1, (byte) ~corrupt.get(corrupt.limit() - 1));
        assertThat(partition.produce(Acks.ALL, corrupt).code()).isEqualTo(ErrorCode.CORRUPT_MESSAGE);
        assertThat(partition.produce(Acks.ALL, ByteBuffer.allocate(0)).code()).isEqualTo(ErrorCode.INVALID_RECORD);
        assertThat(partition.produce(Acks.LEADER, 7).get().baseOffset()).isZero();
    }

    @Test
    void oversizedBatchErrorNamesTheLimit() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var rejected = partition.produce(Acks.ALL, new long[200]);
        assertThat(rejected.code()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE);
        assertThat(rejected.error().message()).contains("1000");
    }

    @Test
    void followerRejectsAppendsWithALeaderHint() {
        var rejected = PartitionFixture.synced().follows(2, EPOCH).produce(Acks.ALL, 1);
        assertThat(rejected.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejected.error().leader().orElseThrow().endpoint()).isEqualTo("host2:9092");
    }

    @Test
    void r20DuplicateReturnsItsOriginalOffset() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1, 2));
        var again = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1, 2));
        assertThat(again.get().baseOffset()).isZero();
        assertThat(again.get().lastOffset()).isEqualTo(1);
        assertThat(again.get().duplicate()).isTrue();
        assertThat(partition.log().logEnd()).isEqualTo(2);
    }

    @Test
    void r20DuplicateWaitsUntilItsOriginalIsCommitted() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var first = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        var again = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        assertThat(again.isPending()).isTrue();
        partition.fetchedBy(2, 1, EPOCH);
        assertThat(first.get().duplicate()).isFalse();
        assertThat(again.get().duplicate()).isTrue();
    }

    @Test
    void r20SequenceGapIsRejectedBeforeTheAppend() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        var rejected = partition.produce(Acks.ALL, TestBatches.idempotent(5, 2, 3));
        assertThat(rejected.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void r20UnknownProducerMustStartAtZero() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var rejected = partition.produce(Acks.ALL, TestBatches.idempotent(5, 3, 1));
        assertThat(rejected.code()).isEqualTo(ErrorCode.UNKNOWN_PRODUCER_ID);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.produce(Acks.ALL, TestBatches.idempotent(5, 3, 1)).code())
                .isEqualTo(ErrorCode.UNKNOWN_PRODUCER_ID);
    }

    @Test
    void r20UnknownKafkaProducerMayStartAtAnySequence() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 3, 1), false)
                        .code())
                .isEqualTo(ErrorCode.UNKNOWN_PRODUCER_ID);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 3, 1), true)
                        .get()
                        .duplicate())
                .isFalse();
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 3, 1), true)
                        .get()
                        .duplicate())
                .isTrue();
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 5, 1), true)
                        .code())
                .isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void r20KafkaProducerMaySkipOnceTheSequencesThatARestoreHasLost() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        for (int sequence = 0; sequence < 7; sequence++) {
            partition.produce(Acks.ALL, TestBatches.idempotent(5, sequence, 1));
        }
        partition.leadsWith(EPOCH + 1, 1, 1, 1);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 20, 1), true)
                        .code())
                .as("after an ordinary election")
                .isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

        partition.leadsWith(EPOCH + MetadataImage.EPOCHS_PER_RECOVERY, 2, 1, 1);

        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 0, 1), true)
                        .code())
                .as("a batch that is in the log")
                .isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 21, 1), false)
                        .code())
                .as("ahead of a batch that will be retried")
                .isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 20, 1), true)
                        .get()
                        .duplicate())
                .isFalse();
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 20, 1), true)
                        .get()
                        .duplicate())
                .isTrue();
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 22, 1), true)
                        .code())
                .as("a second gap")
                .isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void r20UnknownKafkaProducerDoesNotEvictAnActiveProducer() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        for (int id = 0; id < RestartableLog.PRODUCERS_MAX; id++) {
            partition.produce(Acks.ALL, TestBatches.idempotent(id, 0, 1));
        }
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(RestartableLog.PRODUCERS_MAX, 3, 1), true)
                        .code())
                .isEqualTo(ErrorCode.OVERLOADED);
    }

    @Test
    void r20FollowerTracksAProducerThatStartedAboveSequenceZero() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        var batch = TestBatches.idempotent(5, 3, 1);
        BatchPatch.assign(BatchView.at(batch, 0), 0, EPOCH, 1_000);
        partition.receives(2, 0, batch).leadsWith(EPOCH + 1, 1, 1, 1);
        assertThat(partition
                        .produceConverted(TestBatches.idempotent(5, 3, 1), true)
                        .get()
                        .duplicate())
                .isTrue();
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void r20BelowMinIsrTheWholePipelineGetsNotEnoughReplicas() {
        var partition = PartitionFixture.synced().leads(1);
        partition.produce(Acks.LEADER, TestBatches.idempotent(5, 0, 1));
        var duplicate = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        var next = partition.produce(Acks.ALL, TestBatches.idempotent(5, 1, 2));
        var afterTheGap = partition.produce(Acks.ALL, TestBatches.idempotent(5, 2, 3));
        var ofAnUnknownProducer = partition.produce(Acks.ALL, TestBatches.idempotent(6, 1, 4));
        assertThat(duplicate.isPending()).as("waits for the high watermark").isTrue();
        assertThat(List.of(next.code(), afterTheGap.code(), ofAnUnknownProducer.code()))
                .containsOnly(ErrorCode.NOT_ENOUGH_REPLICAS);
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    /** A full queue rejects the batch before the partition loop sees it. */
    @Test
    void r20AfterOverloadTheRestOfThePipelineIsOutOfOrder() {
        var partition = PartitionFixture.synced().leads(1, 2);
        for (int i = 0; i < 64; i++) {
            partition.submit(Acks.ALL, TestBatches.of(i), 1_000);
        }
        var first = partition.submit(Acks.ALL, TestBatches.idempotent(5, 0, 1), 1_000);
        partition.settle();
        var second = partition.produce(Acks.ALL, TestBatches.idempotent(5, 1, 2));
        assertThat(first.code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(second.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(second.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.log().logEnd()).isEqualTo(64);
    }

    @Test
    void r20AfterNotLeaderTheRestOfThePipelineIsOutOfOrder() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        var first = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        var second = partition.leadsIn(EPOCH + 1, 1, 2).produce(Acks.ALL, TestBatches.idempotent(5, 1, 2));
        assertThat(first.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(second.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        partition.partition.drain();
        var third = partition.produce(Acks.ALL, TestBatches.idempotent(6, 0, 1));
        partition.partition.cancelDrain();
        var fourth = partition.produce(Acks.ALL, TestBatches.idempotent(6, 1, 2));
        assertThat(third.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(fourth.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void r20AfterADeadlineTheRestOfThePipelineIsOutOfOrder() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var first = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1), 0);
        var second = partition.produce(Acks.ALL, TestBatches.idempotent(5, 1, 2));
        assertThat(first.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(second.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(partition
                        .produce(Acks.LEADER, TestBatches.idempotent(5, 0, 1))
                        .get()
                        .baseOffset())
                .isZero();
    }

    @Test
    void r20ActiveProducerIsNotEvictedForANewOne() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        int producersMax = RestartableLog.PRODUCERS_MAX;
        for (int id = 0; id < producersMax; id++) {
            partition.produce(Acks.ALL, TestBatches.idempotent(id, 0, 1));
        }
        var rejected = partition.produce(Acks.ALL, TestBatches.idempotent(producersMax, 0, 1));
        assertThat(rejected.code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(rejected.error().retryAfterMs()).isPositive();
        assertThat(rejected.error().message())
                .contains(producersMax + " producers")
                .contains("producer.state.min.idle.ms");
        assertThat(partition
                        .produce(Acks.ALL, TestBatches.idempotent(0, 0, 1))
                        .get()
                        .duplicate())
                .isTrue();
        partition.clock.jumpMs(2 * RestartableLog.PRODUCER_EXPIRATION_MS);
        assertThat(partition
                        .produce(Acks.ALL, TestBatches.idempotent(producersMax, 0, 1))
                        .code())
                .as("a clock jump expires no producer")
                .isEqualTo(ErrorCode.OVERLOADED);
        partition.clock.jumpMs(-2 * RestartableLog.PRODUCER_EXPIRATION_MS);
        partition.after(RestartableLog.PRODUCER_EXPIRATION_MS);
        assertThat(partition
                        .produce(Acks.ALL, TestBatches.idempotent(producersMax, 0, 1))
                        .get()
                        .duplicate())
                .isFalse();
    }

    @Test
    void fencedEpochErrorHasALeaderHint() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var rejected = partition.produceIn(EPOCH - 1, TestBatches.of(1));
        assertThat(rejected.code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(rejected.error().leader()).contains(new LeaderHint(1, "host1:9092", EPOCH));
    }

    @Test
    void unknownEpochErrorHasNoLeaderHint() {
        var rejected = PartitionFixture.synced().leads(1, 2).produceIn(EPOCH + 1, TestBatches.of(1));
        assertThat(rejected.code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
        assertThat(rejected.error().leader()).isEmpty();
    }

    @Test
    void r20NextLeaderDetectsADuplicate() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        var batch = TestBatches.idempotent(5, 0, 1);
        BatchPatch.assign(BatchView.at(batch, 0), 0, EPOCH, 1_000);
        partition.receives(2, 0, batch).leadsWith(EPOCH + 1, 1, 1, 1);
        var again = partition.produce(Acks.ALL, TestBatches.idempotent(5, 0, 1));
        assertThat(again.get().duplicate()).isTrue();
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void r20ProducerContinuesOnTheNextLeaderAfterAPowerLoss() {
        var leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        for (int sequence = 0; sequence < 100; sequence++) {
            leader.produce(Acks.ALL, TestBatches.idempotent(5, sequence, sequence));
        }
        var follower = PartitionFixture.synced().follows(2, EPOCH);
        while (follower.log().logEnd() < 100) {
            var response =
                    leader.fetchedBy(2, follower.log().logEnd(), follower.log().lastEpoch());
            try (var records = response.get().records()) {
                follower.receives(2, 100, records.copy());
            }
            assertThat(follower.events).as("no response is discarded").isEmpty();
        }
        assertThat(leader.log().view().extents()).hasSizeGreaterThan(1);

        var next = PartitionFixture.restartedFrom(follower).leadsWith(EPOCH + 1, 1, 1, 1);
        var retry = next.produce(Acks.ALL, TestBatches.idempotent(5, 99, 99));
        var successor = next.produce(Acks.ALL, TestBatches.idempotent(5, 100, 100));

        assertThat(retry.get().duplicate()).isTrue();
        assertThat(successor.get().baseOffset()).isEqualTo(100);
    }

    @Test
    void replicatedLogIsFsyncedAtTheDirectorysUnsyncedBytesLimit() {
        var partition = PartitionFixture.replicated().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1).get();
        assertThat(partition.log().durableEnd()).isZero();
        partition.flusher.updateUnsyncedBytes(() -> {}, Flusher.UNSYNCED_BYTES_MAX);
        assertThat(partition.settle().log().durableEnd()).isEqualTo(1);
    }

    @Test
    void fullDiskRejectsWritesUntilSpaceIsFreed() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        partition.storage.disk().limitFreeBytes(10);
        var rejected = partition.produce(Acks.ALL, 2);
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.consume(0, 0).get().highWatermark()).isEqualTo(1);
        partition.storage.disk().limitFreeBytes(1 << 20);
        assertThat(partition.produce(Acks.ALL, 3).get().baseOffset()).isEqualTo(1);
    }

    @Test
    void failedFsyncTakesThePartitionOfflineAndNeverAcknowledges() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.storage.disk().failSyncs(true);
        var ack = partition.produce(Acks.ALL, 1);
        assertThat(ack.outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.OFFLINE);
        assertThat(partition.events).containsExactly("offline");
        partition.storage.disk().failSyncs(false);
        assertThat(partition.leadsIn(EPOCH + 1, 1).produce(Acks.ALL, 2).code())
                .isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
    }

    @Test
    void logAppendTimeReplacesTheProducersTimestamps() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        String type = "message.timestamp.type";
        partition.partition.configure(
                new PartitionTopicConfig(Durability.SYNCED, 1_000, LogSettings.of(Map.of(type, "LogAppendTime"))));
        partition.clock.passMs(77);
        long nowMs = partition.clock.wallMs();
        var ack = partition.produce(Acks.ALL, 2, 3);
        partition.partition.configure(new PartitionTopicConfig(Durability.SYNCED, 1_000));
        partition.produce(Acks.ALL, 4);
        partition.fetchedBy(2, 4, EPOCH);

        assertThat(ack.get().appendTimeMs()).isEqualTo(nowMs);
        var before = partition.consume(0, 0).get().records().copy();
        assertThat(TestBatches.timesMs(before)).containsExactly(1_001L); // the next append rolled the segment
        var stored = partition.consume(1, 0).get().records().copy();
        assertThat(BatchCheck.storedRegion(stored)).as("with a new checksum").isNull();
        assertThat(TestBatches.values(stored)).containsExactly(2L, 3L, 4L);
        assertThat(TestBatches.timesMs(stored)).containsExactly(nowMs, nowMs, 1_004L);
    }

    @Test
    void corruptBatchIsRejectedBeforeLogAppendTimeRecomputesItsCrc() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.partition.configure(new PartitionTopicConfig(
                Durability.SYNCED, 1_000, LogSettings.of(Map.of("message.timestamp.type", "LogAppendTime"))));
        ByteBuffer corrupt = TestBatches.of(1);
        corrupt.put(corrupt.limit() - 1, (byte) 99);
        assertThat(partition.produce(Acks.ALL, corrupt).error().code()).isEqualTo(ErrorCode.CORRUPT_MESSAGE);
    }

    @Test
    void compactedTopicRejectsRecordsWithoutAKey() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.partition.configure(new PartitionTopicConfig(
                Durability.SYNCED, 1_000, LogSettings.of(Map.of("cleanup.policy", "compact"))));
        byte[] value = new byte[200];
        for (var codec : Codec.values()) {
            var keyless = new RecordBatchBuilder(codec, 0)
                    .add(1_000, new byte[0], value)
                    .add(1_000, null, value)
                    .build();
            var error = partition.produce(Acks.ALL, keyless).error();
            assertThat(error.code()).isEqualTo(ErrorCode.INVALID_RECORD);
            assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(error.message()).contains("record 1", "cleanup.policy=compact");
        }
        var keyed = new RecordBatchBuilder(Codec.LZ4, 0)
                .add(1_000, new byte[0], value)
                .add(1_000, new byte[] {1}, null)
                .build();
        partition.produce(Acks.ALL, keyed);
        partition.fetchedBy(2, 2, EPOCH);
        assertThat(partition.status().logEnd())
                .as("only the keyed records are appended")
                .isEqualTo(2);
    }
}
