package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.LogSlice;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The records of one partition in a fetch response, as ranges of a segment file or of a pooled buffer that go to the
 * socket unchanged. Used by one thread at a time. The connection calls {@link #release} after encoding or discarding
 * the response, and the fetch calls it if it aborts.
 */
public interface StoredRecords extends BaseRecords, AutoCloseable {
    /** Creates empty records that one connection can send. Thread-safe. */
    interface Factory {
        /** Whether records can be sent with sendfile. False under TLS, which must encrypt them in memory. */
        boolean supportsFiles();

        /** Records in the slice's file, which stays open until they are closed; null if it cannot be pinned. */
        @Nullable
        StoredRecords inFile(LogSlice slice);

        /** Records in a new {@link #buffer} of this size. */
        StoredRecords inBuffer(int bytes);
    }

    /** The memory of records that were created by {@link Factory#inBuffer}; invalid once they are closed. */
    ByteBuffer buffer();

    /** Appends whole Kafka batches, by their position in the slice or buffer. */
    void add(int position, int length);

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
