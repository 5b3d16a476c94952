package io.flotilla.broker.replication.isr;

/** When this broker last heard from the controller and from other brokers, on the clock of the caller's nowNanos. */
public interface LastContactTimes {
    /** When the controller last responded to a heartbeat. */
    long controllerHeardAtNanos();

    /** When the last message arrived on a broker's replica stream; Long.MIN_VALUE if none is open. */
    long replicaHeardAtNanos(int brokerId);
}
