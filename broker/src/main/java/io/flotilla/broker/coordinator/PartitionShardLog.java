package io.flotilla.broker.coordinator;

import io.flotilla.broker.log.segment.CorruptLogException;
import io.flotilla.broker.log.segment.LogSlice;
import io.flotilla.broker.log.segment.LogTruncatedException;
import io.flotilla.broker.partition.Partition;
import io.flotilla.broker.partition.request.Acks;
import io.flotilla.broker.partition.request.AppendCallback;
import io.flotilla.broker.partition.request.AppendRequest;
import io.flotilla.broker.partition.request.FetchParams;
import io.flotilla.broker.partition.request.FetchResult;
import io.flotilla.broker.partition.request.LogBounds;
import io.flotilla.broker.partition.request.OffsetSearch;
import io.flotilla.broker.partition.request.OffsetSearchParams;
import io.flotilla.broker.partition.request.OffsetSpec;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A shard's log as the partition that this broker leads in one epoch. Any thread. */
final class PartitionShardLog implements ShardLog {
    private static final int READ_BYTES = 2 << 20;
    private static final int BATCH_BYTES_MAX = 16 << 20;
    private static final long READ_WAIT_NANOS = 500_000_000L;
    private static final long CONFIRM_WAIT_NANOS = 5_000_000_000L;
    private static final CallContext CALLER = CallContext.internal("group-coordinator");

    private final Supplier<Optional<Partition>> partition;
    private final int leaderEpoch;
    private final Executor readers;
    private final Clock clock;

    /**
     * @param partition the replica on this broker, absent while its log is being made
     * @param readers runs what reads files
     */
    PartitionShardLog(Supplier<Optional<Partition>> partition, int leaderEpoch, Executor readers, Clock clock) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.readers = readers;
        this.clock = clock;
    }

    @Override
    public void findBounds(ResultCallback<LogBounds> reply) {
        partition
                .get()
                .ifPresentOrElse(found -> found.findBounds(leaderEpoch, reply), () -> reply.onFailure(notHere()));
    }

    @Override
    public void confirmLeadership(ResultCallback<Long> reply) {
        OffsetSearchParams question =
                new OffsetSearchParams(leaderEpoch, OffsetSpec.LATEST, 0, clock.nanos() + CONFIRM_WAIT_NANOS);
        partition
                .get()
                .ifPresentOrElse(
                        found -> found.findOffset(question, new ResultCallback<>() {
                            @Override
                            public void onResult(OffsetSearch end) {
                                reply.onResult(end.run().offset());
                            }

                            @Override
                            public void onFailure(FlotillaError error) {
                                reply.onFailure(error);
                            }
                        }),
                        () -> reply.onFailure(notHere()));
    }

    @Override
    public void read(long offset, ResultCallback<CommittedBatches> reply) {
        FetchParams question =
                new FetchParams(leaderEpoch, offset, READ_BYTES, 1, clock.nanos() + READ_WAIT_NANOS, BATCH_BYTES_MAX);
        partition
                .get()
                .ifPresentOrElse(found -> found.fetch(question, new Reading(reply)), () -> reply.onFailure(notHere()));
    }

    @Override
    public void ifIsolated(Consumer<FlotillaError> action) {
        partition.get().ifPresent(found -> found.ifIsolated(action));
    }

    @Override
    public void reportCorruption(long offset) {
        partition.get().ifPresent(found -> found.checkForCorruption(offset));
    }

    @Override
    public void append(ByteBuffer batches, AppendCallback callback) {
        AppendRequest request = new AppendRequest(CALLER, leaderEpoch, Acks.ALL, batches);
        partition.get().ifPresentOrElse(found -> found.append(request, callback), () -> {
            callback.onConsumed();
            callback.onFailed(notHere());
        });
    }

    private static FlotillaError notHere() {
        return FlotillaError.notApplied(
                ErrorCode.LEADER_NOT_AVAILABLE, "the partition's log is still being created on this broker");
    }

    /** Takes the bytes out of the files, on a reader. */
    private final class Reading implements ResultCallback<FetchResult> {
        private final ResultCallback<CommittedBatches> reply;

        Reading(ResultCallback<CommittedBatches> reply) {
            this.reply = reply;
        }

        @Override
        public void onResult(FetchResult answer) {
            try {
                readers.execute(() -> copy(answer));
            } catch (RejectedExecutionException e) {
                answer.records().close();
                onFailure(
                        FlotillaError.notApplied(ErrorCode.COORDINATOR_NOT_AVAILABLE, "this broker is shutting down"));
            }
        }

        private void copy(FetchResult answer) {
            CommittedBatches read;
            try (LogSlice slice = answer.records()) {
                read = new CommittedBatches(slice.copy(), slice.nextOffset(), answer.highWatermark());
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                onFailure(FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR, "failed to load groups from the log: " + e.getMessage()));
                return;
            }
            reply.onResult(read);
        }

        @Override
        public void onFailure(FlotillaError error) {
            reply.onFailure(error);
        }
    }
}
