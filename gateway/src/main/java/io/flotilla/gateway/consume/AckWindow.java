package io.flotilla.gateway.consume;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.consume.Delivery.Range;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicName;
import io.flotilla.proto.v1.RecordAck;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.BiConsumer;

/** The records that a Consume stream has delivered and its client has not acknowledged. Confined to the loop. */
final class AckWindow {
    /** Heap estimate for a range or a partition. */
    private static final int ENTRY_BYTES = 160;

    private final CallMemory memory;
    private final BiConsumer<PartitionPosition, Committed> onAcked;

    /** Each range with its delivery id, oldest first. */
    private final Map<Range, Long> unacked = new LinkedHashMap<>();

    /** Includes revoked partitions, so that repeating an acknowledgement is never an error. */
    private final Map<PartitionName, Delivered> partitions = new LinkedHashMap<>();

    private long lastDeliveryId;
    private long unackedRecords;
    private long progressNanos;
    private long chargedBytes;

    private static final class Delivered {
        /** The unacknowledged ranges in delivery order. Empty ranges are removed when they reach the head. */
        final ArrayDeque<Range> unacked = new ArrayDeque<>(2);

        long highestOffset = -1;
    }

    /** @param onAcked receives each offset that may be committed */
    AckWindow(CallMemory memory, BiConsumer<PartitionPosition, Committed> onAcked) {
        this.memory = memory;
        this.onAcked = onAcked;
    }

    /** Returns the id of the delivery, or 0 if it has no records. */
    long add(List<Range> ranges, long now) {
        long before = unackedRecords;
        if (before == 0) {
            progressNanos = now;
        }
        for (Range range : ranges) {
            Delivered delivered = partitions.computeIfAbsent(range.partition.name, name -> new Delivered());
            delivered.unacked.add(range);
            unacked.put(range, lastDeliveryId + 1);
            if (range.end > range.start) {
                unackedRecords += range.end - range.start;
                delivered.highestOffset = Math.max(delivered.highestOffset, range.end - 1);
            }
            removeEmptyRanges(delivered);
        }
        updateCharge();
        return unackedRecords == before ? 0 : ++lastDeliveryId;
    }

    /** @throws FlotillaException if there was no such delivery */
    void ack(long deliveryId, long now) {
        if (deliveryId < 0 || deliveryId > lastDeliveryId) {
            throw Limits.invalid("ack is " + deliveryId + ", but the last delivery_id of this stream is "
                    + lastDeliveryId + "; acknowledge deliveries on the stream that sent them");
        }
        while (ackedDeliveryId() < deliveryId) {
            Range oldest = unacked.keySet().iterator().next();
            ackBefore(oldest, oldest.end, now);
        }
        updateCharge();
    }

    /** @throws FlotillaException if the partition was not delivered that far */
    void ack(RecordAck ack, long now) {
        PartitionName name = new PartitionName(ack.getTopic(), ack.getPartition());
        Delivered delivered = partitions.get(name);
        long offset = ack.getOffset();
        if (delivered == null || offset < 0 || offset > delivered.highestOffset) {
            throw Limits.invalid("ack_record is invalid: "
                    + TopicName.validate(ack.getTopic())
                            .orElse("this stream has not delivered offset " + offset + " of " + name)
                    + "; send the topic, partition and offset of a delivered record");
        }
        for (Range next = delivered.unacked.peek(); next != null && next.start <= offset; ) {
            ackBefore(next, Math.min(next.end, offset + 1), now);
            // After a truncation, later ranges can have lower offsets.
            next = offset < next.end ? null : delivered.unacked.peek();
        }
        updateCharge();
    }

    /** Forgets the unacknowledged records, without reporting any offset. */
    void dropUnacked() {
        unacked.clear();
        partitions.values().forEach(delivered -> delivered.unacked.clear());
        unackedRecords = 0;
        updateCharge();
    }

    private void ackBefore(Range range, long offset, long now) {
        progressNanos = now;
        unackedRecords -= offset - range.start;
        range.start = offset;
        report(range);
        removeEmptyRanges(Objects.requireNonNull(partitions.get(range.partition.name)));
    }

    private void removeEmptyRanges(Delivered delivered) {
        ArrayDeque<Range> ranges = delivered.unacked;
        while (!ranges.isEmpty() && ranges.element().start == ranges.element().end) {
            report(ranges.element());
            unacked.remove(ranges.remove());
        }
    }

    private void report(Range range) {
        OptionalInt epoch = range.epoch < 0 ? OptionalInt.empty() : OptionalInt.of(range.epoch);
        onAcked.accept(range.partition, new Committed(range.start, epoch, ""));
    }

    private void updateCharge() {
        long delta = ((long) unacked.size() + partitions.size()) * ENTRY_BYTES - chargedBytes;
        chargedBytes += delta;
        if (delta > 0) {
            memory.charge(delta);
        } else if (delta < 0) {
            memory.release(-delta);
        }
    }

    /** All records up to this delivery are acknowledged. */
    long ackedDeliveryId() {
        return unacked.isEmpty() ? lastDeliveryId : unacked.values().iterator().next() - 1;
    }

    long lastDeliveryId() {
        return lastDeliveryId;
    }

    long unackedRecords() {
        return unackedRecords;
    }

    /** Counts from the oldest delivery that has an unacknowledged record. */
    long unackedDeliveries() {
        return lastDeliveryId - ackedDeliveryId();
    }

    boolean hasUnacked(PartitionName partition) {
        Delivered delivered = partitions.get(partition);
        return delivered != null && !delivered.unacked.isEmpty();
    }

    /** When a record was last acknowledged, or delivered into an empty window. */
    long progressNanos() {
        return progressNanos;
    }

    /** The topic must have no unacknowledged records. */
    void forget(String topic) {
        partitions.keySet().removeIf(partition -> partition.topic().equals(topic));
        updateCharge();
    }

    void close() {
        unacked.clear();
        partitions.clear();
        updateCharge();
    }
}
