package io.flotilla.kafka.api;

import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.UpdateFeaturesResponse;

/** Reports features in ApiVersions, and handles UpdateFeatures (KIP-584). */
final class Features {
    /** Tools derive the broker's version from metadata.version; 33 is Kafka 4.4. group.version 1 is KIP-848. */
    private static final Map<String, Integer> FIXED = new TreeMap<>(Map.of("metadata.version", 33, "group.version", 1));

    /** Always on: eligible leader replicas (KIP-966), and voters that can be added and removed (KIP-853). */
    private static final List<String> SWITCHES = List.of("eligible.leader.replicas.version", "kraft.version");

    private static final String FEATURE_LEVEL = "flotilla.version";
    private static final String TRANSACTION_VERSION = "transaction.version";
    private static final String SHARE_VERSION = "share.version";

    /** KIP-890: brokers add partitions to transactions, and each transaction has its own epoch. */
    private static final int EPOCH_BUMPS = 2;

    /** KIP-1191: share groups have dead-letter topics. */
    private static final int DEAD_LETTERS = 2;

    /** Older clients reject a feature range that starts at 0 (KAFKA-17011). */
    private static final short ZERO_LEVEL_VERSION = 4;

    private static final int NAME_CHARS_MAX = 100;

    private Features() {}

    /** Omits finalized features until the broker has metadata. Their epoch is the feature level, which only rises. */
    static void addTo(ApiVersionsResponseData response, MetadataImage image, short version) {
        FIXED.forEach((name, level) -> addSupported(response, name, level, level));
        addSupported(response, FEATURE_LEVEL, FeatureRange.CURRENT.min(), FeatureRange.CURRENT.max());
        int lowest = version >= ZERO_LEVEL_VERSION ? 0 : 1;
        SWITCHES.forEach(name -> addSupported(response, name, lowest, 1));
        addSupported(response, TRANSACTION_VERSION, lowest, EPOCH_BUMPS);
        if (image.featureLevel() >= FeatureRange.TRANSACTIONS) {
            addFinalized(response, TRANSACTION_VERSION, EPOCH_BUMPS);
        }
        addSupported(response, SHARE_VERSION, lowest, DEAD_LETTERS);
        if (image.featureLevel() >= FeatureRange.SHARE_GROUPS) {
            addFinalized(response, SHARE_VERSION, DEAD_LETTERS);
        }
        if (image.revision() > 0) {
            FIXED.forEach((name, level) -> addFinalized(response, name, level));
            SWITCHES.forEach(name -> addFinalized(response, name, 1));
            addFinalized(response, FEATURE_LEVEL, image.featureLevel());
            response.setFinalizedFeaturesEpoch(image.featureLevel());
        }
    }

    /** Raises the feature level. Any other feature may be named only with the level that it has. */
    static CompletionStage<ApiMessage> update(KafkaContext context, KafkaRequest request, CallContext caller) {
        context.authorizer().require(caller, AclOperation.ALTER, Resource.CLUSTER);
        var body = request.body(UpdateFeaturesRequestData.class);
        return context.currentImage(caller).thenCompose(image -> {
            Optional<String> refusal = body.featureUpdates().stream()
                    .flatMap(update -> refusal(update, image).stream())
                    .findFirst();
            FeatureUpdateKey wanted = body.featureUpdates().find(FEATURE_LEVEL);
            if (refusal.isPresent()) {
                return CompletableFuture.completedFuture(
                        request.errorResponse(Errors.INVALID_UPDATE_VERSION, refusal.get()));
            } else if (wanted == null) {
                return CompletableFuture.completedFuture(updated(body, ApiError.NONE));
            }
            var upgrade = UpdateFeaturesRequest.newBuilder()
                    .setLevel(wanted.maxVersionLevel())
                    .setValidateOnly(body.validateOnly());
            return context.admin()
                    .updateFeatures(upgrade.build(), context.within(caller, body.timeoutMs()))
                    .thenApply(result -> updated(body, KafkaErrors.ofEntry(result.getError())));
        });
    }

    private static Optional<String> refusal(FeatureUpdateKey update, MetadataImage image) {
        String feature = ErrorText.abbreviate(update.feature(), NAME_CHARS_MAX);
        if (feature.equals(FEATURE_LEVEL)) {
            return update.maxVersionLevel() >= Math.max(1, image.featureLevel())
                    ? Optional.empty()
                    : Optional.of(FEATURE_LEVEL + " is " + image.featureLevel()
                            + " and cannot be lowered; see flotilla features --describe");
        }
        var current = new ApiVersionsResponseData();
        addTo(current, image, ZERO_LEVEL_VERSION);
        FinalizedFeatureKey finalized = current.finalizedFeatures().find(feature);
        int level = finalized == null ? 0 : finalized.maxVersionLevel();
        return update.maxVersionLevel() == level
                ? Optional.empty()
                : Optional.of(feature + " is " + level + " and cannot be set to " + update.maxVersionLevel()
                        + ", because Flotilla has one feature level; run flotilla features --upgrade, or pass"
                        + " --feature " + FEATURE_LEVEL + "=" + FeatureRange.CURRENT.max());
    }

    private static ApiMessage updated(UpdateFeaturesRequestData body, ApiError error) {
        Set<String> features = new LinkedHashSet<>();
        body.featureUpdates().forEach(update -> features.add(update.feature()));
        return UpdateFeaturesResponse.createWithErrors(error, features, 0).data();
    }

    private static void addSupported(ApiVersionsResponseData response, String name, int min, int max) {
        response.supportedFeatures()
                .add(new SupportedFeatureKey()
                        .setName(name)
                        .setMinVersion((short) min)
                        .setMaxVersion((short) max));
    }

    private static void addFinalized(ApiVersionsResponseData response, String name, int level) {
        response.finalizedFeatures()
                .add(new FinalizedFeatureKey()
                        .setName(name)
                        .setMinVersionLevel((short) level)
                        .setMaxVersionLevel((short) level));
    }
}
