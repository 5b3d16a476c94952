package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.SchemaIdScan;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Appends that wait for the check of their schema ids, whose outcome the test decides. */
class AppendSchemaIdsTest {
    private final PartitionFixture fixture = PartitionFixture.replicated().leadsWith(PartitionFixture.EPOCH, 0, 1, 1);
    private final List<CompletableFuture<Optional<BatchDefect>>> checks = new ArrayList<>();
    private final List<SchemaIdScan> scans = new ArrayList<>();

    @BeforeEach
    void validateValues() {
        fixture.partition.configure(new PartitionTopicConfig(
                Durability.REPLICATED,
                1_000,
                LogSettings.NONE,
                null,
                false,
                null,
                new SchemaValidation(null, SubjectNameStrategy.TOPIC_NAME)));
        fixture.schemas = (topic, validation, ids) -> {
            var check = new CompletableFuture<Optional<BatchDefect>>();
            checks.add(check);
            scans.add(ids);
            return check;
        };
    }

    @Test
    void appendsKeepTheirOrderWhileChecksFinishOutOfOrder() {
        var first = submit(TestBatches.of(1));
        var rejected = submit(TestBatches.of(2));
        var third = submit(TestBatches.of(3));
        finish(2, null);
        finish(1, BatchDefect.Kind.BAD_RECORDS);
        assertThat(List.of(first, rejected, third)).allMatch(RecordingCallback::isPending);

        finish(0, null);

        assertThat(first.get().baseOffset()).isZero();
        assertThat(rejected.error().code()).isEqualTo(ErrorCode.INVALID_RECORD);
        assertThat(third.get().baseOffset()).isEqualTo(1);
    }

    @Test
    void batchDoesNotOvertakeOneThatMustBeRetried() {
        var first = submit(TestBatches.idempotent(7, 0, 1));
        var second = submit(TestBatches.idempotent(7, 1, 2));
        finish(1, null);
        finish(0, BatchDefect.Kind.UNVERIFIED);

        assertThat(first.error().code().retriable()).isTrue();
        assertThat(second.error().code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void retryOfAStoredBatchSucceedsAfterItsSchemaIsDeleted() {
        submit(TestBatches.idempotent(7, 0, 1));
        finish(0, null);

        var retry = submit(TestBatches.idempotent(7, 0, 1));
        finish(1, BatchDefect.Kind.BAD_RECORDS);

        assertThat(retry.get().duplicate()).isTrue();
    }

    @Test
    void kafkaBatchThatWasScannedUnderAnotherConfigIsScannedAgain() {
        ByteBuffer batch = new RecordBatchBuilder(Codec.ZSTD, 100)
                .add(0, null, new byte[] {0, 0, 0, 0, 9})
                .buildForKafka();
        var scanned = new KafkaBatchValidator.Valid(12, 0, 0, 0, false, new SchemaIdScan(true, false));
        var origin = new AppendRequest.KafkaOrigin(batch.remaining(), scanned, () -> true, false);
        var caller = new CallContext(CallContext.ANONYMOUS, "test", "", "CLIENT", Long.MAX_VALUE, "");
        fixture.partition.append(
                new AppendRequest(caller, Partition.ANY_EPOCH, Acks.LEADER, batch, null, origin, null),
                new RecordingCallback<>());
        fixture.settle();

        fixture.validations.remove().run();
        fixture.settle();

        assertThat(scans.get(0).values().firstRecords()).containsOnlyKeys(SchemaKey.of(9));
    }

    private RecordingCallback<AppendResult> submit(ByteBuffer batches) {
        var callback = fixture.submit(Acks.LEADER, batches, 30_000);
        fixture.settle();
        return callback;
    }

    /** @param defect null to accept the request */
    private void finish(int check, BatchDefect.Kind defect) {
        checks.get(check).complete(Optional.ofNullable(defect).map(kind -> new BatchDefect(kind, "test")));
        fixture.settle();
    }
}
