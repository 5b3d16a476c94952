package io.flotilla.quorum.liveness;

/** An action that {@link BrokerSessions} requests from its owner. */
public sealed interface LivenessAction {
    /** Probe the broker's registered endpoint and report the result. */
    record Probe(int brokerId, long brokerEpoch) implements LivenessAction {}

    /**
     * Propose to fence the broker.
     *
     * @param reason for the operator's log
     */
    record Fence(int brokerId, long brokerEpoch, String reason) implements LivenessAction {}
}
