package io.flotilla.kafka.api;

import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.StoredRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Fills a fetch response from the slices of its partitions, within the response's size limit. One per connection, used
 * by one fetch at a time. The caller releases the partitions afterwards.
 */
final class FetchReader {
    /** What {@link #tryRead} returns if the response has to be filled by {@link #read}. */
    static final int DECLINED = -1;

    /** Also caps a response that is sent from files. The default of Kafka's {@code fetch.max.bytes} broker setting. */
    static final int RESPONSE_BYTES_MAX = 55 << 20;

    private static final int ON_LOOP_VERIFY_BYTES_MAX = 1 << 20;
    private static final short ZSTD_VERSION = 10;

    private final KafkaContext context;
    private final StoredRecords.Factory records;

    /** @param onServed receives the partitions that got records, in the order in which they were filled */
    record Request(short version, int maxBytes, Consumer<List<FetchedPartition>> onServed) {}

    FetchReader(KafkaContext context, StoredRecords.Factory records) {
        this.context = context;
        this.records = records;
    }

    /** Whether {@link #tryRead} may run on an event loop: the slices are cached, and few bytes need checksumming. */
    boolean isQuick(Request request, List<FetchedPartition> ready) {
        SliceReader.Options options = options(request);
        long nowNanos = context.nowNanos();
        long untrustedBytes = 0;
        for (FetchedPartition partition : ready) {
            SliceReader reader = partition.reader(options, nowNanos);
            untrustedBytes += reader.untrustedBytes();
            if (!reader.isCached() || untrustedBytes > ON_LOOP_VERIFY_BYTES_MAX) {
                return false;
            }
        }
        return true;
    }

    /**
     * Fills the response if the slices need no conversion and their buffers fit the memory allowance. Batches sent with
     * sendfile do not count against the allowance. May block unless {@link #isQuick} is true.
     *
     * @param ready the partitions that have batches, in request order
     * @return the size of the records, or {@link #DECLINED}
     */
    int tryRead(Request request, List<FetchedPartition> ready, long quotaBytes, int allowanceBytes) {
        int bytesMax = (int) Math.max(1, Math.min(quotaBytes, Math.min(request.maxBytes, RESPONSE_BYTES_MAX)));
        if (bytesMax < request.maxBytes && availableBytes(ready) > bytesMax) {
            return DECLINED; // the quota or the broker's limit applies, and must be divided among the partitions
        }
        SliceReader.Options options = options(request);
        long nowNanos = context.nowNanos();
        List<SliceReader> readers = new ArrayList<>();
        long bufferBytes = 0;
        for (long left = bytesMax; left > 0 && readers.size() < ready.size(); ) {
            FetchedPartition partition = ready.get(readers.size());
            SliceReader reader = partition.reader(options, nowNanos);
            bufferBytes += reader.bufferBytes();
            if (bufferBytes > allowanceBytes) {
                return DECLINED;
            }
            left -= partition.availableBytes();
            readers.add(reader);
        }
        if (!context.budget().makeRoom((int) bufferBytes) || !readers.stream().allMatch(SliceReader::load)) {
            return DECLINED;
        }
        return read(request, ready.subList(0, readers.size()), bytesMax, false);
    }

    /**
     * Fills the response from these partitions in order, and returns the size of the records. Blocks.
     *
     * @param shared whether to divide {@code bytesMax} among the partitions, in proportion to their available bytes
     */
    int read(Request request, List<FetchedPartition> ready, int bytesMax, boolean shared) {
        SliceReader.Options options = options(request);
        long nowNanos = context.nowNanos();
        List<FetchedPartition> served = new ArrayList<>();
        int bytes = 0;
        long readBytes = 0;
        long unreadBytes = availableBytes(ready);
        for (FetchedPartition partition : ready) {
            int left = bytesMax - bytes;
            int available = partition.availableBytes();
            // Decompressed batches may not all fit, so each partition gets a proportional share of what is left.
            int share = shared ? (int) ((long) left * available / unreadBytes) : left;
            unreadBytes -= available;
            // Skips a slice of which little would fit: it would still be read whole into a buffer.
            boolean worthReading = left >= Math.min(available, bytesMax / 4) && readBytes + available <= 2L * bytesMax;
            if (bytes == 0 || worthReading) {
                readBytes += available;
                int added = partition.read(partition.reader(options, nowNanos), share, left, bytes == 0);
                if (added > 0) {
                    served.add(partition);
                }
                bytes += added;
            }
        }
        request.onServed.accept(served);
        return bytes;
    }

    private SliceReader.Options options(Request request) {
        return new SliceReader.Options(records, context.settings().recompress(), request.version >= ZSTD_VERSION);
    }

    private static long availableBytes(List<FetchedPartition> partitions) {
        long bytes = 0;
        for (FetchedPartition partition : partitions) {
            bytes += partition.availableBytes();
        }
        return bytes;
    }
}
