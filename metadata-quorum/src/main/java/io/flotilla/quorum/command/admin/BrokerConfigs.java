package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.BrokerConfigSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.proto.internal.v1.SetStaticConfigsCommand;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.quorum.command.decision.BrokerMark;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Changes configs of one broker, or of all, and applies changed defaults to the topics that inherit them. */
public final class BrokerConfigs {
    private BrokerConfigs() {}

    /** Applies all changes to the draft, or none and returns the error. */
    static Optional<FlotillaError> alter(Draft draft, String name, List<ConfigChange> changes) {
        Optional<Integer> broker = broker(name);
        if (broker.isEmpty()) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    "'" + name + "' is not a broker id; give a number, or nothing for the default of all brokers");
        }
        int id = broker.get();
        if (id != BrokerConfigsImage.ALL && draft.brokers().broker(id).isEmpty()) {
            return refused(ErrorCode.BROKER_ID_NOT_REGISTERED, "broker " + id + " is not registered");
        }
        for (ConfigChange change : changes) {
            Optional<String> invalid = BrokerConfigKey.validateKey(id, change.getKey())
                    .or(() -> unsupported(draft.image(), id, change.getKey()))
                    .or(() -> change.hasValue()
                            ? BrokerConfigKey.validateValue(
                                    draft.image().featureLevel(), change.getKey(), change.getValue())
                            : Optional.empty());
            if (invalid.isPresent()) {
                return refused(ErrorCode.INVALID_CONFIG, invalid.get());
            }
        }
        TopicsImage before = draft.image().topics();
        boolean wasCordoned = draft.image().brokerConfigs().cordons(id);
        for (ConfigChange change : changes) {
            set(draft, id, change.getKey(), change.hasValue() ? Optional.of(change.getValue()) : Optional.empty());
            if (change.hasValue()) {
                StoreSettings.onDynamicDefault(
                        draft, BrokerConfigKey.named(change.getKey()).orElseThrow());
            }
        }
        adjustTopics(draft, before);
        if (wasCordoned && !draft.image().brokerConfigs().cordons(id)) {
            BrokerMark.DRAINING.clear(draft, id);
            AddReplicasOnUncordon.apply(draft);
        }
        return Optional.empty();
    }

    /**
     * Replaces the defaults from the active controller's server.properties, which it validated when it read them. From
     * feature level 17, {@link StoreSettings} decides those, and this sets only the controller's heap.
     */
    public static Decision setStatic(MetadataImage image, SetStaticConfigsCommand command) {
        if (image.featureLevel() < FeatureRange.CLUSTER_DEFAULTS) {
            return Decision.reject(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "static cluster defaults need feature level " + FeatureRange.CLUSTER_DEFAULTS);
        }
        Draft draft = new Draft(image);
        Map<String, String> configs = command.getConfigsMap();
        Set<String> keys = new TreeSet<>(configs.keySet());
        keys.addAll(
                image.brokerConfigs().of(BrokerConfigsImage.STATIC_CONTROLLER).keySet());
        if (ClusterSettings.isInForce(image)) {
            keys.retainAll(Set.of(BrokerConfigsImage.CONTROLLER_HEAP));
        }
        for (String key : keys) {
            set(draft, BrokerConfigsImage.STATIC_CONTROLLER, key, Optional.ofNullable(configs.get(key)));
        }
        adjustTopics(draft, image.topics());
        return draft.accept();
    }

    static void set(Draft draft, int broker, String key, Optional<String> value) {
        if (!value.equals(
                Optional.ofNullable(draft.image().brokerConfigs().of(broker).get(key)))) {
            draft.add(new BrokerConfigSet(broker, key, value));
        }
    }

    /** A changed default affects the ELR and elections exactly as the same change on the topic does. */
    static void adjustTopics(Draft draft, TopicsImage before) {
        TopicsImage after = draft.image().topics();
        if (before.defaults().equals(after.defaults())) {
            return;
        }
        for (TopicImage topic : before.byName().values()) {
            if (!topic.settings().equals(after.withId(topic.id()).orElseThrow().settings())) {
                AlterTopicConfigs.adjust(draft, topic);
            }
        }
    }

    private static Optional<String> unsupported(MetadataImage image, int broker, String key) {
        return BrokerConfigKey.named(key)
                .filter(known -> known.featureLevel(broker) > image.featureLevel())
                .map(known -> key + " needs feature level " + known.featureLevel(broker) + " and the cluster is at "
                        + image.featureLevel() + "; upgrade every node, then run 'flotilla features --upgrade'");
    }

    private static Optional<Integer> broker(String name) {
        if (name.isEmpty()) {
            return Optional.of(BrokerConfigsImage.ALL);
        }
        try {
            int id = Integer.parseInt(name);
            return id >= 0 ? Optional.of(id) : Optional.empty();
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** Returns the defaults for new topics: dynamic cluster configs override the controller's server.properties. */
    static TopicDefaults topicDefaults(BrokerConfigsImage configs, TopicDefaults ofFile) {
        TopicDefaults.Builder defaults = ofFile.toBuilder();
        configs.of(BrokerConfigsImage.ALL)
                .forEach((name, value) -> BrokerConfigKey.named(name).ifPresent(key -> {
                    key.topicKey().map(TopicConfigKey::key).ifPresent(topicKey -> defaults.putConfigs(topicKey, value));
                    if (key == BrokerConfigKey.NUM_PARTITIONS) {
                        defaults.setPartitions(Integer.parseInt(value));
                    } else if (key == BrokerConfigKey.DEFAULT_REPLICATION_FACTOR) {
                        defaults.setReplicationFactor(Integer.parseInt(value));
                    }
                }));
        return defaults.build();
    }

    private static Optional<FlotillaError> refused(ErrorCode code, String message) {
        return Optional.of(FlotillaError.notApplied(code, message));
    }
}
