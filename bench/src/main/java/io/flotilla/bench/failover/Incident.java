package io.flotilla.bench.failover;

import java.util.Locale;

/**
 * A failure of a cluster under load, with goals for the resulting gap between acknowledgements.
 *
 * <p>The goals are the median and maximum of twenty runs, on three nodes on one host with acks=all and default
 * settings.
 */
public enum Incident {
    KILL_LEADER(Fault.KILL, Victim.LEADER, 500, 1_500),
    KILL_LEADER_AND_CONTROLLER(Fault.KILL, Victim.LEADER_AND_CONTROLLER, 1_500, 3_500),
    FREEZE_LEADER(Fault.FREEZE, Victim.LEADER, 4_500, 4_500),
    KILL_FOLLOWER(Fault.KILL, Victim.FOLLOWER, 1_000, 1_000),
    FREEZE_FOLLOWER(Fault.FREEZE, Victim.FOLLOWER, 4_500, 4_500),
    ROLLING_RESTART(Fault.STOP, Victim.EACH_IN_TURN, 300, 1_000);

    /** The node that fails. */
    enum Victim {
        /** The partition's leader, which is not the active controller. */
        LEADER,
        LEADER_AND_CONTROLLER,
        /** A follower, which is not the active controller. */
        FOLLOWER,
        /** Each node, once the previous one is in sync again. */
        EACH_IN_TURN
    }

    final Fault fault;
    final Victim victim;
    final double goalMedianMs;
    final double goalMaxMs;

    Incident(Fault fault, Victim victim, double goalMedianMs, double goalMaxMs) {
        this.fault = fault;
        this.victim = victim;
        this.goalMedianMs = goalMedianMs;
        this.goalMaxMs = goalMaxMs;
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
