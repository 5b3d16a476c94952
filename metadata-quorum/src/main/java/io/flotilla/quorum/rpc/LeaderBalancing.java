package io.flotilla.quorum.rpc;

import io.flotilla.proto.internal.v1.BalanceLeadersCommand;

/**
 * Settings of the automatic preferred leader election.
 *
 * @param intervalSeconds the check interval, at least 1
 * @param imbalancePercentMax the percentage of a broker's preferred partitions that other brokers may lead
 */
public record LeaderBalancing(boolean enabled, int intervalSeconds, int imbalancePercentMax) {
    /** Limits concurrent moves, because a partition accepts no writes while its leadership is being transferred. */
    private static final int MOVES_MAX = 50;

    /** Kafka's defaults: every 300 s, above 10 percent. */
    public static final LeaderBalancing DEFAULT = new LeaderBalancing(true, 300, 10);

    public LeaderBalancing {
        if (intervalSeconds < 1 || imbalancePercentMax < 0) {
            throw new IllegalArgumentException(
                    "the leader imbalance check needs an interval of at least 1 s and a non-negative"
                            + " threshold, but got " + intervalSeconds + " s and " + imbalancePercentMax + " percent");
        }
    }

    BalanceLeadersCommand limits() {
        return BalanceLeadersCommand.newBuilder()
                .setImbalancePercentMax(imbalancePercentMax)
                .setMovesMax(MOVES_MAX)
                .build();
    }
}
