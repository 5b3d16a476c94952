package io.flotilla.server.backup.topic;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.client.RestoreAdmin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.RestoreBatchesRequest;
import io.flotilla.proto.v1.RestoreBatchesResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Copies partitions from a checkpoint or the trash to the leaders of a topic that is being restored. Each log's end
 * offset is the only record of progress, so a new leader and a repeated command both continue from there.
 */
final class RecordCopy {
    static final int PARALLEL_PARTITIONS = 4;

    /** An append goes into one segment, and segment.bytes is at least 1 MiB. */
    private static final int APPEND_BYTES = 512 << 10;

    private static final Duration RETRY_TIME = Duration.ofMinutes(10);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(20, 1_000);

    private final RestoreAdmin cluster;
    private final ByteString topicId;
    private final List<? extends PartitionSource> partitions;
    private final Clock clock;
    private final Consumer<String> notes;

    /** By partition, how many of its offsets are in the cluster. */
    private final AtomicLongArray copied;

    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
    private final RecordTally tally = new RecordTally();
    private long reportedNanos;

    RecordCopy(
            RestoreAdmin cluster,
            ByteString topicId,
            List<? extends PartitionSource> partitions,
            Clock clock,
            Consumer<String> notes) {
        this.cluster = cluster;
        this.topicId = topicId;
        this.partitions = partitions;
        this.clock = clock;
        this.notes = notes;
        this.copied = new AtomicLongArray(partitions.size());
        this.reportedNanos = clock.nanos();
    }

    /** Blocks until every partition is committed up to its end, and returns their log start offsets. */
    List<Long> run() throws InterruptedException {
        return run(PARALLEL_PARTITIONS);
    }

    /** @param parallel how many partitions are copied at once; they begin in their order */
    List<Long> run(int parallel) throws InterruptedException {
        var starts = new AtomicLongArray(partitions.size());
        ExecutorService threads = Executors.newFixedThreadPool(parallel);
        try {
            threads.invokeAll(partitions.stream()
                    .map(partition -> Executors.callable(() -> {
                        try {
                            starts.set(partition.number(), new Writer(partition).run());
                        } catch (RuntimeException | Error e) {
                            failure.compareAndSet(
                                    null, e instanceof RuntimeException thrown ? thrown : new CompletionException(e));
                        }
                    }))
                    .toList());
        } finally {
            threads.shutdownNow();
        }
        RuntimeException first = failure.get();
        if (first != null) {
            throw first;
        }
        return IntStream.range(0, starts.length()).mapToObj(starts::get).toList();
    }

    /** The number and the times of the records that this object has copied, for the operator. */
    String describeCopied() {
        return tally.toString();
    }

    /** @param cause of a delay, or empty */
    private synchronized void report(String cause) {
        if (clock.nanos() - reportedNanos >= REPORT_INTERVAL.toNanos()) {
            reportedNanos = clock.nanos();
            double bytes = 0;
            for (PartitionSource partition : partitions) {
                bytes += (double) partition.sizeBytes()
                        * copied.get(partition.number())
                        / Math.max(1, partition.end() - partition.start());
            }
            long total =
                    partitions.stream().mapToLong(PartitionSource::sizeBytes).sum();
            notes.accept("Copied about " + (long) bytes + " of " + total + " bytes"
                    + (cause.isEmpty() ? "." : "; retrying: " + cause));
        }
    }

    /** Copies one partition. One thread. */
    private final class Writer implements PartitionSource.Visitor {
        private final PartitionSource partition;
        private RestoreAdmin.@Nullable Leader leader;
        private MirrorBatchWriter batches = new MirrorBatchWriter(0, 0);
        private long logEnd;

        Writer(PartitionSource partition) {
            this.partition = partition;
        }

        long run() {
            RetryState uncommitted = newRetry();
            while (true) {
                RestoreBatchesResponse position = send(ByteString.EMPTY).orElseThrow();
                logEnd = position.getLogEndOffset();
                if (position.getHighWatermark() >= partition.end()) {
                    partition.release();
                    return position.getLogStartOffset();
                } else if (logEnd < partition.end()) {
                    batches = new MirrorBatchWriter(logEnd, 0);
                    if (partition.forEach(logEnd, this) && skipTo(partition.end(), BatchRewrite.NO_TIMESTAMP)) {
                        flush();
                    }
                    uncommitted = newRetry();
                } else {
                    awaitFollowers(uncommitted);
                }
            }
        }

