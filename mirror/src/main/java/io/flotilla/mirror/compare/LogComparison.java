package io.flotilla.mirror.compare;

import com.google.common.collect.Maps;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.MirrorLog;
import io.flotilla.proto.v1.MirrorPartition;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Compares the source's logs with their copies. */
public record LogComparison(Progress here, Findings findings) {
    private static final String COPY_AGAIN =
            "until the topic is promoted, you can delete it here to copy what the source has now";

    /** Reports what this cluster knows about a topic without the source. */
    public void checkCopy(TopicImage topic) {
        String name = topic.name();
        checkTombstones(topic);
        topic.mirror()
                .orElseThrow()
                .stopped()
                .forEach((number, reason) -> findings.difference(
                        Difference.STOPPED.of(name),
                        "partition " + name + "-" + number,
                        // The stored advice to delete the topic must not outlive a forced promotion.
                        "it is stopped: " + reason.replaceFirst("; to copy the topic again.*", ""),
                        "keep the copy if it has records that the source has lost; " + COPY_AGAIN));
        long expiring = partitions(topic).stream()
                .flatMap(partition -> here.log(partition).stream())
                .mapToLong(log -> Math.max(0, log.getRetainedOffset() - log.getStartOffset()))
                .sum();
        if (topic.isMirrored() && expiring > 0) {
            findings.note(
                    "topic " + name,
                    expiring + " offsets are beyond its retention, which applies here from the promotion on",
                    "the source will delete them too; raise retention.ms or retention.bytes to keep them");
        }
    }

    /** Below feature level 16, only a leader knows. */
    void checkTombstones(TopicImage topic) {
        if (topic.mirror().orElseThrow().mayLackTombstones()
                || partitions(topic).stream()
                        .anyMatch(each -> here.partition(topic, each.number()).getMayLackTombstones())) {
            findings.difference(
                    Difference.TOMBSTONES.of(topic.name()),
                    "topic " + topic.name(),
                    "its copy fell behind by more than delete.retention.ms, so it may keep"
                            + " keys that the source has deleted",
                    topic.isMirrored() ? COPY_AGAIN : "compare its keys with the source's, and delete the others");
        }
    }

    /** Reports the records after a group's offset that this cluster may have cleaned, or is about to delete. */
    void checkUnread(String group, PartitionName partition, long offset) {
        here.log(partition)
                .filter(log -> log.getStartOffset() < offset && offset < log.getTombstonesOffset())
                .ifPresent(log -> findings.difference(
                        Difference.TOMBSTONES.of(partition.topic()),
                        "partition " + partition,
                        "group " + group + " has not read " + offsets(offset, log.getTombstonesOffset())
                                + ", where this cluster may have removed tombstones that the source still has",
                        "let the group catch up in the source, or rebuild its state from the earliest offset"));
        here.log(partition)
                .filter(log -> Math.max(offset, log.getStartOffset()) < log.getRetainedOffset())
                .ifPresent(log -> findings.difference(
                        Difference.RETENTION.of(partition.topic()),
                        "partition " + partition,
                        "group " + group + " has not read "
                                + offsets(Math.max(offset, log.getStartOffset()), log.getRetainedOffset())
                                + ", which retention deletes here after the promotion",
                        "let the group catch up, or raise retention.ms or retention.bytes: in the"
                                + " source before the promotion, or here right after it"));
    }

    /** For a forced promotion: reports how far a mirrored topic was behind when the source last responded. */
    public void compareLastKnown(TopicImage topic) {
        for (PartitionName partition : partitions(topic)) {
            long end = here.end(partition);
            long sourceEnd = here.partition(topic, partition.number()).getSourceEndOffset();
            if (end < 0 || end < sourceEnd) {
                records(
                        partition,
                        end < 0
                                ? "its leader here has not reported what it copied"
                                : "the copy lacks at least " + offsets(end, sourceEnd),
                        "if the source returns, repeat --promote without --force");
            }
        }
    }

    /** For the mirror's deletion, after which nothing can list the records that were left in the source. */
    public void noteUnverified(TopicImage topic) {
        if (topic.mirror().orElseThrow().promotedEndOffsetSum().orElse(-1) >= 0) {
            return;
        }
        for (PartitionName partition : partitions(topic)) {
            long end = here.end(partition);
            findings.note(
                    "partition " + partition,
                    end < 0
                            ? "it is not known which of the source's records were copied"
                            : "the source's records from offset " + end + " on, if it has any, may be missing here",
                    "unless --promote without --force has listed them, check the source before you remove it");
        }
    }

    /**
     * Reports the mirrored partitions that have grown, and returns whether there are any.
     *
     * @param settledEnds the first end offset without an open transaction that each partition had
     */
    public boolean checkGrowth(Map<PartitionName, Long> settledEnds, Map<PartitionName, Source.Log> source) {
        var grown = Maps.filterEntries(
                source,
                entry -> here.isCopying(entry.getKey())
                        && settledEnds.getOrDefault(entry.getKey(), Long.MAX_VALUE)
                                < entry.getValue().end());
        grown.forEach((partition, log) -> records(
                partition,
                "producers are still writing to the source, whose end offset went from " + settledEnds.get(partition)
                        + " to " + log.end(),
                "stop them"));
        return !grown.isEmpty();
    }

