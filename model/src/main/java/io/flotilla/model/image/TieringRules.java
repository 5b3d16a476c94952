package io.flotilla.model.image;

import static io.flotilla.model.image.TopicConfigKey.CLEANUP_POLICY;
import static io.flotilla.model.image.TopicConfigKey.LOCAL_RETENTION_BYTES;
import static io.flotilla.model.image.TopicConfigKey.LOCAL_RETENTION_MS;
import static io.flotilla.model.image.TopicConfigKey.REMOTE_LOG_COPY_DISABLE;
import static io.flotilla.model.image.TopicConfigKey.REMOTE_LOG_DELETE_ON_DISABLE;
import static io.flotilla.model.image.TopicConfigKey.REMOTE_STORAGE_ENABLE;
import static io.flotilla.model.image.TopicConfigKey.RETENTION_BYTES;
import static io.flotilla.model.image.TopicConfigKey.RETENTION_MS;

import java.util.Map;
import java.util.Optional;

/** Kafka's rules for the configs of a tiered topic (KIP-405, KIP-950). Changing one needs a feature level. */
public final class TieringRules {
    private TieringRules() {}

    public static boolean isEnabled(Map<String, String> configs) {
        return Boolean.parseBoolean(REMOTE_STORAGE_ENABLE.valueIn(configs));
    }

    /** Why a new or existing topic cannot have these overrides, each of which is valid alone; empty if it can. */
    public static Optional<String> validate(MetadataImage image, String topic, Map<String, String> overrides) {
        boolean wasEnabled = image.topics()
                .named(topic)
                .filter(found -> found.tiering().isEnabled())
                .isPresent();
        if (!isEnabled(overrides)) {
            return wasEnabled && !Boolean.parseBoolean(REMOTE_LOG_DELETE_ON_DISABLE.valueIn(overrides))
                    ? Optional.of("disabling remote.storage.enable deletes the remote records of topic " + topic
                            + "; confirm it with remote.log.delete.on.disable=true, or only stop uploads with"
                            + " remote.log.copy.disable=true")
                    : Optional.empty();
        }
        if (image.isInternalTopic(topic)) {
            return Optional.of("topic " + topic + " is internal and cannot have remote.storage.enable=true");
        }
        if (!wasEnabled && image.remote().current().isEmpty()) {
            return Optional.of("remote.storage.enable=true needs remote storage; set remote.storage.uri on every"
                    + " broker, and wait until they log 'Using remote storage'");
        }
        return conflict(image.topics().defaults().plusAll(overrides));
    }

    /** @param configs of a tiered topic. An absent retention is not compared: only brokers know their defaults */
    public static Optional<String> conflict(Map<String, String> configs) {
        String policy = CLEANUP_POLICY.valueIn(configs);
        if (CleanupPolicy.ofConfigValue(policy).orElseThrow().compacts()) {
            return Optional.of("remote.storage.enable=true is not supported with cleanup.policy=" + policy
                    + "; use cleanup.policy=delete, or do not tier the topic");
        }
        return compare(configs, LOCAL_RETENTION_BYTES, RETENTION_BYTES)
                .or(() -> compare(configs, LOCAL_RETENTION_MS, RETENTION_MS));
    }

    private static Optional<String> compare(Map<String, String> configs, TopicConfigKey localKey, TopicConfigKey key) {
        long local = Long.parseLong(localKey.valueIn(configs));
        long total = Long.parseLong(key.valueIn(configs));
        if (local == -2 || local == total || !configs.containsKey(key.key())) {
            return Optional.empty();
        }
        if (total >= 0 && (local == -1 || local > total)) {
            return Optional.of(localKey.key() + "=" + local + " keeps more than " + key.key() + "=" + total
                    + "; use at most " + total + ", or -2 for the same value");
        }
        return Boolean.parseBoolean(REMOTE_LOG_COPY_DISABLE.valueIn(configs))
                ? Optional.of(localKey.key() + "=" + local + " must equal " + key.key() + "=" + total
                        + " while remote.log.copy.disable=true; set it to -2")
                : Optional.empty();
    }
}
