package io.flotilla.broker.replication.isr;

/** Decides from the applied metadata which brokers may join an ISR. */
@FunctionalInterface
public interface Eligibility {
    /** Whether the broker is registered with this epoch, unfenced and not shutting down. */
    boolean mayJoin(int brokerId, long brokerEpoch);
}