    /**
     * Returns whether a copy is behind, and can catch up by itself.
     *
     * @param earlier the source's logs from before this cluster was read; its retention keeps running
     */
    public boolean compare(
            Source.Topic original, Map<PartitionName, Source.Log> earlier, Map<PartitionName, Source.Log> source) {
        TopicImage topic = here.topics().get(original.name());
        if (topic == null) {
            findings.failed("topic " + original.name(), "it was deleted here");
            return true;
        }
        Map<PartitionName, Source.Log> logs =
                Maps.toMap(original.partitions(), each -> Objects.requireNonNull(source.get(each)));
        if (!topic.isMirrored()) {
            comparePromoted(topic, logs);
            return false;
        }
        if (logs.size() > topic.partitions().size()) {
            findings.difference(
                    Difference.TOPIC.of(topic.name()),
                    "topic " + topic.name(),
                    "it has " + topic.partitions().size() + " of the source's " + logs.size() + " partitions",
                    "wait until they are added");
        }
        boolean behind = false;
        for (var entry : Maps.filterKeys(logs, here::isCopying).entrySet()) {
            long earlierStart =
                    earlier.getOrDefault(entry.getKey(), entry.getValue()).start();
            behind |= !isCaughtUp(topic, entry.getKey(), earlierStart, entry.getValue());
        }
        return behind;
    }

    private boolean isCaughtUp(TopicImage topic, PartitionName partition, long earlierStart, Source.Log source) {
        if (source.stable() < source.end()) {
            findings.difference(
                    Difference.TRANSACTION.of(topic.name()),
                    "partition " + partition,
                    "the source has an open transaction at offset " + source.stable() + ", which holds back "
                            + offsets(source.stable(), source.end()),
                    "commit or abort it, or wait for its timeout");
        }
        MirrorPartition copy = here.partition(topic, partition.number());
        MirrorLog log = here.log(partition).orElse(null);
        long end = here.end(partition);
        if (!copy.getError().isEmpty()) {
            records(partition, copy.getError(), "repeat the promotion once it is copying");
        } else if (copy.getSourceEndOffset() < 0) {
            records(partition, "its leader has not yet compared it with the source", "repeat the promotion");
        } else if (end != source.stable()) {
            records(
                    partition,
                    "it is copied up to offset " + end + " of " + source.stable(),
                    "wait until the lag is 0, or raise the throttle");
        } else if (log == null) {
            findings.difference(
                    Difference.RETENTION.of(topic.name()),
                    "partition " + partition,
                    "its leader has not reported what retention deletes",
                    "repeat the promotion");
        } else if (log.getStartOffset() < Math.min(earlierStart, end)) {
            records(
                    partition,
                    "it still has " + offsets(log.getStartOffset(), source.start()) + ", which the source has deleted",
                    "repeat the promotion");
        } else {
            // A queue deletes its finished jobs in either cluster.
            if (log.getStartOffset() > source.start()
                    && Queues.retainingGroups(topic.configs()).isEmpty()) {
                findings.difference(
                        Difference.RETENTION.of(topic.name()),
                        "partition " + partition,
                        "this cluster has deleted " + offsets(source.start(), log.getStartOffset())
                                + ", which the source has",
                        COPY_AGAIN);
            }
            return true;
        }
        return false;
    }

    private void comparePromoted(TopicImage topic, Map<PartitionName, Source.Log> source) {
        String name = topic.name();
        String remedy = "unless they were copied back from here, stop the source's producers, and send those"
                + " records here; then accept the difference";
        String stopped = Difference.STOPPED.of(name);
        long sum = topic.mirror().orElseThrow().promotedEndOffsetSum().orElseThrow();
        String records = sum < 0 && findings.accepts(stopped) ? stopped : Difference.RECORDS.of(name);
        source.forEach((partition, log) -> {
            long end = here.end(partition);
            String transaction = Difference.TRANSACTION.of(name);
            if (end >= 0 && end < log.end()) {
                findings.difference(
                        end == log.stable() && findings.accepts(transaction) ? transaction : records,
                        "partition " + partition,
                        "only the source has " + offsets(end, log.end()),
                        remedy);
            } else if (end > log.end()) {
                findings.difference(
                        records,
                        "partition " + partition,
                        "the source has lost " + offsets(log.end(), end)
                                + ", so its last records may differ from the copy's",
                        "compare them");
            }
        });
        if (source.keySet().stream().allMatch(partition -> here.end(partition) >= 0)) {
            return;
        }
        // Feature level 15 stores only the sum.
        long added = source.values().stream().mapToLong(Source.Log::end).sum() - sum;
        if (sum < 0) {
            findings.difference(
                    records,
                    "topic " + name,
                    "it is not known where its copy ended at the forced promotion",
                    "compare the source's last records with the copy");
        } else if (added > 0) {
            findings.difference(
                    records,
                    "topic " + name,
                    added + " offsets were written to the source after its promotion",
                    remedy);
        }
    }

    private void records(PartitionName partition, String problem, String remedy) {
        findings.difference(Difference.RECORDS.of(partition.topic()), "partition " + partition, problem, remedy);
    }

    public static List<PartitionName> partitions(TopicImage topic) {
        return PartitionName.all(topic.name(), topic.partitions().size());
    }

    /** @param end exclusive */
    static String offsets(long start, long end) {
        return end == start + 1 ? "offset " + start : "the " + (end - start) + " offsets " + start + " to " + (end - 1);
    }
}
