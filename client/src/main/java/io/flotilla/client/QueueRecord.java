package io.flotilla.client;

import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One delivery of a record to a {@link QueueConsumer}. Equal only to itself. */
public final class QueueRecord {
    private final TopicPartition topicPartition;
    private final long offset;
    private final long timestampMs;
    private final byte @Nullable [] key;
    private final byte @Nullable [] value;
    private final List<RecordHeader> headers;
    private final int deliveryCount;
    private final String receipt;
    private final boolean receiptShared;

    /** The records of one response, which is not empty. */
    static List<QueueRecord> of(List<ReceivedRecord> response) {
        boolean compact = response.get(response.size() - 1).getReceipt().isEmpty();
        List<QueueRecord> records = new ArrayList<>(response.size());
        for (ReceivedRecord received : response) {
            records.add(new QueueRecord(received, compact ? response.get(0) : received, compact));
        }
        return records;
    }

    /** @param head has the record's topic, partition and receipt */
    private QueueRecord(ReceivedRecord received, ReceivedRecord head, boolean receiptShared) {
        ConsumedRecord record = received.getRecord();
        this.topicPartition =
                new TopicPartition(head.getRecord().getTopic(), head.getRecord().getPartition());
        this.offset = record.getOffset();
        this.timestampMs = record.getTimestampMs();
        this.key = record.hasKey() ? record.getKey().toByteArray() : null;
        this.value = record.hasValue() ? record.getValue().toByteArray() : null;
        this.headers = record.getHeadersCount() == 0
                ? List.of()
                : record.getHeadersList().stream()
                        .map(header -> new RecordHeader(
                                header.getKey(),
                                header.hasValue()
                                        ? ByteBuffer.wrap(header.getValue().toByteArray())
                                        : null))
                        .toList();
        this.deliveryCount = received.getDeliveryCount();
        this.receipt = head.getReceipt();
        this.receiptShared = receiptShared;
    }

    public String topic() {
        return topicPartition.topic();
    }

    public int partition() {
        return topicPartition.partition();
    }

    public long offset() {
        return offset;
    }

    /** Milliseconds since the Unix epoch, set by the producer or, with LogAppendTime, by the leader. */
    public long timestampMs() {
        return timestampMs;
    }

    /** Null if absent, which is distinct from empty. */
    public byte @Nullable [] key() {
        return key;
    }

    /** Null for a tombstone. */
    public byte @Nullable [] value() {
        return value;
    }

    public List<RecordHeader> headers() {
        return headers;
    }

    /** 1 for the first delivery. */
    public int deliveryCount() {
        return deliveryCount;
    }

    String receipt() {
        return receipt;
    }

    /** Whether an acknowledgement must give the offset as well. */
    boolean isReceiptShared() {
        return receiptShared;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }

    /** The consumer hashes every record, and an object's first identity hash is a call into the JVM. */
    @Override
    public int hashCode() {
        return receipt.hashCode() + Long.hashCode(offset);
    }

    @Override
    public String toString() {
        return topicPartition + " offset " + offset + ", delivery " + deliveryCount;
    }
}
