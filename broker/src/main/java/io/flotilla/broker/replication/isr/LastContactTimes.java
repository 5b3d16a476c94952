package io.flotilla.broker.replication.isr;

/** When this broker last heard from the controller and from other brokers, on the clock of the caller's nowNanos. */
public interface LastContactTimes {
    /** See {@link #confirmedGeneration}. */
    long UNCONFIRMED = -1;

    /** When the controller last responded to a heartbeat. */
    long controllerHeardAtNanos();

    /** When the last message arrived on a broker's replica stream; Long.MIN_VALUE if none is open. */
    long replicaHeardAtNanos(int brokerId);

    /**
     * {@link #UNCONFIRMED} while the controller may have replaced this broker's leaders without its knowledge (R22).
     * Otherwise a number that starts at 0, and rises with each confirmation.
     */
    default long confirmedGeneration() {
        return 0;
    }

    /** Whether no node has reached this broker since about the probe timeout, up to the end of the failover window. */
    default boolean isCutOff() {
        return false;
    }
}
