package io.flotilla.server.retention;

import io.flotilla.client.Admin;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.Queues;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * Counts the records that retention rules would delete, and the groups that have not read them. The counts are of
 * offsets, so they include transaction markers and compacted records. One thread; methods block, and throw a
 * FlotillaException if a partition is offline.
 */
public final class ExpiryPreview {
    private static final long HOUR_MS = 3_600_000;

    private final Admin admin;
    private final long nowMs;
    private final boolean withNextHour;
    private final GroupPositions groups;

    /**
     * @param withNextHour also counts the records that expire within an hour. That covers every record if a retention
     *     of up to 41 days is given in seconds by mistake
     * @param notes receives each reason why groups may be missing, once
     */
    public ExpiryPreview(Admin admin, long nowMs, boolean withNextHour, Consumer<String> notes) {
        this.withNextHour = withNextHour;
        this.admin = admin;
        this.nowMs = nowMs;
        this.groups = new GroupPositions(admin, notes);
    }

    /** The users' topics that the caller may describe, by name. */
    public static List<TopicDescription> topics(Admin admin) {
        return new TreeMap<>(admin.describeTopics())
                .values().stream()
                        .filter(topic -> InternalTopic.named(topic.name()).isEmpty())
                        .toList();
    }

    /**
     * Describes what the topic loses.
     *
     * @param rulesOn by broker id. Any replica can lead, so the strictest counts
     * @param lines receives nothing if it loses no record
     */
    public void describe(TopicDescription topic, IntFunction<RetentionRules> rulesOn, Consumer<String> lines) {
        Map<RetentionRules, List<TopicPartition>> byRules = new LinkedHashMap<>();
        topic.partitions()
                .forEach(partition -> partition.replicas().stream()
                        .map(rulesOn::apply)
                        .reduce(RetentionRules::strictest)
                        .filter(rules -> !rules.keepsAll())
                        .ifPresent(rules -> byRules.computeIfAbsent(rules, first -> new ArrayList<>())
                                .add(new TopicPartition(topic.name(), partition.partition()))));
        var loss = new Loss(topic, line -> lines.accept(topic.name() + ": " + line));
        byRules.forEach(loss::add);
        loss.describeUnread();
    }

    /** What one topic loses. */
    private final class Loss {
        private final TopicDescription topic;
        private final Consumer<String> lines;
        private final Map<TopicPartition, Long> starts = new TreeMap<>();

        /** The records below these offsets are at stake. */
        private final Map<TopicPartition, Long> cuts = new TreeMap<>();

        /** The same, once the retaining groups have finished their records. */
        private final Map<TopicPartition, Long> finalCuts = new TreeMap<>();

        private final Set<String> retaining = new HashSet<>();

        Loss(TopicDescription topic, Consumer<String> lines) {
            this.topic = topic;
            this.lines = lines;
        }

        void add(RetentionRules rules, List<TopicPartition> partitions) {
            for (TopicPartition partition : partitions) {
                if (topic.partitions().get(partition.partition()).leader() < 0) { // a look-up would wait for it
                    throw FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, partition + " is offline")
                            .exception();
                }
            }
            retaining.addAll(rules.retainingGroups());
            starts.putAll(offsets(partitions, OffsetSpec.earliest()));
            Map<TopicPartition, Long> ends = offsets(partitions, OffsetSpec.latest());
            String what = rules.retainingGroups().isEmpty() ? " records" : " finished jobs";
            if (rules.ms() >= 0 && rules.ms() <= nowMs) {
                String limit = "retention.ms=" + rules.ms();
                long old = cut(firstSince(nowMs - rules.ms(), ends), rules);
                report("up to ", old, what + " are older than " + limit);
                if (withNextHour) {
                    // A timestamp in the future does not delay expiry.
                    var kept = rules.ms() <= HOUR_MS ? ends : firstSince(nowMs + HOUR_MS - rules.ms(), ends);
                    report(
                            "up to ",
                            cut(kept, rules) - old,
                            (old > 0 ? " more" : "") + what + " will expire within an hour under " + limit);
                }
            }
            if (rules.bytes() >= 0) {
                Map<TopicPartition, Long> sizes = leaderSizes();
                Map<TopicPartition, Long> kept = new TreeMap<>(ends);
                kept.replaceAll((partition, end) -> {
                    long size = Math.max(1, sizes.getOrDefault(partition, Long.MAX_VALUE));
                    double share = Math.min(1, (double) rules.bytes() / (double) size);
                    return end - Math.round(share * (double) (end - start(partition)));
                });
                boolean known = sizes.keySet().containsAll(partitions);
                report(
                        known ? "about " : "up to ",
                        cut(kept, rules),
                        what + " exceed retention.bytes=" + rules.bytes() + (known ? "" : " (their size is unknown)"));
            }
            if (rules.compacts()) {
                report(
                        "of ",
                        cut(ends, rules),
                        what + ", compaction keeps only the last of each key, and none without a key");
            }
        }

