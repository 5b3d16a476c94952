package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import java.util.Map;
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
    /** Stands for the value of retention.ms or retention.bytes. */
    private static final long AS_TOTAL = -2;

    /** Null unless the topic is tiered. */
    public static @Nullable TieringConfig of(TopicImage topic, int partition) {
        if (!topic.tiering().isEnabled()) {
            return null;
        }
        Map<String, String> configs = topic.effectiveConfigs();
        return new TieringConfig(
                topic.name(),
                topic.tiering().revision(),
                topic.tiering().uncleanEpochs().getOrDefault(partition, EpochEnd.NO_EPOCH),
                Long.parseLong(TopicConfigKey.LOCAL_RETENTION_MS.valueIn(configs)),
                Long.parseLong(TopicConfigKey.LOCAL_RETENTION_BYTES.valueIn(configs)),
                Boolean.parseBoolean(TopicConfigKey.REMOTE_LOG_COPY_DISABLE.valueIn(configs)));
    }

    RetentionPolicy localRetention(RetentionPolicy total) {
        return new RetentionPolicy(
                localRetentionMs == AS_TOTAL ? total.ms() : localRetentionMs,
                localRetentionBytes == AS_TOTAL ? total.bytes() : localRetentionBytes,
                total.deleteDelayMs());
    }
}
