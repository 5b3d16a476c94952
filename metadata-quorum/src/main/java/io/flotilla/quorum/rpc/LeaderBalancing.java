package io.flotilla.quorum.rpc;

/**
 * Settings of the automatic preferred leader election.
 *
 * @param intervalSeconds the check interval; 0 if none is set, and leaders return once their broker is stable
 * @param imbalancePercentMax the percentage of a broker's preferred partitions that other brokers may lead
 */
public record LeaderBalancing(boolean enabled, int intervalSeconds, int imbalancePercentMax) {
    public static final LeaderBalancing DEFAULT = new LeaderBalancing(true, 0, 10);

    public LeaderBalancing {
        if (intervalSeconds < 0 || imbalancePercentMax < 0) {
            throw new IllegalArgumentException("the leader imbalance check needs a non-negative interval and"
                    + " threshold, but got " + intervalSeconds + " s and " + imbalancePercentMax + " percent");
        }
    }
}
