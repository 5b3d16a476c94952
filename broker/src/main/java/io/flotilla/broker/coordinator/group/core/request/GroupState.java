package io.flotilla.broker.coordinator.group.core.request;

/** The state of a group, as in KIP-848. */
public enum GroupState {
    /** The group has no members, but has committed offsets or had members before. */
    EMPTY,
    /** The target assignment is out of date, or its computation waits for more members to join. */
    ASSIGNING,
    /** A member has yet to revoke or acquire partitions to match its target. */
    RECONCILING,
    /** Every member owns exactly its target. */
    STABLE
}
