package io.flotilla.broker.coordinator.group.core.classic;

/** The state of a classic group, as in Kafka. */
public enum ClassicState {
    EMPTY,
    /** Waits for the members to rejoin. */
    PREPARING_REBALANCE,
    /** Waits for the leader's assignment. */
    COMPLETING_REBALANCE,
    STABLE
}