        private long start(TopicPartition partition) {
            return starts.getOrDefault(partition, 0L);
        }

        /** The first offsets with at least this timestamp, or else the ends. */
        private Map<TopicPartition, Long> firstSince(long timestampMs, Map<TopicPartition, Long> ends) {
            Map<TopicPartition, Long> kept = new TreeMap<>(ends);
            offsets(List.copyOf(ends.keySet()), OffsetSpec.forTimestamp(timestampMs))
                    .forEach((partition, first) ->
                            kept.computeIfPresent(partition, (same, end) -> first < 0 ? end : first));
            return kept;
        }

        /** Returns the number of records below these offsets that no group retains. */
        private long cut(Map<TopicPartition, Long> firstKept, RetentionRules rules) {
            long records = 0;
            for (var kept : firstKept.entrySet()) {
                long offset = Math.min(kept.getValue(), firstRetained(rules, kept.getKey()));
                records += Math.max(0, offset - start(kept.getKey()));
                cuts.merge(kept.getKey(), offset, Math::max);
                finalCuts.merge(kept.getKey(), kept.getValue(), Math::max);
            }
            return records;
        }

        private long firstRetained(RetentionRules rules, TopicPartition partition) {
            List<String> queue = List.of(topic.name());
            boolean becomesQueue = rules.retainingGroups().containsAll(queue)
                    && !Queues.retainingGroups(topic.configs()).containsAll(queue);
            return becomesQueue && groups.firstUnfinished(queue, partition) == Long.MAX_VALUE
                    ? start(partition)
                    : groups.firstUnfinished(rules.retainingGroups(), partition);
        }

        private void report(String before, long records, String after) {
            if (records > 0) {
                lines.accept(before + records + after);
            }
        }

        /** Empty without Describe on the cluster. */
        private Map<TopicPartition, Long> leaderSizes() {
            Map<Integer, Integer> leaders = topic.partitions().stream()
                    .collect(Collectors.toMap(partition -> partition.partition(), partition -> partition.leader()));
            Map<TopicPartition, Long> sizes = new TreeMap<>();
            try {
                for (var broker : admin.describeLogDirs(List.of(), List.of(topic.name()))) {
                    broker.dirs().stream()
                            .flatMap(directory -> directory.replicas().stream())
                            .filter(log ->
                                    !log.future() && leaders.getOrDefault(log.partition(), -1) == broker.brokerId())
                            .forEach(log -> sizes.put(
                                    new TopicPartition(topic.name(), log.partition()),
                                    log.sizeBytes() + log.remoteBytes()));
                }
            } catch (FlotillaException unavailable) {
                return Map.of();
            }
            return sizes;
        }

        void describeUnread() {
            if (unread(finalCuts, Map.of()) == 0) {
                return;
            }
            groups.readersOf(topic.name()).forEach((group, positions) -> {
                String subject = "group " + group + " has not read ";
                long atOnce = unread(cuts, positions);
                report(subject, atOnce, " of them");
                if (!retaining.contains(group)) {
                    long later = unread(finalCuts, positions) - atOnce;
                    report(subject, later, " jobs that will be deleted as soon as they are finished");
                }
            });
        }

        private long unread(Map<TopicPartition, Long> below, Map<TopicPartition, Long> positions) {
            long records = 0;
            for (var cut : below.entrySet()) {
                long next = Math.max(start(cut.getKey()), positions.getOrDefault(cut.getKey(), 0L));
                records += Math.max(0, cut.getValue() - next);
            }
            return records;
        }
    }

    private Map<TopicPartition, Long> offsets(List<TopicPartition> partitions, OffsetSpec spec) {
        return admin.listOffsets(partitions.stream().collect(Collectors.toMap(partition -> partition, any -> spec)));
    }
}
