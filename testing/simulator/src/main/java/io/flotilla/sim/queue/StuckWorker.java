package io.flotilla.sim.queue;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Takes one record and renews its lock for ever. If it loses the lock, it takes another record. */
final class StuckWorker extends StubWorker {
    /** Longer than the interval at which a leader checks its state epoch, so that only a timer can notice the end. */
    static final int LOCK_MS = 8_000;

    private static final long RENEW_NANOS = 2 * World.SECOND;

    private @Nullable Delivery held;

    StuckWorker(Setup setup) {
        super(setup);
    }

    Optional<Delivery> held() {
        return Optional.ofNullable(held);
    }

    @Override
    void receive() {
        held = null;
        receive(1, LOCK_MS, deliveries -> {
            if (deliveries.isEmpty()) {
                within(1_000, this::receive);
            } else {
                held = deliveries.get(0);
                renew(held);
            }
        });
    }

    private void renew(Delivery delivery) {
        send(List.of(ack(delivery, Ack.RENEW, LOCK_MS)), errors -> {
            boolean lost = errors.stream().anyMatch(error -> error.code() == ErrorCode.INVALID_RECORD_STATE)
                    || checker.logs
                            .committed
                            .image()
                            .topics()
                            .partition(delivery.record.queue.partition)
                            .isEmpty();
            process.at(RENEW_NANOS, lost ? this::receive : () -> renew(delivery));
        });
    }
}
