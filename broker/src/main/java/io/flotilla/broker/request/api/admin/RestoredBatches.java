package io.flotilla.broker.request.api.admin;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.proto.v1.RestoreBatchesRequest;
import io.flotilla.proto.v1.RestoreBatchesResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** Checks and appends the batches of restores, at a pace that memory and tiering can follow. Thread-safe. */
final class RestoredBatches {
    /** Of all requests on this broker. A larger request runs alone. */
    private static final int IN_FLIGHT_BYTES_MAX = 16 << 20;

    /** So that a tiered history need not fit on the disk. Less than one object might never be uploaded. */
    private static final int OBJECTS_TO_UPLOAD_MAX = 4;

    private static final long RETRY_AFTER_MS = 50;

    private final MirrorLogs logs;
    private final Executor validation;
    private final long bytesToUploadMax;
    private final Semaphore memory = new Semaphore(IN_FLIGHT_BYTES_MAX);

    RestoredBatches(MirrorLogs logs, Executor validation, int objectBytes) {
        this.logs = logs;
        this.validation = validation;
        this.bytesToUploadMax = (long) OBJECTS_TO_UPLOAD_MAX * objectBytes;
    }

    CompletableFuture<RestoreBatchesResponse> append(TopicImage topic, RestoreBatchesRequest request) {
        var id = new PartitionId(topic.id(), request.getPartition());
        int epoch = request.getLeaderEpoch();
        int bytes = Math.min(request.getBatches().size(), IN_FLIGHT_BYTES_MAX);
        if (topic.partition(id.partition()).isEmpty() || epoch < 0) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "topic '" + topic.name() + "' has no partition " + id.partition() + " in leader epoch "
                                    + epoch)
                    .exception();
        } else if (!memory.tryAcquire(bytes)) {
            throw overloaded("this broker is already appending " + IN_FLIGHT_BYTES_MAX + " restored bytes");
        }
        CompletableFuture<?> appended = bytes == 0
                ? CompletableFuture.completedFuture(null)
                : requireUploaded(topic, id, epoch)
                        .thenApplyAsync(ready -> validated(request.getBatches()), validation)
                        .thenCompose(batches -> logs.append(id, epoch, batches));
        return appended.whenComplete((end, failure) -> memory.release(bytes))
                .thenCompose(end -> logs.position(id, epoch))
                .thenCompose(position ->
                        position.logStart() >= Math.min(request.getLogStartOffset(), position.highWatermark())
                                ? CompletableFuture.completedFuture(position)
                                : logs.advanceLogStart(id, epoch, request.getLogStartOffset())
                                        .thenCompose(start -> logs.position(id, epoch)))
                .thenApply(position -> RestoreBatchesResponse.newBuilder()
                        .setLogStartOffset(position.logStart())
                        .setLogEndOffset(position.logEnd())
                        .setHighWatermark(position.highWatermark())
                        .build());
    }

    private CompletableFuture<?> requireUploaded(TopicImage topic, PartitionId id, int epoch) {
        if (!topic.tiering().isEnabled()
                || Boolean.parseBoolean(TopicConfigKey.REMOTE_LOG_COPY_DISABLE.valueIn(topic.effectiveConfigs()))) {
            return CompletableFuture.completedFuture(null);
        }
        return logs.bytesToUpload(id, epoch).thenAccept(bytes -> {
            if (bytes > bytesToUploadMax) {
                throw overloaded(topic.name() + "-" + id.partition() + " has yet to upload " + bytes
                        + " bytes to remote storage, and the limit is " + bytesToUploadMax);
            }
        });
    }

    /** Does not decompress: the records passed validation when they were produced, and their checksums match. */
    private static ByteBuffer validated(ByteString bytes) {
        ByteBuffer batches = ByteBuffer.wrap(bytes.toByteArray());
        BatchDefect defect = BatchCheck.storedRegion(batches);
        if (defect != null) {
            throw invalid(defect.message());
        }
        long first = BatchView.at(batches, 0).baseOffset();
        long next = first;
        for (BatchView batch : BatchRegion.of(batches)) {
            if (batch.isIdempotent() || batch.isTransactional() || batch.isControl()) {
                throw invalid(batch + " has a producer id, or belongs to a transaction");
            } else if (batch.baseOffset() != next || batch.nextOffset() - first > MirrorBatchWriter.OFFSETS_MAX) {
                throw invalid(batch + " must start at offset " + next + ", and end within "
                        + MirrorBatchWriter.OFFSETS_MAX + " offsets of " + first);
            }
            next = batch.nextOffset();
        }
        return batches;
    }

    private static FlotillaException invalid(String message) {
        return FlotillaError.notApplied(ErrorCode.INVALID_RECORD, message).exception();
    }

    private static FlotillaException overloaded(String cause) {
        return FlotillaError.notApplied(ErrorCode.OVERLOADED, cause + "; retry")
                .withRetryAfterMs(RETRY_AFTER_MS)
                .exception();
    }
}
