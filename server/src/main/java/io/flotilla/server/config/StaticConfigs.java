package io.flotilla.server.config;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.StaticConfigReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster keys that this node's server.properties sets. As a listener on the metadata loop, it logs each one that
 * is not in effect, and each change of the cluster's settings.
 */
public final class StaticConfigs implements MetadataListener {
    private static final Logger LOG = LoggerFactory.getLogger(StaticConfigs.class);

    private static final List<String> LOCAL = List.of(
            BrokerConfigKey.MESSAGE_MAX_BYTES.key(),
            BrokerConfigKey.MAX_DECOMPRESSED_MESSAGE_BYTES.key(),
            BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_TYPE.key(),
            BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_BEFORE_MAX_MS.key(),
            BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_AFTER_MAX_MS.key(),
            BrokerConfigKey.LOG_MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS.key(),
            BrokerConfigKey.LOG_LOCAL_RETENTION_MS.key(),
            BrokerConfigKey.LOG_LOCAL_RETENTION_BYTES.key(),
            BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES.key());

    private final int nodeId;
    private final boolean broker;
    private final Map<String, String> configs = new TreeMap<>();
    private final Map<String, String> local = new TreeMap<>();
    private final StaticConfigReport report;
    private List<String> logged = List.of();

    public StaticConfigs(NodeConfig config) {
        this.nodeId = config.nodeId();
        this.broker = config.broker();
        this.report = StaticConfigMessages.toMessage(
                new StaticConfig(nodeId, broker, config.controller(), clusterValues(config)),
                config.controller() && !config.joinsQuorum());
        for (NodeConfig.Setting setting : config.settings()) {
            if (setting.given()
                    && BrokerConfigKey.named(setting.key())
                            .filter(BrokerConfigKey::isClusterWide)
                            .isPresent()) {
                configs.put(setting.key(), setting.value());
            }
            if (setting.given()
                    && (LOCAL.contains(setting.key())
                            || TopicConfigKey.named(setting.key())
                                    .filter(TopicConfigKey::isCompression)
                                    .isPresent()
                            || GroupConfigKey.defaultedBy(setting.key()).isPresent())) {
                local.put(setting.key(), setting.value());
            }
        }
    }

    private static Map<String, String> clusterValues(NodeConfig config) {
        Map<String, String> values = new TreeMap<>();
        EffectiveConfig.given(config)
                .forEach((given, value) -> KeyScope.clusterKey(given)
                        .filter(key -> config.broker() || key.owner() != BrokerConfigKey.Owner.BROKERS)
                        .ifPresent(key -> values.put(
                                key.key(),
                                switch (key) {
                                    case LOG_RETENTION_MS ->
                                        Long.toString(config.storage().logs().retentionMs());
                                    case LOG_ROLL_MS ->
                                        Long.toString(config.storage().logs().segmentMs());
                                    default -> key.validValues().type().normalize(value);
                                })));
        if (config.broker()) {
            values.putAll(config.security()
                    .report(config.listeners()
                            .http()
                            .or(config.listeners()::registry)
                            .isPresent()));
            config.settings().stream()
                    .filter(setting -> ListenerSettings.RULES.stream()
                            .anyMatch(key -> setting.key().endsWith("." + key.key())))
                    .forEach(prefixed -> values.put(prefixed.key(), prefixed.value()));
        }
        return values;
    }

    /** What this node registers with. */
    public StaticConfigReport report() {
        return report;
    }

    /** What this node publishes while it is the active controller. From feature level 17, only its heap counts. */
    public Map<String, String> forController() {
        Map<String, String> published = new TreeMap<>(configs);
        if (!broker) {
            published.put(
                    BrokerConfigsImage.CONTROLLER_HEAP,
                    Long.toString(Runtime.getRuntime().maxMemory()));
        }
        return published;
    }

    /**
     * The num.partitions of a node that is only a broker, or 0. A controller's counts only through the cluster's value,
     * so that a rolling edit takes effect at its last restart.
     */
    public int autoCreatePartitions() {
        return report.getController()
                ? 0
                : Integer.parseInt(report.getValuesOrDefault(BrokerConfigKey.NUM_PARTITIONS.key(), "0"));
    }

    /** This broker's {@link #LOCAL} keys, compression and group defaults. As in Kafka, they may differ by broker. */
    public BrokerConfigsImage forBroker() {
        BrokerConfigsImage image = BrokerConfigsImage.EMPTY;
        for (Map.Entry<String, String> config : local.entrySet()) {
            image = image.with(BrokerConfigsImage.STATIC_LOCAL, config.getKey(), Optional.of(config.getValue()));
        }
        return image;
    }

    @Override
    public void onChange(MetadataChange change) {
        MetadataImage image = change.after();
        if (ClusterSettings.isInForce(image)) {
            if (!change.before().brokerConfigs().equals(image.brokerConfigs())) {
                logChanges(change.before(), image);
                logDrift(image);
            }
        } else if (image.brokers().eligible(nodeId) && change.before().featureLevel() == image.featureLevel()) {
            // In a new or just upgraded cluster, the controller may not have published its values yet.
            logOnce(warnings(image));
        }
    }

    private static void logChanges(MetadataImage before, MetadataImage after) {
        if (ClusterSettings.isInForce(before)) {
            for (BrokerConfigKey key : ClusterSettings.KEYS) {
                String old = ClusterSettings.value(before, key);
                String now = ClusterSettings.value(after, key);
                if (!old.equals(now)) {
                    LOG.info("The cluster's {} changed from '{}' to '{}'", key.key(), old, now);
                }
            }
        }
    }

    /** Warns once about each of this node's values that differ. Call it from one thread. */
    public void logDrift(MetadataImage image) {
        // Until this process has registered, the image has the file of an earlier one.
        if (isRegisteredIn(image)) {
            Stream<String> drift = ConfigDrift.in(image).stream()
                    .filter(one -> one.nodeId() == nodeId)
                    .map(one -> "Config drift: " + one.description() + "; " + one.remedy());
            Stream<String> security = SecurityDrift.in(image).stream()
                    .filter(one -> one.nodeId() == nodeId)
                    .map(one -> "Config drift: " + one.description() + "; " + one.remedy());
            logOnce(Stream.concat(drift, security).toList());
        }
    }

    private static String notInEffect(String key, String value, String effective) {
        return key + "=" + value + " is not in effect: the cluster default is " + effective
                + "; change it with 'flotilla configs --alter --entity-type brokers --entity-default'";
    }

    public boolean isRegisteredIn(MetadataImage image) {
        return StaticConfig.of(image, nodeId).equals(Optional.of(StaticConfigMessages.config(report)));
    }

    private void logOnce(List<String> warnings) {
        warnings.stream().filter(warning -> !logged.contains(warning)).forEach(warning -> LOG.warn("{}", warning));
        logged = warnings;
    }

    private List<String> warnings(MetadataImage image) {
        List<String> warnings = new ArrayList<>();
        configs.forEach((key, value) -> {
            BrokerConfigKey known = BrokerConfigKey.named(key).orElseThrow();
            String effective = image.brokerConfigs().value(nodeId, known);
            if (image.featureLevel() < Math.max(FeatureRange.CLUSTER_DEFAULTS, known.featureLevel())) {
                warnings.add(key + "=" + value + " may not be in effect at feature level " + image.featureLevel()
                        + "; upgrade every node, then run 'flotilla features --upgrade'");
            } else if (!effective.equals(value)
                    && !image.brokerConfigs().of(nodeId).containsKey(key)) {
                warnings.add(notInEffect(key, value, effective));
            }
        });
        return warnings;
    }
}
