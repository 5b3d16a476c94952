package io.flotilla.kafka.record;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.storage.segment.LogSlice;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The records of one partition in a fetch response: ranges of segment files, and copies of other batches. Used by one
 * thread at a time. The connection calls {@link #release} after encoding or discarding the response, and the fetch
 * calls it if it aborts.
 */
public interface StoredRecords extends BaseRecords, AutoCloseable {
    /**
     * Creates the empty records of one response's partitions, on any thread.
     *
     * @param memory what their buffers are charged to
     */
    record Factory(CallMemory memory, Function<CallMemory, StoredRecords> constructor) {
        public StoredRecords create() {
            return constructor.apply(memory);
        }
    }

    /**
     * Keeps the slice's file open for {@link #addRegion}. Returns false if its batches must be copied instead: under
     * TLS, or if the file cannot be pinned.
     */
    default boolean tryPin(LogSlice slice) {
        return false;
    }

    /** Appends a Kafka batch by its position in the slice that was pinned last. */
    default void addRegion(int position, int length) {
        throw new IllegalStateException("no slice is pinned");
    }

    /**
     * Appends a copy of a Kafka batch.
     *
     * @param expectedBytes about how many bytes remain to be copied, including these
     */
    void addCopy(ByteBuffer source, int position, int length, int expectedBytes);

    /** The capacity of the buffers that hold the copies. */
    int memoryBytes();

    /** Not idempotent: call it exactly once. */
    @Override
    void close();

    /** Empties every partition of the response, and closes its records. Idempotent. */
    static void release(FetchResponseData response) {
        for (FetchableTopicResponse topic : response.responses()) {
            topic.partitions().forEach(StoredRecords::release);
        }
    }

    /** Empties the partition, and closes its records. Idempotent. */
    static void release(PartitionData partition) {
        if (partition.records() instanceof StoredRecords records) {
            records.close();
        }
        partition.setRecords(MemoryRecords.EMPTY);
    }
}
