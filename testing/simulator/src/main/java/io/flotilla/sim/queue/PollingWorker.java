package io.flotilla.sim.queue;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.v1.AcknowledgeType;
import java.util.ArrayList;
import java.util.List;

/**
 * Receives records, works on them for a while, and acknowledges them. It renews some locks and lets others expire, and
 * uses their receipts later, when another worker may hold the record.
 */
final class PollingWorker extends StubWorker {
    private static final List<AcknowledgeType> TYPES = List.of(Ack.ACCEPT, Ack.RELEASE, Ack.REJECT, Ack.RENEW);

    /** The deliveries whose receipts it will use again. */
    private final List<Delivery> kept = new ArrayList<>();

    PollingWorker(Setup setup) {
        super(setup);
    }

    @Override
    void receive() {
        receive(
                isHealed() ? 100 : 1 + random.nextInt(60),
                1_000 + random.nextInt(6_000),
                deliveries -> work(1_500, () -> send(acks(deliveries), errors -> receive())));
    }

    private List<Ack> acks(List<Delivery> deliveries) {
        List<Ack> acks = new ArrayList<>();
        for (Delivery old : List.copyOf(kept)) {
            if (!isHealed() && random.nextInt(old.isSuperseded() ? 1 : 8) == 0) {
                kept.remove(old);
                acks.add(ack(old, TYPES.get(random.nextInt(TYPES.size()))));
            }
        }
        for (Delivery delivery : deliveries) {
            int kind = isHealed() ? Integer.MAX_VALUE : random.nextInt(100);
            if (kind >= 3) {
                acks.add(ack(delivery, kind < 6 ? Ack.RENEW : outcomeOf(delivery)));
            }
            if (kind < 12) {
                kept.add(delivery);
            }
        }
        return acks;
    }

    /** A renewal never shortens the lock. */
    private Ack ack(Delivery delivery, AcknowledgeType type) {
        if (type == Ack.RELEASE
                && random.nextInt(3) == 0
                && checker.logs.committed.image().featureLevel() >= FeatureRange.JOB_CONTROL) {
            return ack(delivery, Ack.POSTPONE, random.nextInt(5_000));
        }
        int retryMs = type == Ack.RELEASE && random.nextBoolean() ? random.nextInt(5_000) : -1;
        return ack(delivery, type, type == Ack.RENEW ? delivery.request.lockMs() : retryMs);
    }
}
