package io.flotilla.server.config;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.GroupTimeouts;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once about each of the cluster's settings that this broker cannot use as it is. Owned by the metadata loop. */
public final class SettingsWarnings implements MetadataListener {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsWarnings.class);

    private final EffectiveConfig config;
    private List<String> logged = List.of();

    public SettingsWarnings(EffectiveConfig config) {
        this.config = config;
    }

    @Override
    public void onChange(MetadataChange change) {
        MetadataImage image = change.after();
        if (ClusterSettings.isInForce(image) && !change.before().brokerConfigs().equals(image.brokerConfigs())) {
            List<String> warnings = warnings(image);
            warnings.stream().filter(warning -> !logged.contains(warning)).forEach(warning -> LOG.warn("{}", warning));
            logged = warnings;
        }
    }

    private List<String> warnings(MetadataImage image) {
        List<String> warnings = new ArrayList<>();
        for (String conflict : GroupTimeouts.conflicts(key -> ClusterSettings.value(image, key))) {
            warnings.add("The cluster's settings contradict each other: " + conflict + "; correct them with"
                    + " 'flotilla configs --alter --entity-type brokers --entity-default'");
        }
        long limit = config.at(image).kv().store().bytesMax();
        ClusterSettings.configured(image, BrokerConfigKey.KV_MAX_BYTES)
                .filter(value -> Long.parseLong(value) > limit)
                .ifPresent(value -> warnings.add("kv.max.bytes=" + value + " is capped at " + limit
                        + " while this broker leads the store; give it a heap of four times kv.max.bytes"));
        return warnings;
    }
}
