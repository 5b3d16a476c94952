package io.flotilla.client;

import io.flotilla.model.record.RecordHeader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import java.nio.ByteBuffer;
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

    QueueRecord(ReceivedRecord received) {
        ConsumedRecord record = received.getRecord();
        this.topicPartition = new TopicPartition(record.getTopic(), record.getPartition());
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
        this.receipt = received.getReceipt();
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

    @Override
    public String toString() {
        return topicPartition + " offset " + offset + ", delivery " + deliveryCount;
    }
}
