package io.flotilla.model.image;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/**
 * What a topic says about the compaction of its logs. What it leaves open, the file of each broker decides.
 *
 * @param policy whether old records go by age and size, by key, or both
 * @param dirtyRatioMin share of new bytes from which on a log is cleaned, 0 to 1
 * @param lagMsMin a record stays at least for so long
 * @param lagMsMax after so long a log is cleaned however few bytes are new
 * @param deleteRetentionMs a tombstone stays for so long after a cleaning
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
     * What in a topic's configs contradicts itself, in words for people; empty when nothing does. Each value by itself
     * is checked by {@link TopicConfigKey}, and what does not even read is left to that.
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
