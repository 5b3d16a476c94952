package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;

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

    /** The cluster's settings; these of the controller's own file below feature level 17. */
    LeaderBalancing orThoseOf(MetadataImage image) {
        if (!ClusterSettings.isInForce(image)) {
            return this;
        }
        return new LeaderBalancing(
                Boolean.parseBoolean(ClusterSettings.value(image, BrokerConfigKey.AUTO_LEADER_REBALANCE_ENABLE)),
                ClusterSettings.configured(image, BrokerConfigKey.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS)
                        .map(Integer::parseInt)
                        .orElse(0),
                Integer.parseInt(ClusterSettings.value(image, BrokerConfigKey.LEADER_IMBALANCE_PER_BROKER_PERCENTAGE)));
    }
}
