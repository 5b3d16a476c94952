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
    /** Tools derive the broker's version from metadata.version; 33 is Kafka 4.4. group.version 1 is KIP-848. */
    private static final Map<String, Integer> FIXED = new TreeMap<>(Map.of("metadata.version", 33, "group.version", 1));

    private static final String FEATURE_LEVEL = "flotilla.version";
    private static final String TRANSACTION_VERSION = "transaction.version";
    private static final String SHARE_VERSION = "share.version";

    /** KIP-890: brokers add partitions to transactions, and each transaction has its own epoch. */
    private static final int EPOCH_BUMPS = 2;

    /** Older clients reject a feature range that starts at 0 (KAFKA-17011). */
    private static final short ZERO_LEVEL_VERSION = 4;

    private Features() {}

    /** Omits finalized features until the broker has metadata. Their epoch is the feature level, which only rises. */
    static void addTo(ApiVersionsResponseData response, MetadataImage image, short version) {
        FIXED.forEach((name, level) -> addSupported(response, name, level, level));
        addSupported(response, FEATURE_LEVEL, FeatureRange.CURRENT.min(), FeatureRange.CURRENT.max());
        addSupported(response, TRANSACTION_VERSION, version >= ZERO_LEVEL_VERSION ? 0 : 1, EPOCH_BUMPS);
        if (image.featureLevel() >= FeatureRange.TRANSACTIONS) {
            addFinalized(response, TRANSACTION_VERSION, EPOCH_BUMPS);
        }
        addSupported(response, SHARE_VERSION, version >= ZERO_LEVEL_VERSION ? 0 : 1, 1);
        if (image.featureLevel() >= FeatureRange.SHARE_GROUPS) {
            addFinalized(response, SHARE_VERSION, 1);
        }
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
