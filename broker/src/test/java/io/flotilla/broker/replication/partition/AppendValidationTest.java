package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Validation as part of an append: where it runs, in which order, and the topic's timestamp bounds. */
class AppendValidationTest {
    private final PartitionFixture fixture = PartitionFixture.replicated().leadsWith(PartitionFixture.EPOCH, 0, 1, 1);

    @Test
    void appendsKeepTheirOrderWhileValidationsFinishOutOfOrder() {
        var first = submit(compressed(500));
        var second = submit(TestBatches.of(1));
        var third = submit(compressed(500));
        RecordingCallback<LogBounds> bounds = new RecordingCallback<>();
        fixture.partition.findBounds(PartitionFixture.EPOCH, bounds);
        run(fixture.validations.removeLast());
        assertThat(List.of(first, second, third)).allMatch(callback -> callback.timesConsumed() == 0);

        run(fixture.validations.remove());
        assertThat(Stream.of(first, second, third)
                        .map(callback -> callback.get().baseOffset()))
                .containsExactly(0L, 1L, 2L);
        assertThat(bounds.get()).isEqualTo(new LogBounds(0, 3));
    }

    @Test
    void largeBatchesAreValidatedSeriallyAndRejectedWhenLeadershipEnds() {
        var requests = List.of(submit(compressed(5 << 20)), submit(compressed(5 << 20)));
        assertThat(fixture.validations).isEmpty();
        assertThat(fixture.largeValidations).hasSize(1);

        fixture.follows(2, PartitionFixture.EPOCH + 1);
        run(fixture.largeValidations.remove());
        assertThat(fixture.largeValidations).isEmpty();
        assertThat(requests).allSatisfy(callback -> assertRejected(callback, ErrorCode.NOT_LEADER_OR_FOLLOWER));
    }

    @Test
    void anOversizedBatchNeverReachesAValidator() {
        fixture.partition.configure(new PartitionTopicConfig(Durability.REPLICATED, 100));
        assertRejected(submit(compressed(500)), ErrorCode.MESSAGE_TOO_LARGE);
    }

    @Test
    void fullValidationQueueRejectsAppendsAsOverloaded() {
        submit(compressed(500));
        for (int i = 1; i < PartitionSettings.defaults().pendingAcksMax(); i++) {
            assertThat(submit(TestBatches.of(i)).isPending()).isTrue();
        }
        assertRejected(submit(TestBatches.of(0)), ErrorCode.OVERLOADED);
    }

    @Test
    void timestampBoundsAreInclusiveAndSkipRecordsWithoutATimestamp() {
        configure(Map.of("message.timestamp.before.max.ms", "100", "message.timestamp.after.max.ms", "10"));
        long nowMs = fixture.clock.wallMs();
        assertRejected(submit(TestBatches.at(nowMs, 0, -101, 0)), ErrorCode.INVALID_TIMESTAMP);
        assertRejected(submit(TestBatches.at(nowMs, 0, 11, 0)), ErrorCode.INVALID_TIMESTAMP);
        assertRejected(submit(TestBatches.at(Long.MIN_VALUE, 0)), ErrorCode.INVALID_TIMESTAMP);
        assertThat(submit(TestBatches.at(nowMs, -100, 10, -nowMs - 1)).get().lastOffset())
                .isEqualTo(2);
    }

    @Test
    void timestampBoundsApplyNeitherToDuplicatesNorWithLogAppendTime() {
        submit(TestBatches.idempotent(7, 0, 1));
        configure(Map.of("message.timestamp.before.max.ms", "0"));
        assertThat(submit(TestBatches.idempotent(7, 0, 1)).get().duplicate()).isTrue();
        assertRejected(submit(TestBatches.idempotent(7, 1, 1)), ErrorCode.INVALID_TIMESTAMP);

        configure(Map.of("message.timestamp.before.max.ms", "0", "message.timestamp.type", "LogAppendTime"));
        assertThat(submit(TestBatches.idempotent(7, 1, 1)).get().baseOffset()).isEqualTo(1);
    }

    @Test
    void unexpectedExceptionRejectsOnlyItsAppend() {
        fixture.partition.configure(
                new PartitionTopicConfig(Durability.REPLICATED, 1_000, LogSettings.NONE, CodecLevel.of(Codec.GZIP)));
        ByteBuffer corrupt = compressed(500);
        corrupt.putLong(corrupt.limit() - Long.BYTES, -1);
        var wronglyValid = new AppendRequest.KafkaOrigin(
                corrupt.remaining(), new KafkaBatchValidator.Valid(500, 0, 0, 0, false), () -> true, false);
        RecordingCallback<AppendResult> first = new RecordingCallback<>();
        fixture.partition.append(
                new AppendRequest(
                        CallContext.internal("test"),
                        Partition.ANY_EPOCH,
                        Acks.LEADER,
                        corrupt,
                        null,
                        wronglyValid,
                        null),
                first);
        var second = submit(compressed(500));
        while (!fixture.compressions.isEmpty()) {
            run(fixture.compressions.remove());
        }

        assertRejected(first, ErrorCode.UNKNOWN_SERVER_ERROR);
        assertThat(second.get().baseOffset()).isZero();
    }

    private void configure(Map<String, String> configs) {
        fixture.partition.configure(new PartitionTopicConfig(Durability.REPLICATED, 1_000, LogSettings.of(configs)));
    }

    private RecordingCallback<AppendResult> submit(ByteBuffer batches) {
        var callback = fixture.submit(Acks.LEADER, batches, 30_000);
        fixture.settle();
        return callback;
    }

    private void run(Runnable validation) {
        validation.run();
        fixture.settle();
    }

    private static ByteBuffer compressed(int valueBytes) {
        return new RecordBatchBuilder(Codec.ZSTD, 0)
                .add(1_000, null, new byte[valueBytes])
                .build();
    }

    private static void assertRejected(RecordingCallback<AppendResult> callback, ErrorCode code) {
        assertThat(callback.code()).isEqualTo(code);
        assertThat(callback.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(callback.timesConsumed()).isEqualTo(1);
    }
}
