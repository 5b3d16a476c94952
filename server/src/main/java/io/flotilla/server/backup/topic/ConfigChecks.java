package io.flotilla.server.backup.topic;

import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.server.retention.RetentionRules;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Refuses the configs with which a restored topic would lose records at once, unless the operator has given them. */
final class ConfigChecks {
    private final List<SavedPartition> partitions;
    private final Map<String, String> effective;
    private final Map<String, String> given;

    /**
     * @param effective the configs that the topic would have
     * @param given by the operator
     */
    ConfigChecks(List<SavedPartition> partitions, Map<String, String> effective, Map<String, String> given) {
        this.partitions = partitions;
        this.effective = effective;
        this.given = given;
    }

    /**
     * Returns the warnings about given configs, and when retention begins. Reads the first records of each partition.
     *
     * @param wasCompacted whether compaction is no news to these records
     */
    List<String> run(long nowMs, boolean wasCompacted) throws IOException {
        List<String> warnings = new ArrayList<>();
        RetentionRules rules = RetentionRules.of(effective);
        if (rules.compacts() && !wasCompacted && partitions.stream().anyMatch(log -> log.end() > log.start())) {
            warnings.add(confirmed(
                    TopicConfigKey.CLEANUP_POLICY,
                    "lets compaction delete all but the last restored record of each key",
                    "delete"));
        }
        if (Boolean.parseBoolean(TopicConfigKey.REMOTE_LOG_COPY_DISABLE.valueIn(effective))
                && partitions.stream().anyMatch(SavedPartition::hasTieredObjects)) {
            warnings.add(confirmed(
                    TopicConfigKey.REMOTE_LOG_COPY_DISABLE, "keeps the tiered history on the brokers' disks", "false"));
        }
        // Retention deletes only those records that the retaining groups have finished.
        if (!rules.retainingGroups().isEmpty()) {
            return warnings;
        }
        long retentionMs = rules.ms();
        OptionalLong oldestMs = retentionMs < 0
                ? OptionalLong.empty()
                : partitions.stream()
                        .flatMapToLong(partition -> partition.oldestMs().stream())
                        .min();
        if (oldestMs.isPresent() && nowMs - oldestMs.getAsLong() > retentionMs) {
            warnings.add(confirmed(
                    TopicConfigKey.RETENTION_MS,
                    "lets retention delete the restored records from " + Instant.ofEpochMilli(oldestMs.getAsLong())
                            + " to " + Instant.ofEpochMilli(nowMs - retentionMs),
                    "-1"));
        } else if (oldestMs.isPresent()) {
            warnings.add("Retention deletes restored records from "
                    + Instant.ofEpochMilli(oldestMs.getAsLong()).plusMillis(retentionMs) + " on, with retention.ms="
                    + retentionMs + ".");
        }
        long retentionBytes = rules.bytes();
        long largest =
                partitions.stream().mapToLong(SavedPartition::sizeBytes).max().orElse(0);
        if (retentionBytes >= 0 && largest > retentionBytes) {
            warnings.add(confirmed(
                    TopicConfigKey.RETENTION_BYTES,
                    "lets retention delete the oldest records of a restored partition of " + largest + " bytes",
                    "-1"));
        }
        return warnings;
    }

    private String confirmed(TopicConfigKey key, String effect, String remedy) throws IOException {
        String config = key.key() + "=" + key.valueIn(effective);
        if (!given.containsKey(key.key())) {
            throw new IOException(config + " " + effect + ". Add --topic-config " + key.key() + "=" + remedy
                    + " to prevent that, or --topic-config " + config + " to accept it");
        }
        return "Warning: " + config + " " + effect + ".";
    }
}
