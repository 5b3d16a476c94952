package io.flotilla.cli.carry;

/** Which node to kill midway. */
enum KillTarget {
    /** The leader of the partition, which is not the active controller. */
    LEADER,
    /** The active controller, which does not lead the partition. */
    CONTROLLER,
    /** A node that is both the partition leader and the active controller. */
    BOTH,
    NONE;

    boolean leadsPartition() {
        return this == LEADER || this == BOTH;
    }

    boolean isController() {
        return this == CONTROLLER || this == BOTH;
    }
}
