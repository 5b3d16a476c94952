package io.flotilla.broker.request.rpc.replication;

/**
 * Confirms that a broker incarnation is dead: two probes of its endpoint must be refused or reach another incarnation.
 * Timeouts and unreachable hosts are inconclusive. Thread-safe; must not block.
 */
@FunctionalInterface
public interface FailureProbe {
    /** Never confirms a failure. */
    FailureProbe NONE = (brokerId, brokerEpoch, proven) -> {};

    /**
     * Probes for about one session timeout.
     *
     * @param brokerEpoch the suspected registration
     * @param proven runs on any thread, only if the failure is confirmed
     */
    void probe(int brokerId, long brokerEpoch, Runnable proven);
}
