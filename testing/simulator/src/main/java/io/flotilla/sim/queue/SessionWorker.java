package io.flotilla.sim.queue;

import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.RangeAck;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Asks partition leaders for records as a Kafka share consumer's session does, without receipts. After an error it
 * closes the session, which releases its locks, and continues as a new member.
 */
final class SessionWorker extends WorkerProcess {
    private static final int LOCK_MS = 5_000;
    private static final int BYTES_MAX = 1 << 20;

    private int sessions;

    SessionWorker(Setup setup) {
        super(setup);
    }

    private String member() {
        return name + "/" + sessions;
    }

    @Override
    void receive() {
        PartitionName target =
                context.names().get(random.nextInt(context.names().size()));
        TopicImage topic =
                checker.logs.committed.image().topics().named(target.topic()).orElse(null);
        if (topic == null) {
            within(1_000, this::receive);
            return;
        }
        var partition = new PartitionId(topic.id(), target.partition());
        var params = new AcquireParams(member(), 1 + random.nextInt(30), BYTES_MAX, LOCK_MS, random.nextBoolean());
        var request = new Delivery.Request(nowMs(), LOCK_MS, true);
        calls.api(
                        Optional.of(partition),
                        broker -> broker.sharePartitions().acquire(group.name(), List.of(partition), params, 500))
                .send(result -> onAcquired(partition, request, result), error -> close(partition, List.of(), error));
    }

    private void onAcquired(PartitionId partition, Delivery.Request request, AcquireResult result) {
        AcquireResult.Locked locked = result.locked();
        if (locked == null) {
            result.errors().values().forEach(this::onError);
            within(1_000, this::receive);
            return;
        }
        List<Delivery> deliveries = locked.acquisition().records().stream()
                .map(record -> onDelivered(
                        partition, record.offset(), locked.acquisition().lockId(), record.deliveryCount(), request))
                .toList();
        checker.count("share fetches");
        checker.afterResponse();
        work(1_500, () -> {
            if (!isHealed() && random.nextInt(12) == 0) {
                close(partition, deliveries);
            } else {
                acknowledge(partition, deliveries);
            }
        });
    }

    private void acknowledge(PartitionId partition, List<Delivery> deliveries) {
        List<Ack> acks = new ArrayList<>();
        List<RangeAck> ranges = new ArrayList<>();
        for (Delivery delivery : deliveries) {
            Ack ack = checker.onSending(delivery, outcomeOf(delivery), -1, nowMs());
            say("sends %s", ack);
            acks.add(ack);
            LockAction failure = ack.type() == Ack.REJECT ? LockAction.REJECT : LockAction.RELEASE;
            long offset = delivery.record.offset;
            ranges.add(new RangeAck(offset, offset, List.of(ack.type() == Ack.ACCEPT ? LockAction.ACCEPT : failure)));
        }
        String member = member();
        calls.api(
                        Optional.of(partition),
                        broker -> broker.sharePartitions()
                                .update(
                                        group.name(),
                                        partition,
                                        (state, now) -> state.locks().acknowledge(member, ranges, now)))
                .send(
                        refusal -> refusal.ifPresentOrElse(error -> close(partition, deliveries, error), () -> {
                            acks.forEach(checker::onConfirmed);
                            checker.afterResponse();
                            receive();
                        }),
                        error -> close(partition, deliveries, error));
    }

    private void close(PartitionId partition, List<Delivery> held, FlotillaError cause) {
        onError(cause);
        close(partition, held);
    }

    private void close(PartitionId partition, List<Delivery> held) {
        String member = member();
        sessions++;
        held.forEach(delivery -> delivery.released = true);
        calls.api(
                        Optional.of(partition),
                        broker -> broker.sharePartitions().update(group.name(), partition, (state, now) -> {
                            state.locks().releaseAll(member, now);
                            return member;
                        }))
                .send(closed -> say("has closed session %s", closed), this::onError);
        within(1_000, this::receive);
    }
}
