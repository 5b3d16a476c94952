package io.flotilla.broker.request.api.data;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.LagQuery;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.internal.v1.MeasureLagRequest;
import io.flotilla.proto.internal.v1.MeasureLagResponse;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Measures the consumer lag of given offsets in partitions that this broker leads. Each query costs an end offset
 * lookup, plus one batch header read if it lags, and fails independently. Thread-safe.
 */
public final class LagMeter {
    /** Shorter than the requesting broker's timeout, so that one slow partition does not fail the request. */
    private static final long WAIT_NANOS = 1_500_000_000L;

    private final DataPath path;

    public LagMeter(DataPath path) {
        this.path = path;
    }

    public CompletableFuture<MeasureLagResponse> measure(MeasureLagRequest request, CallContext caller) {
        return OffsetsApi.runAll(request.getQueriesList(), this::measureOne)
                .thenApply(all ->
                        MeasureLagResponse.newBuilder().addAllResults(all).build());
    }

    private void measureOne(LagQuery query, Consumer<LagResult> result) {
        try {
            PartitionId id = new PartitionId(Ids.topic(query.getTopicId()), query.getPartition());
            new Measurement(path.partitions().find(id), query.getOffset(), result).begin();
        } catch (FlotillaException e) {
            result.accept(failed(e.error()));
        } catch (IllegalArgumentException e) {
            result.accept(failed(FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()))));
        }
    }

    private static LagResult failed(FlotillaError error) {
        return LagResult.newBuilder()
                .setLogEndOffset(-1)
                .setError(Errors.toMessage(error))
                .build();
    }

    /** One query: finds the end offset, then the first unconsumed batch, if any. */
    private final class Measurement {
        private final Partition partition;
        private final long offset;
        private final Consumer<LagResult> result;
        private long logStart;

        Measurement(Partition partition, long offset, Consumer<LagResult> result) {
            this.partition = partition;
            this.offset = offset;
            this.result = result;
        }

        void begin() {
            find(OffsetSpec.LATEST, end -> {
                if (offset >= end) {
                    complete(end, 0);
                } else {
                    fetchBatch(offset, end, true);
                }
            });
        }

        private void find(OffsetSpec spec, Consumer<Long> found) {
            partition.findOffset(
                    new OffsetSearchParams(
                            Partition.ANY_EPOCH, spec, 0, path.clock().nanos() + WAIT_NANOS),
                    ResultCallback.of(search -> found.accept(search.run().offset()), this::fail));
        }

        /**
         * Fetches the batch that contains an offset.
         *
         * @param mayBeGone whether to retry from the log start offset if the offset was deleted
         */
        private void fetchBatch(long from, long end, boolean mayBeGone) {
            CommittedLog log = partition.publisher().current();
            RemoteReader remote = log == null ? null : log.tiered().reader();
            if (log != null && remote != null && log.isRemote(from)) { // an estimate, which needs no download
                var unused = remote.newestMs(Objects.requireNonNull(log.tiered().id()), from)
                        .whenComplete((newestMs, failure) -> {
                            if (failure == null) {
                                complete(end, path.clock().wallMs() - newestMs);
                            } else {
                                fail(StatusErrors.ofFailure(failure));
                            }
                        });
                return;
            }
            FetchParams first = new FetchParams(
                    Partition.ANY_EPOCH, from, 1, 1, path.clock().nanos(), Integer.MAX_VALUE);
            partition.fetch(first, ReadClass.LOOKUP, ResultCallback.of(response -> read(response, end), error -> {
                if (mayBeGone && error.code() == ErrorCode.OFFSET_OUT_OF_RANGE) {
                    find(OffsetSpec.EARLIEST, start -> {
                        logStart = start > offset ? start : 0;
                        fetchBatch(start, end, false);
                    });
                } else {
                    fail(error);
                }
            }));
        }

        private void read(FetchResult response, long end) {
            try {
                path.readers()
                        .cached()
                        .execute(CallFailures.guard("a lag query", () -> readHeader(response, end), this::fail));
            } catch (RejectedExecutionException e) {
                response.records().close();
                fail(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "the broker is shutting down"));
            }
        }

        private void readHeader(FetchResult response, long end) {
            long next;
            try (LogSlice slice = response.records()) {
                if (slice.isEmpty()) {
                    complete(end, 0);
                    return;
                }
                ByteBuffer header = ByteBuffer.allocate(Math.min(slice.length(), BatchLayout.MAX_PREFIX_BYTES));
                slice.read(0, header);
                BatchDefect defect = BatchCheck.prefix(header.flip(), 0, header.limit(), slice.length());
                if (defect != null) {
                    fail(unreadable(defect.message()));
                    return;
                }
                BatchView batch = BatchView.at(header, 0);
                if (batch.recordCount() > 0) {
                    complete(end, path.clock().wallMs() - batch.appendTimeMs());
                    return;
                }
                next = slice.nextOffset();
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                fail(unreadable(String.valueOf(e.getMessage())));
                return;
            }
            fetchBatch(next, end, true); // compaction emptied this batch
        }

        private static FlotillaError unreadable(String why) {
            return FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + why);
        }

        private void complete(long end, long ageMs) {
            CommittedLog log = partition.publisher().current();
            if (log == null) {
                fail(FlotillaError.notApplied(
                        ErrorCode.LEADER_NOT_AVAILABLE, "the leader's log is unavailable; retry"));
                return;
            }
            result.accept(LagResult.newBuilder()
                    .setLogEndOffset(end)
                    .setStableEndOffset(Math.min(end, log.readableEnd(true)))
                    .setLogStartOffset(logStart)
                    .setFull(partition.log().shareRetention().rejectsProducers())
                    .setAgeMs(Math.max(0, ageMs)) // clocks of leaders differ
                    .build());
        }

        private void fail(FlotillaError error) {
            result.accept(failed(error));
        }
    }
}
