package io.flotilla.broker.coordinator.group.core.request;

/**
 * A promise of a member that runs in a broker: it delivers no record later than {@code durationMs} after it sent the
 * last heartbeat with a lease that got a response.
 */
public record MemberLease(int brokerId, long brokerEpoch, int durationMs) {
    public static final int DURATION_MS_MAX = 4_000;
}
