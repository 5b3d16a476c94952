package io.flotilla.server.backup.topic;

import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.server.backup.BucketBackup;
import io.flotilla.server.backup.BucketBackup.Entry;
import io.flotilla.server.retention.RetentionRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Searches the checkpoints before the chosen one for records that the topic lost early: to delete-records, or to rules
 * that are stricter than it had before. One thread; methods block, and throw if an object is missing or corrupt.
 */
final class LossSearch {
    /** The search for deletions stops after this many checkpoints. A bisection of a day's takes 11. */
    private static final int READS_MAX = 48;

    private final BucketBackup bucket;
    private final TopicId id;

    /** Oldest first; the last is the chosen one. */
    private final List<Entry> history;

    private final Map<Integer, Version> versions = new HashMap<>();
    private final Version chosen;

    /**
     * @param before the last checkpoint that has the lost records
     * @param missing what the chosen one lacks, as the end of a sentence
     */
    record Loss(Entry before, String missing) {}

    private record Extent(long start, long end, long bytes) {}

    /**
     * The topic in one checkpoint.
     *
     * @param logs by partition; empty if the checkpoint lacks the topic or its records
     * @param compacted whether its policy compacts, or once did
     */
    private record Version(List<Extent> logs, RetentionRules rules, boolean compacted) {
        static final Version ABSENT = new Version(List.of(), RetentionRules.KEEP_ALL, false);

        static Version of(SavedTopic topic) {
            List<SavedLog> logs = topic.logs(topic.image().name());
            if (logs.stream().anyMatch(SavedLog::getExcluded)) {
                return ABSENT;
            }
            RetentionRules rules = topic.rules();
            return new Version(
                    topic.partitions(Map.of()).stream()
                            .map(log -> new Extent(log.start(), log.end(), log.sizeBytes()))
                            .toList(),
                    rules,
                    rules.compacts() || logs.stream().anyMatch(log -> log.getCleanedOffset() > log.getStartOffset()));
        }

        long startSum() {
            return logs.stream().mapToLong(Extent::start).sum();
        }

        /** How many offsets of the partition this version has below the later one's start. */
        long lostIn(Version later, int partition) {
            Extent log = logs.get(partition);
            return partition >= later.logs.size()
                    ? 0
                    : Math.max(0, Math.min(log.end, later.logs.get(partition).start) - log.start);
        }

        long lostIn(Version later) {
            long offsets = 0;
            for (int partition = 0; partition < logs.size(); partition++) {
                offsets += lostIn(later, partition);
            }
            return offsets;
        }
    }

    /** Two indexes of the history, and how far the start offsets moved between them. */
    private record Span(int from, int to, long moved) {}

    LossSearch(BucketBackup bucket, SavedTopic topic) {
        Entry last = topic.checkpoint().entry();
        this.bucket = bucket;
        this.id = topic.image().id();
        this.chosen = Version.of(topic);
        this.history = new ArrayList<>(bucket.list().stream()
                .filter(entry -> entry.keys().equals(last.keys())
                        && entry.key().number() < last.key().number())
                .toList());
        history.add(last);
        versions.put(history.size() - 1, chosen);
    }

    /** Empty unless the topic, while it had records, changed to a policy that compacts. */
    Optional<Loss> compaction() {
        if (!chosen.compacted || version(0).compacted) {
            return Optional.empty();
        }
        int before = 0;
        for (int after = history.size() - 1; after - before > 1; ) {
            int middle = (before + after) / 2;
            if (version(middle).compacted) {
                after = middle;
            } else {
                before = middle;
            }
        }
        return version(before).logs.stream().anyMatch(log -> log.end > log.start)
                ? Optional.of(new Loss(history.get(before), "may lack records, because compaction was turned on"))
                : Optional.empty();
    }

    /** Narrows down the largest moves of the start offsets first. Of several losses, returns the largest. */
    Optional<Loss> deletion() {
        if (chosen.startSum() == 0) {
            return Optional.empty();
        }
        var spans = new PriorityQueue<>(Comparator.comparingLong(Span::moved).reversed());
        spans.add(span(0, history.size() - 1));
        Optional<Loss> loss = Optional.empty();
        long largest = 0;
        while (!spans.isEmpty() && spans.element().moved > 0 && versions.size() < READS_MAX) {
            Span span = spans.remove();
            long lost = version(span.from).lostIn(chosen);
            if (span.to - span.from > 1) {
                spans.add(span(span.from, (span.from + span.to) / 2));
                spans.add(span((span.from + span.to) / 2, span.to));
            } else if (lost > largest && isEarlyDeletionAfter(span.from)) {
                largest = lost;
                loss = Optional.of(new Loss(
                        history.get(span.from),
                        "lacks up to " + lost + " records that were deleted before their time"));
            }
        }
        return loss;
    }

    private Span span(int from, int to) {
        return new Span(from, to, version(to).startSum() - version(from).startSum());
    }

    /** Judges by the newest deleted record of the partition that lost most. A queue deletes its finished jobs. */
    private boolean isEarlyDeletionAfter(int index) {
        Version before = version(index);
        Version after = version(index + 1);
        int worst = 0;
        for (int partition = 1; partition < before.logs.size(); partition++) {
            worst = before.lostIn(after, partition) > before.lostIn(after, worst) ? partition : worst;
        }
        long lost = before.lostIn(after, worst);
        if (lost == 0 || !before.rules.retainingGroups().isEmpty()) {
            return false;
        }
        RetentionRules rules = loosestRulesUntil(index);
        if (rules.bytes() >= 0 && after.logs.get(worst).bytes >= rules.bytes()) {
            return false;
        } else if (rules.ms() < 0) {
            return true;
        }
        int partition = worst;
        long chosenMs = history.get(history.size() - 1).key().timeMs();
        return load(index).stream()
                .flatMapToLong(
                        topic -> topic
                                .partitions(Map.of())
                                .get(partition)
                                .timeMsFrom(before.logs.get(partition).start + lost - 1)
                                .stream())
                .anyMatch(timeMs -> chosenMs - timeMs <= rules.ms());
    }

    /** The checkpoint before a loss may already have the config that caused it. */
    private RetentionRules loosestRulesUntil(int index) {
        RetentionRules rules = version(index).rules;
        if (!version(0).logs.isEmpty()) {
            return rules.loosest(version(0).rules);
        }
        for (int back = 1; back < index && !version(index - back).logs.isEmpty(); back *= 2) {
            rules = rules.loosest(version(index - back).rules);
        }
        return rules;
    }

    private Version version(int index) {
        return versions.computeIfAbsent(
                index, same -> load(index).map(Version::of).orElse(Version.ABSENT));
    }

    private Optional<SavedTopic> load(int index) {
        try {
            BucketBackup.Loaded saved = bucket.load(history.get(index));
            return saved.image()
                    .topics()
                    .withId(id)
                    .filter(topic -> !topic.isRestoring())
                    .map(topic -> new SavedTopic(bucket, saved, topic, false));
        } catch (RuntimeException e) {
            if (bucket.list().contains(history.get(index))) {
                throw e;
            }
            return Optional.empty(); // it has just expired
        }
    }
}
