package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Job;
import io.flotilla.chaos.history.Mop;
import io.flotilla.client.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A job that a queue's worker holds, and what the worker will do with it.
 *
 * @param receipt what its client needs to acknowledge it
 */
record Delivery<R>(Mop.Read read, Mop.AckType outcome, R receipt) {
    static <R> Delivery<R> of(TopicPartition partition, long offset, byte @Nullable [] payload, int count, R receipt) {
        long value = Payload.decode(partition, offset, payload);
        return new Delivery<>(new Mop.Read(partition.toString(), offset, value), Job.outcome(value, count), receipt);
    }

    /** Their acknowledgements, one per partition and type. */
    static <R> List<Mop.Ack> acks(List<Delivery<R>> deliveries) {
        Map<String, Map<Mop.AckType, List<Long>>> offsets = new TreeMap<>();
        deliveries.forEach(delivery -> offsets.computeIfAbsent(delivery.read.key(), none -> new TreeMap<>())
                .computeIfAbsent(delivery.outcome, none -> new ArrayList<>())
                .add(delivery.read.offset()));
        List<Mop.Ack> acks = new ArrayList<>();
        offsets.forEach((key, byType) -> byType.forEach((type, list) -> acks.add(new Mop.Ack(key, type, list))));
        return acks;
    }
}
