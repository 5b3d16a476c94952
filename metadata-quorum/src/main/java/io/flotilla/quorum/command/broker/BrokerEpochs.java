package io.flotilla.quorum.command.broker;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokersImage;
import java.util.Optional;

/** Rejects requests with a stale broker epoch, which could undo the changes of a newer registration. */
final class BrokerEpochs {
    private BrokerEpochs() {}

    /** Returns STALE_BROKER_EPOCH unless the broker is registered with this epoch. */
    static Optional<FlotillaError> validate(BrokersImage brokers, int brokerId, long epoch) {
        return brokers.broker(brokerId)
                .map(broker -> broker.epoch() == epoch
                        ? Optional.<FlotillaError>empty()
                        : stale("broker " + brokerId + " is registered with epoch " + broker.epoch() + ", not " + epoch
                                + "; the process that sent this must register again"))
                .orElseGet(() -> stale("broker " + brokerId + " is not registered; register first"));
    }

    private static Optional<FlotillaError> stale(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.STALE_BROKER_EPOCH, message));
    }
}
