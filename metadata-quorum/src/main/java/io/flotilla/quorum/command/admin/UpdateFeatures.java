package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ConfigDifference;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.StaticConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Raises the feature level to one that every registered broker supports. It is never lowered: the log holds commands,
 * and an older version could not replay those of the higher level.
 */
final class UpdateFeatures {
    private UpdateFeatures() {}

    /**
     * The built-in defaults as they were when feature level 3 made topics inherit these keys. Commands in old logs must
     * replay unchanged, so never update these to the current defaults.
     */
    private static Optional<String> pinnedDefault(String key) {
        return switch (key) {
            case "max.message.bytes" -> Optional.of("1048576");
            case "min.insync.replicas" -> Optional.of("2");
            case "unclean.leader.election.enable" -> Optional.of("false");
            default -> Optional.empty();
        };
    }

    static Administration.Result decide(Draft draft, AdministrativeOperation operation) {
        UpdateFeaturesRequest request = operation.getUpdateFeatures();
        boolean skipRetired = operation.getSkipRetiredBrokers();
        MetadataImage image = draft.image();
        // A retired broker must not block the level that is needed to unregister it.
        Collection<BrokerRegistration> brokers = image.brokers().all().stream()
                .filter(broker -> !skipRetired || !image.isRetired(broker.brokerId()))
                .toList();
        if (brokers.isEmpty() || level(image, brokers, request) < FeatureRange.BROKER_REMOVAL) {
            brokers = image.brokers().all(); // older voters do not skip any
        }
        int level = level(image, brokers, request);
        UpdateFeaturesResponse.Builder response = UpdateFeaturesResponse.newBuilder();
        Optional<FlotillaError> invalid =
                level == image.featureLevel() ? Optional.empty() : validate(image, brokers, level);
        boolean seeds = image.featureLevel() < FeatureRange.CLUSTER_SETTINGS && level >= FeatureRange.CLUSTER_SETTINGS;
        List<StaticConfig> files = currentFiles(image, operation);
        if (seeds && invalid.isEmpty()) {
            invalid = checkFiles(image, files);
        }
        if (invalid.isPresent()) {
            response.setError(Errors.toMessage(invalid.get()));
        } else if (level != image.featureLevel()) {
            draft.add(new FeatureLevelSet(level));
            pinEffectiveConfigs(draft, image.topics());
            if (seeds) {
                StoreSettings.seed(draft, files);
            }
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setUpdateFeatures(response.setLevel(draft.image().featureLevel())
                                .setRevision(request.getValidateOnly() ? draft.nextRevision() - 1 : draft.revision())),
                1);
    }

    /** Omits a broker that has restarted since it responded, perhaps with another file. */
    private static List<StaticConfig> currentFiles(MetadataImage image, AdministrativeOperation operation) {
        return operation.getCollectedConfigsList().stream()
                .filter(collected -> image.brokers()
                        .broker(collected.getConfig().getNodeId())
                        .map(broker -> !collected.getConfig().getBroker()
                                || Ids.bytes(broker.incarnation()).equals(collected.getIncarnation()))
                        .orElse(true))
                .map(collected -> StaticConfigMessages.config(collected.getConfig()))
                .toList();
    }

    /** The upgrade must not change what any node does, so it needs every file, and they must agree. */
    private static Optional<FlotillaError> checkFiles(MetadataImage image, List<StaticConfig> files) {
        String level =
                "feature level " + FeatureRange.CLUSTER_SETTINGS + " stores the cluster's settings in the quorum";
        String stay = "; or stop at the level before with --level " + (FeatureRange.CLUSTER_SETTINGS - 1);
        List<Integer> silent = image.brokers().all().stream()
                .filter(broker -> !image.isRetired(broker.brokerId()))
                .map(BrokerRegistration::brokerId)
                .filter(id -> files.stream().noneMatch(file -> file.nodeId() == id))
                .toList();
        if (!silent.isEmpty()) {
            return refused(level + ", but brokers " + silent + " did not send theirs. Start or decommission them, and"
                    + " repeat the upgrade" + stay);
        }
        List<String> differences = Stream.concat(
                        ConfigDifference.among(files).stream().map(ConfigDifference::description),
                        StoreListeners.differences(files).stream())
                .toList();
        return differences.isEmpty()
                ? Optional.empty()
                : refused(level + ", but the nodes' server.properties differ: "
                        + String.join("; ", differences)
                        + ". Give each key one value in all files, restart the nodes whose files changed, and repeat"
                        + " the upgrade" + stay);
    }

    /** For each key that the new level makes inherited, stores the old built-in default on topics with no override. */
    private static void pinEffectiveConfigs(Draft draft, TopicsImage before) {
        Set<String> newlyInherited =
                new TreeSet<>(draft.image().topics().defaults().keySet());
        newlyInherited.removeAll(before.defaults().keySet());
        for (TopicImage topic : before.byName().values()) {
            for (String key : newlyInherited) {
                if (!topic.configs().containsKey(key)) {
                    draft.add(new TopicConfigSet(topic.id(), key, pinnedDefault(key)));
                }
            }
        }
    }

    private static int level(
            MetadataImage image, Collection<BrokerRegistration> brokers, UpdateFeaturesRequest request) {
        return request.getLevel() != 0
                ? request.getLevel()
                : brokers.stream()
                        .mapToInt(broker -> broker.features().max())
                        .min()
                        .orElse(image.featureLevel());
    }

    private static Optional<FlotillaError> validate(
            MetadataImage image, Collection<BrokerRegistration> brokers, int level) {
        if (level < image.featureLevel()) {
            return refused("feature level " + level + " is below the current level, " + image.featureLevel()
                    + "; downgrades are not supported, because an older version would have to replay unknown"
                    + " commands");
        }
        for (BrokerRegistration broker : brokers) {
            FeatureRange features = broker.features();
            if (!features.contains(level)) {
                return refused("broker " + broker.brokerId() + " supports feature levels " + features.min() + " to "
                        + features.max() + ", not " + level
                        + "; restart it with a version that supports that level first, or decommission it");
            }
        }
        return checkUnused(image, level);
    }

    /** Rejects a level that reserves the name of a user's topic. */
    private static Optional<FlotillaError> checkUnused(MetadataImage image, int level) {
        for (InternalTopic topic : InternalTopic.ALL) {
            int reservedAt = topic.featureLevel();
            if (level >= reservedAt
                    && image.featureLevel() < reservedAt
                    && image.topics().named(topic.name()).isPresent()) {
                return refused("topic '" + topic.name() + "' exists, and feature level " + reservedAt
                        + " reserves its name for " + topic.terms().feature()
                        + "; copy its records to another topic and delete it, or upgrade only to level "
                        + (reservedAt - 1));
            }
        }
        return Optional.empty();
    }

    private static Optional<FlotillaError> refused(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.FEATURE_UPDATE_FAILED, message));
    }
}
