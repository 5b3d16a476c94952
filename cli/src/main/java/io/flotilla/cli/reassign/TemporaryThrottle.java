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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Replaces the replication throttle of each broker, and later restores it. The earlier rate is saved in a broker
 * config, so that a run can tell the operator's rate from that of an interrupted run. One thread.
 */
final class TemporaryThrottle {
    private static final String RATE = BrokerConfigKey.FOLLOWER_REPLICATION_THROTTLED_RATE.key();
    private static final BrokerConfigKey SAVED = BrokerConfigKey.SAVED_THROTTLED_RATE;
    private static final String UNSET = "";

    private final Admin admin;
    private final String rate;
    private final boolean canSave;
    private final Consumer<String> report;

    /** The rates that this run has replaced, by broker id; for when the saved config is unsupported or unreadable. */
    private final Map<Integer, String> replaced = new TreeMap<>();

    TemporaryThrottle(Admin admin, long bytesPerSecond, Consumer<String> report) {
        this.admin = admin;
        this.rate = Long.toString(bytesPerSecond);
        this.canSave = admin.describeFeatures().level() >= SAVED.featureLevel();
        this.report = report;
    }

    /**
     * A broker that is down loses its earlier rate, so it is throttled only if it has something to copy.
     *
     * @param receivers the brokers to which the plan adds replicas
     */
    void apply(Set<Integer> receivers) {
        Set<Integer> copying = catchingUp();
        copying.addAll(receivers);
        operatorsRates().forEach((broker, own) -> {
            if (own.isEmpty()) {
                if (!copying.contains(broker)) {
                    report.accept("broker " + broker + " is down and gets no new replicas; its throttle is unchanged");
                    return;
                }
                report.accept(
                        "broker " + broker + " is down; if it had its own " + RATE + ", set that again afterwards");
            }
            replaced.put(broker, own.orElse(UNSET));
            alter(broker, rate, rate + ":" + own.orElse(UNSET));
        });
    }

    /** Also restores the rates of an interrupted run. Skips the brokers on which a new replica is still catching up. */
    void restore() {
        Set<Integer> copying = catchingUp();
        operatorsRates().forEach((broker, own) -> {
            String earlier = own.orElse(replaced.get(broker));
            if (earlier == null || copying.contains(broker)) {
                report.accept("broker " + broker + (earlier == null ? " is down" : " is still copying replicas")
                        + "; if it has a temporary throttle, repeat this command later to remove it");
            } else {
                alter(broker, earlier, UNSET);
            }
        });
    }

    private Set<Integer> catchingUp() {
        Set<Integer> ids = new TreeSet<>();
        for (var move : admin.listPartitionReassignments()) {
            move.adding().stream().filter(id -> !move.isr().contains(id)).forEach(ids::add);
        }
        return ids;
    }

    /** By broker id; empty for a broker that is down, because only a broker itself describes its configs. */
    private Map<Integer, Optional<String>> operatorsRates() {
        Map<Integer, Optional<String>> rates = new TreeMap<>();
        for (var broker : admin.describeCluster().brokers()) {
            boolean down = broker.fenced() || broker.shuttingDown();
            rates.put(broker.id(), down ? Optional.empty() : Optional.of(operatorsRate(broker.id())));
        }
        return rates;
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
        // Without the config, an equal rate is this run's, or probably that of the same command, interrupted.
        String saved =
                canSave ? configs.getOrDefault(SAVED.key(), UNSET) : rate + ":" + replaced.getOrDefault(broker, UNSET);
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
}
