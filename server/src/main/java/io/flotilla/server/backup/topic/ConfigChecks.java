package io.flotilla.server.backup.topic;

import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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

    /** Returns the warnings about given configs. Reads the first records of each partition. */
    List<String> run(long nowMs) throws IOException {
        List<String> warnings = new ArrayList<>();
        if (Boolean.parseBoolean(TopicConfigKey.REMOTE_LOG_COPY_DISABLE.valueIn(effective))
                && partitions.stream().anyMatch(SavedPartition::hasTieredObjects)) {
            warnings.add(confirmed(
                    TopicConfigKey.REMOTE_LOG_COPY_DISABLE, "keeps the tiered history on the brokers' disks", "false"));
        }
        // Retention deletes only those records that the retaining groups have finished.
        if (!CleanupPolicy.ofConfigValue(TopicConfigKey.CLEANUP_POLICY.valueIn(effective))
                        .orElseThrow()
                        .deletes()
                || !Queues.retainingGroups(effective).isEmpty()) {
            return warnings;
        }
        long retentionMs = Long.parseLong(TopicConfigKey.RETENTION_MS.valueIn(effective));
        long oldestMs = retentionMs < 0
                ? nowMs
                : partitions.stream()
                        .flatMapToLong(partition -> partition.oldestMs().stream())
                        .min()
                        .orElse(nowMs);
        if (retentionMs >= 0 && nowMs - oldestMs > retentionMs) {
            warnings.add(confirmed(
                    TopicConfigKey.RETENTION_MS,
                    "lets retention delete the restored records from " + Instant.ofEpochMilli(oldestMs) + " to "
                            + Instant.ofEpochMilli(nowMs - retentionMs),
                    "-1"));
        }
        long retentionBytes = Long.parseLong(TopicConfigKey.RETENTION_BYTES.valueIn(effective));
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
