package io.flotilla.cli.reassign;

import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.OperationResult;
import io.flotilla.model.image.BrokerConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Replaces the replication throttle of each running broker, and later restores it. The earlier rate is saved in a
 * broker config, so that a run can tell the operator's rate from that of an interrupted run. One thread.
 */
final class TemporaryThrottle {
    private static final String RATE = BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE.key();
    private static final BrokerConfigKey SAVED = BrokerConfigKey.SAVED_THROTTLED_RATE;
    private static final String UNSET = "";

    private final Admin admin;
    private final String rate;
    private final boolean canSave;

    /** Stands in for the config, by broker id, below its feature level. */
    private final Map<Integer, String> unsaved = new TreeMap<>();

    TemporaryThrottle(Admin admin, long bytesPerSecond) {
        this.admin = admin;
        this.rate = Long.toString(bytesPerSecond);
        this.canSave = admin.describeFeatures().level() >= SAVED.featureLevel();
    }

    void apply() {
        for (int broker : runningBrokers()) {
            String own = operatorsRate(broker);
            if (!canSave) { // an equal rate is probably that of the same command, interrupted
                unsaved.put(broker, rate + ":" + (own.equals(rate) ? UNSET : own));
            }
            alter(broker, rate, rate + ":" + own);
        }
    }

    /** Skips the brokers on which a new replica is still catching up. */
    void restore() {
        Set<Integer> brokers = runningBrokers();
        admin.listPartitionReassignments()
                .forEach(move -> brokers.removeIf(
                        id -> move.adding().contains(id) && !move.isr().contains(id)));
        brokers.forEach(broker -> alter(broker, operatorsRate(broker), UNSET));
    }

    /** The saved rate, unless the operator has changed the throttle since it was saved. */
    private String operatorsRate(int broker) {
        Map<String, String> configs = new TreeMap<>();
        for (ConfigEntry entry : admin.describeConfigs(ConfigResource.broker(broker))) {
            if (entry.source() == ConfigEntry.Source.DYNAMIC_BROKER_CONFIG) {
                configs.put(entry.key(), entry.value());
            }
        }
        String current = configs.getOrDefault(RATE, UNSET);
        String saved = configs.getOrDefault(SAVED.key(), unsaved.getOrDefault(broker, UNSET));
        return saved.startsWith(current + ":") ? saved.substring(current.length() + 1) : current;
    }

    private void alter(int broker, String newRate, String saved) {
        List<ConfigChange> changes = new ArrayList<>(List.of(change(RATE, newRate)));
        if (canSave) {
            changes.add(change(SAVED.key(), saved));
        }
        admin.alterConfigs(Map.of(ConfigResource.broker(broker), changes)).forEach(OperationResult::orThrow);
    }

    private static ConfigChange change(String key, String value) {
        return value.equals(UNSET) ? ConfigChange.delete(key) : ConfigChange.set(key, value);
    }

    /** Only a broker itself describes its configs. */
    private Set<Integer> runningBrokers() {
        Set<Integer> ids = new TreeSet<>();
        for (var broker : admin.describeCluster().brokers()) {
            if (!broker.fenced() && !broker.shuttingDown()) {
                ids.add(broker.id());
            }
        }
        return ids;
    }
}
