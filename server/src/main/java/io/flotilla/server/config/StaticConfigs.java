package io.flotilla.server.config;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster-wide keys that this node's server.properties sets. As a listener on the metadata loop, it warns about
 * each one that is not in effect.
 */
public final class StaticConfigs implements MetadataListener {
    private static final Logger LOG = LoggerFactory.getLogger(StaticConfigs.class);

    private static final List<String> LOCAL = List.of(
            BrokerConfigKey.MESSAGE_MAX_BYTES.key(),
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
    private List<String> logged = List.of();

    public StaticConfigs(NodeConfig config) {
        this.nodeId = config.nodeId();
        this.broker = config.broker();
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

    /** The values that this node publishes while it is the active controller. */
    public Map<String, String> forController() {
        Map<String, String> published = new TreeMap<>(configs);
        if (!broker) {
            published.put(
                    BrokerConfigsImage.CONTROLLER_HEAP,
                    Long.toString(Runtime.getRuntime().maxMemory()));
        }
        return published;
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
        if (!change.after().brokers().eligible(nodeId)
                || change.before().featureLevel() != change.after().featureLevel()) {
            return; // in a new or just upgraded cluster, the controller may not have published its values yet
        }
        List<String> warnings = warnings(change.after());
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
                warnings.add(key + "=" + value + " is not in effect: the cluster default is " + effective
                        + "; change it with 'flotilla configs --alter --entity-type brokers --entity-default'");
            }
        });
        return warnings;
    }
}
