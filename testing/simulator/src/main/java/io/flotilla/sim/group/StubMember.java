package io.flotilla.sim.group;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.v1.AssignedPartitions;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.RecordAck;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.rpc.StubClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A group member that uses StreamService.Consume. It acknowledges whole deliveries or single records after a delay, and
 * subscribes again on a random broker when its call fails. Every other call is serial, and answers recalls.
 */
final class StubMember implements Member {
    private static final int ACK_TIMEOUT_MS = 5_000;

    private final ClientContext context;
    private final GroupChecker checker;
    private final MemberId id;
    private final StubClient client;
    private final Random random;
    private @Nullable Subscription subscription;
    private int calls;
    private long stalledUntilNanos;
    private boolean leaving;

    /** @param last whether the record is the last one of its delivery */
    private record Delivered(long deliveryId, PartitionName partition, long offset, boolean last) {}

    StubMember(ClientContext context, GroupChecker checker, MemberId id) {
        this.context = context;
        this.checker = checker;
        this.id = id;
        this.client = new StubClient(context.wire(), context.bootstrap(), id.host(), "member " + id);
        this.random = client.random();
        subscribeLater();
        client.within(1_000, this::process);
    }

    private void subscribeLater() {
        client.within(1_000, () -> subscription = new Subscription());
    }

    private void process() {
        if (subscription != null && !leaving && context.world().nowNanos() >= stalledUntilNanos) {
            subscription.acknowledgeSome();
            subscription.answerRecall();
        }
        client.within(1_200, this::process);
    }

    /** One Consume call. */
    private final class Subscription {
        private final ConsumeStream history = new ConsumeStream(
                id.group(), id + "." + ++calls, context.world().nowNanos());
        private final Deque<Delivered> unacknowledged = new ArrayDeque<>();
        private final Deque<Delivered> unconfirmed = new ArrayDeque<>();
        private final Set<PartitionName> assigned = new LinkedHashSet<>();
        private final Map<PartitionName, Long> lastOffsets = new HashMap<>();
        private final int maxUnacked = 200 + random.nextInt(200);
        private final StubClient.Call<ConsumeRequest> call;
        private long recallId;

        Subscription() {
            checker.opened(history);
            call = client.call(StreamServiceGrpc.getConsumeMethod(), history.clientId, this::onResponse, this::onClose);
            call.send(ConsumeRequest.newBuilder()
                    .setSubscribe(Subscribe.newBuilder()
                            .setGroup(id.group())
                            .addAllTopics(context.names().stream()
                                    .map(PartitionName::topic)
                                    .distinct()
                                    .toList())
                            .setMaxBatchRecords(1 + random.nextInt(50))
                            .setMaxUnackedRecords(maxUnacked)
                            .setAckTimeoutMs(ACK_TIMEOUT_MS)
                            .setSerial((id.host() + calls) % 2 == 0))
                    .build());
        }

        private void onResponse(ConsumeResponse response) {
            confirmThrough(response.getCommittedDeliveryId());
            recallId = Math.max(recallId, response.getRecallId());
            if (response.hasAssignment()) {
                assigned.clear();
                for (AssignedPartitions topic : response.getAssignment().getTopicsList()) {
                    topic.getPartitionsList()
                            .forEach(number -> assigned.add(new PartitionName(topic.getTopic(), number)));
                }
                lastOffsets.keySet().retainAll(assigned);
                context.world().trace().say(history.clientId, "is assigned %s", assigned);
            }
            for (int i = 0; i < response.getRecordsCount(); i++) {
                ConsumedRecord record = response.getRecords(i);
                onRecord(new Delivered(
                        response.getDeliveryId(),
                        new PartitionName(record.getTopic(), record.getPartition()),
                        record.getOffset(),
                        i == response.getRecordsCount() - 1));
            }
        }

        private void onRecord(Delivered record) {
            unacknowledged.add(record);
            check(unacknowledged.size() <= maxUnacked, record, "exceeds max_unacked_records");
            Long previous = lastOffsets.put(record.partition(), record.offset());
            checker.checked(record.partition()).ifPresent(partition -> {
                check(assigned.contains(record.partition()), record, "is not assigned");
                check(previous == null || previous < record.offset(), record, "is out of order");
                checker.sent(history, partition, context.wire().responseSentNanos());
                checker.delivered(history, partition, record.offset());
            });
        }

