package io.flotilla.model.image;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/**
 * A topic's compaction overrides; empty values fall back to each broker's configuration.
 *
 * @param policy whether the log is deleted by age and size, compacted, or both
 * @param dirtyRatioMin the share of uncompacted bytes, 0 to 1, at which a log is compacted
 * @param lagMsMin the minimum time that a record stays uncompacted
 * @param lagMsMax after this long, a log is compacted whatever its dirty ratio
 * @param deleteRetentionMs how long a tombstone is retained after compaction
 */
public record CompactionSettings(
        Optional<CleanupPolicy> policy,
        OptionalDouble dirtyRatioMin,
        OptionalLong lagMsMin,
        OptionalLong lagMsMax,
        OptionalLong deleteRetentionMs) {
    /** Reads configs that {@link TopicConfigKey} has checked. */
    static CompactionSettings of(Map<String, String> configs) {
        return new CompactionSettings(
                Optional.ofNullable(configs.get(TopicConfigKey.CLEANUP_POLICY.key()))
                        .flatMap(CleanupPolicy::ofConfigValue),
                Optional.ofNullable(configs.get(TopicConfigKey.MIN_CLEANABLE_DIRTY_RATIO.key())).stream()
                        .mapToDouble(Double::parseDouble)
                        .findFirst(),
                LogSettings.number(configs, TopicConfigKey.MIN_COMPACTION_LAG_MS),
                LogSettings.number(configs, TopicConfigKey.MAX_COMPACTION_LAG_MS),
                LogSettings.number(configs, TopicConfigKey.DELETE_RETENTION_MS));
    }

    /**
     * Returns an error message if the compaction lags contradict each other. Unparsable values are ignored here;
     * {@link TopicConfigKey} validates each value on its own.
     */
    public static Optional<String> conflict(Map<String, String> configs) {
        var least = lag(configs, TopicConfigKey.MIN_COMPACTION_LAG_MS);
        var most = lag(configs, TopicConfigKey.MAX_COMPACTION_LAG_MS);
        return least.isPresent() && most.isPresent() && least.getAsLong() > most.getAsLong()
                ? Optional.of(TopicConfigKey.MIN_COMPACTION_LAG_MS.key() + "=" + least.getAsLong()
                        + " is larger than " + TopicConfigKey.MAX_COMPACTION_LAG_MS.key() + "=" + most.getAsLong()
                        + ": compaction would be due before it is allowed; lower the minimum or" + " raise the maximum")
                : Optional.empty();
    }

    private static OptionalLong lag(Map<String, String> configs, TopicConfigKey key) {
        try {
            String value = configs.get(key.key());
            return value == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(value.trim()));
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