        private void awaitFollowers(RetryState retry) {
            pause(
                    retry,
                    FlotillaError.notApplied(
                            ErrorCode.OFFSET_NOT_AVAILABLE,
                            "partition " + partition.number() + " has uncommitted records"));
        }

        /** This and the next three return false if the log does not end where this writer expects. */
        @Override
        public boolean commit() {
            if (!flush()) {
                return false;
            }
            for (RetryState retry = newRetry(); ; awaitFollowers(retry)) {
                RestoreBatchesResponse position = send(ByteString.EMPTY).orElseThrow();
                if (position.getLogEndOffset() != logEnd || position.getHighWatermark() >= logEnd) {
                    return position.getLogEndOffset() == logEnd;
                }
            }
        }

        @Override
        public boolean visit(BatchView batch, boolean committed) {
            long timeMs = LogSegment.capped(batch.maxTimestampMs(), batch.appendTimeMs());
            if (!skipTo(committed ? batch.baseOffset() : batch.nextOffset(), timeMs)) {
                return false;
            } else if (committed) {
                boolean fits =
                        batches.canReach(batch.nextOffset()) && batches.sizeBytes() + batch.sizeBytes() <= APPEND_BYTES;
                if (!fits && !flush()) {
                    return false;
                }
                Invariant.check(
                        batch.baseOffset() == batches.nextOffset(),
                        "%s does not start at offset %d",
                        batch,
                        batches.nextOffset());
                batches.addStored(batch);
                tally.add(partition.number(), partition.start(), batch);
            }
            return true;
        }

        private boolean skipTo(long offset, long timeMs) {
            batches.skipTo(offset, timeMs);
            while (batches.nextOffset() < offset) {
                if (!flush()) {
                    return false;
                }
                batches.skipTo(offset, timeMs);
            }
            return true;
        }

        private boolean flush() {
            boolean appended = batches.nextOffset() == logEnd
                    || send(UnsafeByteOperations.unsafeWrap(batches.finish())).isPresent();
            logEnd = batches.nextOffset();
            batches = new MirrorBatchWriter(logEnd, 0);
            return appended;
        }

        /** Empty if the log ends elsewhere, as after a lost response or a leader change. */
        private Optional<RestoreBatchesResponse> send(ByteString bytes) {
            var request = RestoreBatchesRequest.newBuilder()
                    .setTopicId(topicId)
                    .setPartition(partition.number())
                    .setBatches(bytes)
                    .setLogStartOffset(partition.start())
                    .build();
            for (RetryState retry = newRetry(); failure.get() == null; ) {
                try {
                    RestoreBatchesResponse response = cluster.restoreBatches(leader(), request);
                    copied.set(partition.number(), Math.max(0, response.getLogEndOffset() - partition.start()));
                    report("");
                    return Optional.of(response);
                } catch (FlotillaException e) {
                    if (e.error().code() == ErrorCode.OFFSET_MISMATCH) {
                        return Optional.empty();
                    } else if (!e.error().code().retriable()
                            && !e.error().code().mayPass()) {
                        throw e;
                    }
                    leader = null;
                    pause(retry, e.error());
                }
            }
            throw new CancellationException("another partition has failed");
        }

        private RestoreAdmin.Leader leader() {
            RestoreAdmin.Leader known = leader != null
                    ? leader
                    : cluster.findLeader(topicId, partition.number())
                            .orElseThrow(() -> new CancellationException("the topic was deleted"));
            leader = known;
            return known;
        }

        private RetryState newRetry() {
            return new RetryState(new Backoff(BACKOFF), clock.nanos() + RETRY_TIME.toNanos());
        }

        private void pause(RetryState retry, FlotillaError error) {
            retry.onFailure(error);
            if (!retry.hasTimeToRetry(clock.nanos())) {
                throw retry.timedOut("partition " + partition.number() + " made no progress for "
                                + RETRY_TIME.toMinutes() + " minutes")
                        .exception();
            }
            report(error.message());
            try {
                TimeUnit.NANOSECONDS.sleep(retry.waitNanos(clock.nanos()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("interrupted");
            }
        }
    }
}
