package io.flotilla.broker.request.security;

import io.flotilla.broker.request.security.ClientQuotas.Quota;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/**
 * Applies {@code controller_mutation_rate} to one request (KIP-599). A topic of any size is admitted while the client
 * is within its rate, and later ones wait until the rate has covered it. Thread-safe.
 */
public final class MutationQuota {
    private final ClientQuotas quotas;
    private final Optional<Quota> quota;
    private final Mode mode;
    private boolean admitted;
    private boolean refused;

    /** What happens to a client that is over its rate. */
    public enum Mode {
        /** The request fails as a whole, so that a retry with the same request id has the same topics. */
        REFUSE_REQUEST,
        /** The remaining topics fail. */
        REFUSE_TOPICS,
        /** The client must pause afterwards. For the Kafka requests that predate THROTTLING_QUOTA_EXCEEDED. */
        THROTTLE
    }

    MutationQuota(ClientQuotas quotas, Optional<Quota> quota, Mode mode) {
        this.quotas = quotas;
        this.quota = quota;
        this.mode = mode;
    }

    public boolean isUnlimited() {
        return quota.isEmpty();
    }

    public boolean refusesWholeRequest() {
        return mode == Mode.REFUSE_REQUEST;
    }

    /** Counts the partitions that one entry creates or deletes, or returns why it must wait. */
    public synchronized Optional<FlotillaError> admit(int partitions) {
        if (quota.isEmpty() || partitions == 0) {
            return Optional.empty();
        }
        boolean strict = mode == Mode.REFUSE_TOPICS || (mode == Mode.REFUSE_REQUEST && !admitted);
        Optional<FlotillaError> refusal = quotas.admitMutations(quota.get(), partitions, strict);
        admitted |= refusal.isEmpty();
        refused |= refusal.isPresent();
        return refusal;
    }

    /** Takes back an admitted entry that had no effect. */
    public void refund(int partitions) {
        quota.ifPresent(known -> quotas.spend(known, -partitions));
    }

    /** The throttle time of the response. */
    public synchronized long throttleNanos() {
        return refused || (admitted && mode == Mode.THROTTLE) ? quotas.spend(quota.orElseThrow(), 0) : 0;
    }
}
