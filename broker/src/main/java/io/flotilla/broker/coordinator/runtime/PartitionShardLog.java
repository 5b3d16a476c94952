package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** A {@link ShardLog} on a local {@link Partition}. Thread-safe. */
public final class PartitionShardLog implements ShardLog {
    private static final int READ_BYTES = 2 << 20;
    private static final long READ_WAIT_NANOS = 500_000_000L;
    private static final long CONFIRM_WAIT_NANOS = 5_000_000_000L;

    private final CallContext caller;
    private final Supplier<Optional<Partition>> partition;
    private final int leaderEpoch;
    private final Executor readers;
    private final Clock clock;

    private PartitionShardLog(
            CallContext caller,
            Supplier<Optional<Partition>> partition,
            int leaderEpoch,
            Executor readers,
            Clock clock) {
        this.caller = caller;
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.readers = readers;
        this.clock = clock;
    }

    /**
     * @param partitions finds a local replica; empty while its log is being created
     * @param readers copies fetched batches from the page cache
     */
    public static Factory factory(
            InternalTopic topic, Function<PartitionId, Optional<Partition>> partitions, Executor readers, Clock clock) {
        return (id, leaderEpoch) -> new PartitionShardLog(
                CallContext.internal(topic.clientId()), () -> partitions.apply(id), leaderEpoch, readers, clock);
    }

    @Override
    public void findBounds(ResultCallback<LogBounds> callback) {
        partition
                .get()
                .ifPresentOrElse(
                        found -> found.findBounds(leaderEpoch, callback), () -> callback.onFailure(notCreated()));
    }

    @Override
    public void confirmLeadership(ResultCallback<Long> callback) {
        OffsetSearchParams params =
                new OffsetSearchParams(leaderEpoch, OffsetSpec.LATEST, 0, clock.nanos() + CONFIRM_WAIT_NANOS);
        partition
                .get()
                .ifPresentOrElse(
                        found -> found.findOffset(params, new ResultCallback<>() {
                            @Override
                            public void onResult(OffsetSearch end) {
                                callback.onResult(end.run().offset());
                            }

                            @Override
                            public void onFailure(FlotillaError error) {
                                callback.onFailure(error);
                            }
                        }),
                        () -> callback.onFailure(notCreated()));
    }

    @Override
    public void read(long offset, ResultCallback<CommittedBatches> callback) {
        FetchParams params = new FetchParams(
                leaderEpoch, offset, READ_BYTES, 1, clock.nanos() + READ_WAIT_NANOS, InternalTopic.BATCH_BYTES_MAX);
        partition
                .get()
                .ifPresentOrElse(
                        found -> found.fetch(params, ReadClass.COORDINATOR, new ReadCallback(callback)),
                        () -> callback.onFailure(notCreated()));
    }

    @Override
    public Optional<FlotillaError> checkCutOff() {
        return partition.get().flatMap(Partition::checkCutOff);
    }

    @Override
    public void ifIsolated(Consumer<FlotillaError> action) {
        partition.get().ifPresent(found -> found.ifIsolated(action));
    }

    @Override
    public Optional<FlotillaError> checkSpace(SpaceUse use) {
        return partition.get().flatMap(found -> found.checkSpace(use));
    }

    @Override
    public Optional<FlotillaError> checkMinIsr() {
        return partition.get().flatMap(Partition::checkMinIsr);
    }

    @Override
    public void deleteBefore(long offset) {
        var params = new DeleteRecordsParams(offset, clock.nanos() + CONFIRM_WAIT_NANOS);
        partition.get().ifPresent(found -> found.deleteRecords(params, ResultCallback.of(start -> {}, error -> {})));
    }

    @Override
    public void reportCorruption(long offset) {
        partition.get().ifPresent(found -> found.checkForCorruption(offset));
    }

    @Override
    public void append(ByteBuffer batches, AppendCallback callback) {
        AppendRequest request = new AppendRequest(caller, leaderEpoch, Acks.ALL, batches);
        partition.get().ifPresentOrElse(found -> found.append(request, callback), () -> {
            callback.onConsumed();
            callback.onFailed(notCreated());
        });
    }

    private static FlotillaError notCreated() {
        return FlotillaError.notApplied(
                ErrorCode.LEADER_NOT_AVAILABLE, "the partition's log is still being created on this broker");
    }

    /** Copies the fetched slice into memory, on a reader thread. */
    private final class ReadCallback implements ResultCallback<FetchResult> {
        private final ResultCallback<CommittedBatches> callback;

        ReadCallback(ResultCallback<CommittedBatches> callback) {
            this.callback = callback;
        }

        @Override
        public void onResult(FetchResult result) {
            try {
                readers.execute(() -> copy(result));
            } catch (RejectedExecutionException e) {
                result.records().close();
                onFailure(
                        FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker is shutting down"));
            }
        }

        private void copy(FetchResult result) {
            CommittedBatches read;
            try (LogSlice slice = result.records()) {
                read = new CommittedBatches(slice.copy(), slice.nextOffset(), result.highWatermark());
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                onFailure(FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR, "failed to read the log: " + e.getMessage()));
                return;
            }
            callback.onResult(read);
        }

        @Override
        public void onFailure(FlotillaError error) {
            callback.onFailure(error);
        }
    }
}
