package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Recompression as part of an append: where it runs, in which order, and how long it holds memory. */
class AppendCompressionTest {
    private final PartitionFixture fixture = PartitionFixture.replicated().leadsWith(PartitionFixture.EPOCH, 0, 1, 1);

    @AfterEach
    void allMemoryIsReleased() {
        assertThat(fixture.compressors.reservedBytes()).isZero();
    }

    @Test
    void appendsKeepTheirOrderWhileCompressionsFinishOutOfOrder() {
        configure(Codec.GZIP);
        var appends = List.of(submit(TestBatches.of(1)), submit(TestBatches.of(2)), submit(TestBatches.of(3)));
        fixture.compressions.removeLast().run();
        fixture.compressions.removeLast().run();
        fixture.settle();
        assertThat(appends).allMatch(RecordingCallback::isPending);

        compress();
        assertThat(appends).map(append -> append.get().baseOffset()).containsExactly(0L, 1L, 2L);
    }

    @Test
    void aBatchThatHasTheCodecNeedsNoCompressor() {
        configure(Codec.NONE);
        assertThat(submit(TestBatches.of(1)).get().baseOffset()).isZero();
    }

    @Test
    void tinyBatchesStayOnTheLoopOnceAFastCodecIsLoaded() {
        configure(Codec.ZSTD);
        assertThat(submit(batch(Codec.NONE, 0, 800)).isPending()).isTrue();
        compress();

        assertThat(submit(batch(Codec.NONE, 1, 800)).get().baseOffset()).isEqualTo(1);
        assertThat(fixture.log().view().sizeBytes()).isLessThan(400);
    }

    @Test
    void aRetryIsRecognizedEvenIfTheNewCodecMakesItTooLarge() {
        fixture.produce(Acks.LEADER, batch(Codec.ZSTD, 0, 5_000));
        configure(Codec.NONE);
        var retry = submit(batch(Codec.ZSTD, 0, 5_000));
        var next = submit(batch(Codec.ZSTD, 1, 5_000));
        compress();

        assertThat(retry.get().duplicate()).isTrue();
        assertThat(next.code()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE);
        assertThat(next.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(next.error().message()).contains("compression.type=uncompressed", "5006", "1000");
    }

    @Test
    void aBatchThatInflatesReservesItsRecordsAndNeedsNoDecompressionLimit() {
        configure(Codec.SNAPPY);
        var append = submit(batch(Codec.ZSTD, 0, 5 << 20));
        assertThat(fixture.largeValidations).isEmpty();
        assertThat(fixture.compressors.reservedBytes()).isGreaterThan(5 << 20);

        Runnable compression = fixture.compressions.remove();
        DecompressionLimit.run(
                5 << 20,
                () -> assertThat(CompletableFuture.runAsync(compression)).succeedsWithin(Duration.ofMinutes(1)));
        fixture.settle();

        assertThat(append.code()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE);
    }

    @Test
    void corruptAndExpiredRequestsFailAlone() {
        configure(Codec.GZIP);
        ByteBuffer flipped = batch(Codec.NONE, 0, 100);
        var corrupt = submit(flipped.put(flipped.limit() - 1, (byte) 1));
        var expired = fixture.submit(Acks.LEADER, TestBatches.of(1), 10);
        var valid = submit(TestBatches.of(2));
        fixture.after(50);
        compress();

        assertThat(corrupt.code()).isEqualTo(ErrorCode.CORRUPT_MESSAGE);
        assertThat(expired.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(valid.get().baseOffset()).isZero();
    }

    @Test
    void aBatchThatWaitsForItsCoordinatorHoldsMemoryUntilLeadershipEnds() {
        configure(Codec.LZ4);
        ByteBuffer batch = batch(Codec.NONE, 0, 800);
        BatchPatch.transactional(BatchView.at(batch, 0), true);
        var append = fixture.produceTransactional(batch);
        assertThat(fixture.compressors.reservedBytes()).isGreaterThan(800);
        compress();
        assertThat(fixture.compressors.reservedBytes()).isBetween(100L, 200L);

        fixture.follows(2, PartitionFixture.EPOCH + 1);
        assertThat(append.timesConsumed()).isEqualTo(1);
    }

    @Test
    void aHighZstdLevelReservesItsTables() {
        configure(new CodecLevel(Codec.ZSTD, 19), 1 << 20);
        submit(batch(Codec.NONE, 0, 10_000));
        assertThat(fixture.compressors.reservedBytes()).isGreaterThan(200_000);
        compress();
    }

    @Test
    void aRequestReservesRecordsAndTablesOnlyForItsLargestBatch() {
        configure(new CodecLevel(Codec.ZSTD, 9), 1_000);
        var batches = ByteBuffer.allocate(10_000);
        for (int sequence = 0; sequence < 5; sequence++) {
            batches.put(batch(Codec.GZIP, sequence, 100_000));
        }
        submit(batches.flip());
        assertThat(fixture.compressors.reservedBytes()).isBetween(2_100_000L, 2_200_000L);
        compress();
    }

    @Test
    void aLargeRequestIsCompressedAtTheDefaultLevel() {
        assertThat(storedBytesOfLargeBatch(9)).isEqualTo(storedBytesOfLargeBatch(3));
    }

    private long storedBytesOfLargeBatch(int zstdLevel) {
        var value = ByteBuffer.allocate(5 << 20);
        for (long i = 0; i < 5_000; i++) {
            value.putLong(i * i % 1_009);
        }
        configure(new CodecLevel(Codec.ZSTD, zstdLevel), 1 << 20);
        long before = fixture.log().view().sizeBytes();
        var append = submit(new RecordBatchBuilder(Codec.LZ4, 0)
                .add(1_000, null, value.array())
                .build());
        compress();
        assertThat(append.get().duplicate()).isFalse();
        return fixture.log().view().sizeBytes() - before;
    }

    private void configure(Codec codec) {
        configure(CodecLevel.of(codec), 1_000);
    }

    private void configure(CodecLevel codec, int batchBytesMax) {
        fixture.partition.configure(
                new PartitionTopicConfig(Durability.REPLICATED, batchBytesMax, LogSettings.NONE, codec));
    }

    private RecordingCallback<AppendResult> submit(ByteBuffer batches) {
        var callback = fixture.submit(Acks.LEADER, batches, 30_000);
        fixture.settle();
        return callback;
    }

    private void compress() {
        while (!fixture.compressions.isEmpty()) {
            fixture.compressions.remove().run();
            fixture.settle();
        }
    }

    private static ByteBuffer batch(Codec codec, int sequence, int valueBytes) {
        return new RecordBatchBuilder(codec, 0)
                .producer(7, 0, sequence)
                .add(1_000, null, new byte[valueBytes])
                .build();
    }
}
