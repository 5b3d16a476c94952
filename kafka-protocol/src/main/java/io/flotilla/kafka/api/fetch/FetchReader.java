package io.flotilla.kafka.api.fetch;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.call.CallContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Fills one fetch response from the slices of its partitions, in steps, so that a large response holds no thread for
 * long. Used by one thread at a time. The caller releases the partitions and their records.
 *
 * <p>The client's limit is filled in order, as in Kafka. A lower limit of the broker, on the size or on the memory, is
 * divided among the partitions.
 */
final class FetchReader {
    /** The largest slice, and so the most that one task loads from the disk, apart from a single larger batch. */
    static final int SLICE_BYTES_MAX = 2 << 20;

    private static final int LOOP_STEP_BYTES = 1 << 20;

    /** A response that has records stops growing after this long. Well below clients' request timeouts. */
    private static final long FILL_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private static final short ZSTD_VERSION = 10;

    private final KafkaContext context;
    private final StoredRecords.Factory records;
    private final SliceReader.Options options;
    private final Limits limits;
    private final List<FetchedPartition> partitions;
    private final List<FetchedPartition> served = new ArrayList<>();
    private final long startNanos;

    /** The proportions in which the partitions divide a limit. */
    private final int[] weights;

    /** Of the current partition and those after it. */
    private long weightLeft;

    private int index;

    /** Of the partitions before the current one. */
    private int bytes;

    private int memoryBytes;

    private boolean paused;
    private boolean cutShort;

    /**
     * Each is at least 1, and at most the one before.
     *
     * @param clientBytes the request's max_bytes
     * @param sizeBytes within the broker's {@code fetch.max.bytes} and the client's quota
     * @param bufferBytes within the memory that was free when the partitions were polled
     */
    record Limits(int clientBytes, int sizeBytes, int bufferBytes) {
        static Limits of(KafkaContext context, int maxBytes, CallContext caller, CallMemory memory) {
            int client = Math.max(1, maxBytes);
            int size = (int) Math.max(
                    1,
                    Math.min(
                            context.quotaBytes(caller),
                            Math.min(client, context.settings().fetchBytesMax())));
            return new Limits(client, size, Math.min(size, memory.responseAllowance()));
        }

        int sliceBytes() {
            return Math.min(bufferBytes, SLICE_BYTES_MAX) + FetchedPartition.FRAMING_BYTES;
        }
    }

    enum Status {
        DONE,
        /** The next step must run on the executor for the {@link #current} partition's slice. */
        PAUSED,
        /** The {@link #current} partition has room for its next slice. */
        NEEDS_SLICE,
        /** There is no memory for the first batch. */
        NO_MEMORY
    }

    /** @param partitions those that have batches, in the order in which they fill the response */
    FetchReader(
            KafkaContext context,
            StoredRecords.Factory records,
            short version,
            Limits limits,
            List<FetchedPartition> partitions) {
        this.context = context;
        this.records = records;
        this.options = new SliceReader.Options(context.settings().recompress(), version >= ZSTD_VERSION);
        this.limits = limits;
        this.partitions = partitions;
        this.startNanos = context.nowNanos();
        this.weights = new int[partitions.size()];
        Arrays.setAll(weights, i -> partitions.get(i).availableBytes());
        int weightMax = fairShare(weights.clone(), limits.bufferBytes);
        for (int i = 0; i < weights.length; i++) {
            weights[i] = Math.min(weights[i], weightMax);
            weightLeft += weights[i];
        }
    }

    /** The largest size per partition at which all fit the total. */
    private static int fairShare(int[] sizes, int total) {
        Arrays.sort(sizes);
        int left = total;
        for (int i = 0; i < sizes.length; i++) {
            int share = left / (sizes.length - i);
            if (sizes[i] > share) {
                return Math.max(1, share);
            }
            left -= sizes[i];
        }
        return total;
    }

    /** @param mayExtend whether there is still time to open further slices */
    Status step(boolean onLoop, boolean mayExtend) {
        long nowNanos = context.nowNanos();
        if (bytes + current().sizeBytes() == 0) {
            int stepBytes = (int) Math.min(weightLeft, limits.sliceBytes());
            if (!context.budget().makeRoom(Math.max(stepBytes, current().availableBytes()))) {
                return Status.NO_MEMORY;
            }
        } else if (nowNanos - startNanos > FILL_NANOS_MAX) {
            finishCurrent();
            cutShort = true;
            return Status.DONE;
        }
        var step = new SliceReader.Step(onLoop ? LOOP_STEP_BYTES : SLICE_BYTES_MAX, onLoop, nowNanos);
        int allowance = records.memory().responseAllowance();
        while (index < partitions.size()) {
            FetchedPartition partition = current();
            SliceReader reader = partition.reader(records, options, context.topicNames());
            SliceReader.Limit size = share(limits.sizeBytes, bytes, partition.bytesMax);
            SliceReader.Limit memory = share(allowance, memoryBytes, Integer.MAX_VALUE);
            // A step that follows a pause runs on a thread that may wait for this slice.
            boolean readable = paused || context.data().readers().isCached(partition.slice());
            paused = !readable || !reader.read(size, memory, step);
            if (paused) {
                return Status.PAUSED;
            }
            if (mayExtend
                    && partition.wantsNextSlice(
                            Math.min(size.total(), partition.memoryBytes() == 0 ? allowance : memory.total()))) {
                return Status.NEEDS_SLICE;
            }
            long wanted = (long) partition.sizeBytes() + reader.lastBatchBytes();
            cutShort |= reader.isFull() && wanted <= Math.min(partition.bytesMax, limits.clientBytes - bytes);
            finishCurrent();
        }
        return Status.DONE;
    }

    /** The current partition's part of a limit. The response's first batch may exceed every limit (KIP-74). */
    private SliceReader.Limit share(int limit, int usedBytes, int partitionBytesMax) {
        int left = Math.max(0, limit - usedBytes);
        int share = limit < limits.clientBytes ? (int) ((long) left * weights[index] / weightLeft) : left;
        return new SliceReader.Limit(
                bytes == 0 ? Integer.MAX_VALUE : Math.min(left, partitionBytesMax), Math.min(share, partitionBytesMax));
    }

    private void finishCurrent() {
        FetchedPartition partition = current();
        partition.finish();
        if (partition.sizeBytes() > 0) {
            served.add(partition);
        }
        bytes += partition.sizeBytes();
        memoryBytes += partition.memoryBytes();
        weightLeft -= weights[index++];
    }

    FetchedPartition current() {
        return partitions.get(index);
    }

    /** The size of the records, once it is done. */
    int sizeBytes() {
        return bytes;
    }

    /** The partitions that got records, in the order in which they were filled. */
    List<FetchedPartition> served() {
        return served;
    }

    /** Whether the broker left out a batch that the client's limits allowed. */
    boolean isCutShort() {
        return cutShort;
    }
}