        void acknowledgeSome() {
            if (unacknowledged.isEmpty()) {
                return;
            }
            long wholeDelivery = 0;
            Map<PartitionName, Long> rest = new LinkedHashMap<>();
            boolean byRecord = random.nextInt(4) == 0;
            int count = random.nextBoolean() ? unacknowledged.size() : 1 + random.nextInt(unacknowledged.size());
            for (int i = 0; i < count; i++) {
                Delivered record = unacknowledged.remove();
                unconfirmed.add(record);
                checker.checked(record.partition())
                        .ifPresent(partition -> history.acknowledged.put(partition, record.offset() + 1));
                rest.put(record.partition(), record.offset());
                if (record.last() && !byRecord) {
                    wholeDelivery = record.deliveryId();
                    rest.clear();
                }
            }
            context.world().trace().say(history.clientId, "acknowledges delivery %d and %s", wholeDelivery, rest);
            call.send(ConsumeRequest.newBuilder().setAck(wholeDelivery).build());
            rest.forEach((partition, offset) -> call.send(ConsumeRequest.newBuilder()
                    .setAckRecord(RecordAck.newBuilder()
                            .setTopic(partition.topic())
                            .setPartition(partition.partition())
                            .setOffset(offset))
                    .build()));
        }

        /** The records that it gives back count as never delivered. */
        void answerRecall() {
            if (recallId == 0) {
                return;
            }
            while (!unacknowledged.isEmpty() && unacknowledged.element().deliveryId() <= recallId) {
                Delivered record = unacknowledged.remove();
                lastOffsets.merge(record.partition(), record.offset() - 1, Math::min);
                checker.checked(record.partition())
                        .ifPresent(partition ->
                                history.delivered.put(partition, history.acknowledged.getOrDefault(partition, 0L)));
            }
            context.world().trace().say(history.clientId, "answers recall %d", recallId);
            call.send(ConsumeRequest.newBuilder().setAckRecall(recallId).build());
            recallId = 0;
        }

        private void confirmThrough(long deliveryId) {
            unacknowledged.stream()
                    .takeWhile(record -> record.deliveryId() <= deliveryId)
                    .forEach(record -> check(
                            checker.checked(record.partition()).isEmpty(),
                            record,
                            "is confirmed but not acknowledged"));
            while (!unconfirmed.isEmpty() && unconfirmed.element().deliveryId() <= deliveryId) {
                confirm(unconfirmed.remove());
            }
        }

        private void confirm(Delivered record) {
            checker.checked(record.partition())
                    .ifPresent(partition -> checker.confirmed(history, partition, record.offset() + 1));
        }

        private void onClose(Optional<FlotillaError> error) {
            subscription = null;
            if (error.isEmpty()) {
                unconfirmed.forEach(this::confirm);
            }
            if (leaving) {
                kill();
            } else {
                subscribeLater();
            }
        }

        private void check(boolean holds, Delivered record, String problem) {
            if (!holds) {
                throw new Violation("ConsumeDeliveries", record + " of " + history.clientId + " " + problem);
            }
        }
    }

    @Override
    public Set<PartitionId> reads() {
        Set<PartitionId> partitions = new TreeSet<>();
        if (subscription != null) {
            subscription.assigned.forEach(name -> checker.find(name).ifPresent(partitions::add));
        }
        return partitions;
    }

    @Override
    public boolean isAlive() {
        return client.process().isAlive();
    }

    @Override
    public void kill() {
        client.kill();
        subscription = null;
    }

    @Override
    public void freeze(long nanos) {
        client.process().freeze(nanos);
    }

    @Override
    public void stall(long nanos) {
        stalledUntilNanos = context.world().nowNanos() + nanos;
    }

    @Override
    public void leave() {
        client.process().at(0, () -> {
            if (subscription == null) {
                kill();
            } else if (!leaving) {
                leaving = true;
                subscription.acknowledgeSome();
                subscription.call.halfClose();
            }
        });
    }
}
