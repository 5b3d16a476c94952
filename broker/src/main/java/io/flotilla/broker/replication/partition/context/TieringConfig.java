package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a tiered partition.
 *
 * @param revision at which tiering was enabled
 * @param uncleanEpoch the last leader epoch whose leader may have lacked committed records, or -1
 */
public record TieringConfig(
        String topic,
        long revision,
        int uncleanEpoch,
        long localRetentionMs,
        long localRetentionBytes,
        boolean copyDisabled) {
    /** Stands for the broker's static retention. In a topic's configs, for its retention.ms or retention.bytes. */
    private static final long AS_TOTAL = -2;

    /** Null unless the topic is tiered. Pass it without an expiry hold, which does not apply to local retention. */
    public static @Nullable TieringConfig of(TopicImage topic, int partition) {
        if (!topic.tiering().isEnabled()) {
            return null;
        }
        Map<String, String> configs = topic.effectiveConfigs();
        LogSettings total = topic.settings().log();
        return new TieringConfig(
                topic.name(),
                topic.tiering().revision(),
                topic.tiering().uncleanEpochs().getOrDefault(partition, EpochEnd.NO_EPOCH),
                limit(TopicConfigKey.LOCAL_RETENTION_MS.valueIn(configs), total.retentionMs()),
                limit(TopicConfigKey.LOCAL_RETENTION_BYTES.valueIn(configs), total.retentionBytes()),
                Boolean.parseBoolean(TopicConfigKey.REMOTE_LOG_COPY_DISABLE.valueIn(configs)));
    }

    private static long limit(String local, OptionalLong total) {
        long value = Long.parseLong(local);
        return value == AS_TOTAL ? total.orElse(AS_TOTAL) : value;
    }

    RetentionPolicy localRetention(RetentionPolicy defaults) {
        return new RetentionPolicy(
                localRetentionMs == AS_TOTAL ? defaults.ms() : localRetentionMs,
                localRetentionBytes == AS_TOTAL ? defaults.bytes() : localRetentionBytes,
                defaults.deleteDelayMs());
    }
}
