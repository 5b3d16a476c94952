package io.flotilla.kafka.api;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;

/** The features of an ApiVersions response (KIP-584). */
final class Features {
    /** Tools derive the broker's version from metadata.version; 30 is Kafka 4.3. group.version 1 is KIP-848. */
    private static final Map<String, Integer> FIXED = new TreeMap<>(Map.of("metadata.version", 30, "group.version", 1));

    private static final String FEATURE_LEVEL = "flotilla.version";

    private Features() {}

    /** Omits finalized features until the broker has metadata. Their epoch is the feature level, which only rises. */
    static void addTo(ApiVersionsResponseData response, MetadataImage image) {
        FIXED.forEach((name, level) -> addSupported(response, name, level, level));
        addSupported(response, FEATURE_LEVEL, FeatureRange.CURRENT.min(), FeatureRange.CURRENT.max());
        if (image.revision() > 0) {
            FIXED.forEach((name, level) -> addFinalized(response, name, level));
            addFinalized(response, FEATURE_LEVEL, image.featureLevel());
            response.setFinalizedFeaturesEpoch(image.featureLevel());
        }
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
