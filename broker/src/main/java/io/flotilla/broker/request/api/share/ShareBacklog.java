package io.flotilla.broker.request.api.share;

import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.request.api.group.PartitionLagClient.PartitionOffset;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.internal.v1.StoredShareSummary;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Combines a share group's stored state with its logs, for descriptions and metrics alike. Loads no share partition.
 * One thread at a time.
 */
final class ShareBacklog {
    private final MetadataImage image;
    private final ShareGroupConfig config;
    private final StoredShareGroup stored;
    private final Map<PartitionId, Entry> entries = new TreeMap<>();

    /** Where the leader continues, or would start; see {@link ShareGroups#load}. */
    private enum Start {
        NEXT_OFFSET,
        EARLIEST,
        BY_DURATION
    }

    private record Entry(PartitionId id, Start start, long nextOffset, SharePartitionDescription scanned) {
        PartitionOffset first() {
            return new PartitionOffset(id, scanned.getStartOffset());
        }

        PartitionOffset next() {
            return new PartitionOffset(id, nextOffset);
        }
    }

    ShareBacklog(MetadataImage image, String group, StoredShareGroup stored) {
        this.image = image;
        this.config = image.shareGroupConfig(group);
        this.stored = stored;
        for (StoredShareSummary partition : stored.getPartitionsList()) {
            PartitionId id = ShareGroups.partitionId(partition.getNext());
            entries.put(id, new Entry(id, Start.NEXT_OFFSET, partition.getNext().getOffset(), partition.getScanned()));
        }
    }

    /** The topics that are retained for each group. */
    static Map<String, Set<TopicId>> retainedTopics(MetadataImage image) {
        Map<String, Set<TopicId>> byGroup = new TreeMap<>();
        for (TopicImage topic : image.topics().byName().values()) {
            for (String group : Queues.retainingGroups(topic.configs())) {
                byGroup.computeIfAbsent(group, name -> new TreeSet<>()).add(topic.id());
            }
        }
        return byGroup;
    }

    /**
     * Adds the partitions without state of the topics that the group has read, or that are retained for it. Leaves out
     * those that would start at their end. Returns how many it has added.
     */
    int addUnread(Set<TopicId> retained) {
        Map<TopicId, Integer> firstAddedLater = new TreeMap<>();
        retained.forEach(topic -> firstAddedLater.put(topic, Integer.MAX_VALUE));
        for (StoredShareSummary partition : stored.getPartitionsList()) {
            int count = partition.getTopicPartitions();
            firstAddedLater.merge(
                    ShareGroups.partitionId(partition.getNext()).topic(),
                    count == 0 ? Integer.MAX_VALUE : count,
                    Math::min);
        }
        int before = entries.size();
        firstAddedLater.forEach((topic, later) -> {
            int count = image.topics()
                    .withId(topic)
                    .map(found -> found.partitions().size())
                    .orElse(0);
            Start initial = retained.contains(topic) ? Start.EARLIEST : configuredStart();
            for (int i = 0; i < count; i++) {
                Start start = i >= later ? Start.NEXT_OFFSET : initial;
                if (start != null) {
                    entries.computeIfAbsent(
                            new PartitionId(topic, i),
                            id -> new Entry(id, start, 0, SharePartitionDescription.getDefaultInstance()));
                }
            }
        });
        return entries.size() - before;
    }

    private @Nullable Start configuredStart() {
        return switch (config.offsetReset()) {
            case "" -> stored.getFromEarliest() ? Start.EARLIEST : null;
            case "earliest" -> Start.EARLIEST;
            case "latest" -> null;
            default -> Start.BY_DURATION;
        };
    }

    /** What to measure for {@link #describe}. */
    List<PartitionOffset> queries() {
        return entries.values().stream()
                .flatMap(entry -> Stream.of(entry.first(), entry.next()))
                .toList();
    }

    /** Ordered by topic and partition, and without deleted topics. */
    List<SharePartitionDescription> describe(Map<PartitionOffset, LagResult> logs) {
        List<SharePartitionDescription> partitions = new ArrayList<>();
        entries.forEach((id, entry) -> image.topics()
                .withId(id.topic())
                .ifPresent(topic -> partitions.add(combine(entry, logs)
                        .setTopic(topic.name())
                        .setPartition(id.partition())
                        .build())));
        partitions.sort(Comparator.comparing(SharePartitionDescription::getTopic));
        return partitions;
    }

    /** The due time of an unscanned record is unknown, and is estimated as its append time plus the group's delay. */
    private SharePartitionDescription.Builder combine(Entry entry, Map<PartitionOffset, LagResult> logs) {
        SharePartitionDescription.Builder partition = entry.scanned().toBuilder();
        LagResult atFirst = logs.get(entry.first());
        LagResult unscanned = logs.get(entry.next());
        if (atFirst == null || unscanned == null || startsWithinLog(entry, unscanned)) {
            return partition.clearDepth().clearOldestAgeMs();
        }
        partition.setEndOffset(unscanned.getLogEndOffset()).setFull(unscanned.getFull());
        long logStart = atFirst.getLogStartOffset();
        long firstUnscanned = Math.max(logStart, entry.nextOffset());
        if (entry.start() == Start.NEXT_OFFSET) {
            partition.setLost(partition.getLost() + firstUnscanned - entry.nextOffset());
        } else {
            partition.setStartOffset(logStart);
        }
        // At least so many are deleted; the leader counts the rest. Locked ones can still be accepted.
        long deleted = Math.max(0, partition.getDepth() - partition.getLocked() - (firstUnscanned - logStart));
        long unfinished = partition.getDepth() - deleted;
        long scannedAgeMs = unfinished == 0 ? 0 : partition.getOldestAgeMs();
        return partition
                .setLost(partition.getLost() + deleted)
                .setDepth(unfinished + Math.max(0, unscanned.getLogEndOffset() - firstUnscanned))
                .setOldestAgeMs(Math.max(scannedAgeMs, unscanned.getAgeMs() - Math.max(0, config.delayMs())));
    }

    /** Whether only a search of the log would tell the depth. */
    private boolean startsWithinLog(Entry entry, LagResult log) {
        String reset = config.offsetReset();
        return entry.start() == Start.BY_DURATION
                && log.getAgeMs()
                        > Duration.parse(reset.substring(reset.indexOf(':') + 1))
                                .toMillis();
    }
}
