package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.FeatureLevelSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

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

    static Administration.Result decide(Draft draft, UpdateFeaturesRequest request) {
        MetadataImage image = draft.image();
        int level = request.getLevel() != 0 ? request.getLevel() : highest(image);
        UpdateFeaturesResponse.Builder response = UpdateFeaturesResponse.newBuilder();
        Optional<FlotillaError> invalid = level == image.featureLevel() ? Optional.empty() : validate(image, level);
        if (invalid.isPresent()) {
            response.setError(Errors.toMessage(invalid.get()));
        } else if (level != image.featureLevel()) {
            draft.add(new FeatureLevelSet(level));
            pinEffectiveConfigs(draft, image.topics());
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder()
                        .setUpdateFeatures(response.setLevel(draft.image().featureLevel())
                                .setRevision(request.getValidateOnly() ? draft.nextRevision() - 1 : draft.revision())),
                1);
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

    private static int highest(MetadataImage image) {
        return image.brokers().all().stream()
                .mapToInt(broker -> broker.features().max())
                .min()
                .orElse(image.featureLevel());
    }

    private static Optional<FlotillaError> validate(MetadataImage image, int level) {
        if (level < image.featureLevel()) {
            return refused("feature level " + level + " is below the current level, " + image.featureLevel()
                    + "; downgrades are not supported, because an older version would have to replay unknown"
                    + " commands");
        }
        for (BrokerRegistration broker : image.brokers().all()) {
            FeatureRange features = broker.features();
            if (!features.contains(level)) {
                return refused("broker " + broker.brokerId() + " supports feature levels " + features.min() + " to "
                        + features.max() + ", not " + level
                        + "; restart it with a version that supports that level first");
            }
        }
        return checkUnused(image, level, InternalTopics.TRANSACTION_STATE, FeatureRange.TRANSACTIONS, "transactions")
                .or(() -> checkUnused(image, level, InternalTopics.KV, FeatureRange.KV, "the key-value store"));
    }

    /** Rejects a level that reserves the name of a user's topic. */
    private static Optional<FlotillaError> checkUnused(
            MetadataImage image, int level, String topic, int reservedAt, String feature) {
        if (level >= reservedAt
                && image.featureLevel() < reservedAt
                && image.topics().named(topic).isPresent()) {
            return refused("topic '" + topic + "' exists, and feature level " + reservedAt + " reserves its name for "
                    + feature + "; copy its records to another topic and delete it, or upgrade only to level "
                    + (reservedAt - 1));
        }
        return Optional.empty();
    }

    private static Optional<FlotillaError> refused(String message) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.FEATURE_UPDATE_FAILED, message));
    }
}
