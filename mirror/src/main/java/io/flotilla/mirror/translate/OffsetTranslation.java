package io.flotilla.mirror.translate;

import com.google.common.collect.Maps;
import io.flotilla.mirror.translate.ReverseLog.Bounds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Commits the positions of stopped groups in a cluster that has a copy of their topics. Blocks its caller.
 *
 * <p>MirrorMaker's own translation cannot be exact, because it keeps at most 64 offset pairs per partition. So the
 * records are paired by their digests, backwards, since only the ends of the two logs are known to correspond.
 */
public final class OffsetTranslation {
    private static final Comparator<TopicPartition> BY_NAME =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    /** An offset that is now committed in the target. */
    public record Translated(String group, String topic, int partition, long sourceOffset, long targetOffset) {}

    /** Without problems, every selected partition has caught up and every selected group is placed. */
    public record Report(List<Translated> offsets, List<String> problems) {}

    private final ClusterClient source;
    private final ClusterClient target;
    private final Predicate<String> topics;
    private final Map<TopicPartition, Bounds> originals = new TreeMap<>(BY_NAME);
    private final Map<String, Map<TopicPartition, OffsetAndMetadata>> groups = new TreeMap<>();
    private final Map<TopicPartition, Alignment.Result> alignments = new HashMap<>();
    private final List<Translated> translated = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private OffsetTranslation(ClusterClient source, ClusterClient target, Predicate<String> topics) {
        this.source = source;
        this.target = target;
        this.topics = topics;
    }

    /**
     * Commits the offsets that it can place exactly, and reports the others. It never writes to the source, and never
     * lowers an offset in the target. The configs are those of Kafka's clients.
     *
     * @param groups null selects all groups, even if there is none
     */
    public static Report run(
            Map<String, String> sourceConfig,
            Map<String, String> targetConfig,
            Predicate<String> topics,
            @Nullable Predicate<String> groups) {
        try (var source = new ClusterClient("source", sourceConfig);
                var target = new ClusterClient("target", targetConfig)) {
            var translation = new OffsetTranslation(source, target, topics);
            translation.translate(groups);
            return new Report(translation.translated, translation.problems);
        }
    }

    private void translate(@Nullable Predicate<String> selectedGroups) {
        if (source.brokers().equals(target.brokers())) {
            problems.add("the source and the target are the same cluster; correct one of the addresses");
            return;
        }
        originals.putAll(source.partitions(topics));
        if (originals.isEmpty()) {
            problems.add("no topic of the source is selected; check the patterns and the user's ACLs");
            return;
        }
        readGroups(selectedGroups);
        alignPartitions();
        Set<String> activeInSource = activeGroups(source);
        Set<String> activeInTarget = activeGroups(target);
        groups.forEach((group, offsets) -> attempt("group " + group, () -> {
            if (activeInSource.contains(group)) {
                problems.add("group " + group + ": has members in the source; stop them");
            } else if (activeInTarget.contains(group)) {
                problems.add("group " + group + ": has members in the target; stop them");
            } else if (!selected(source.offsets(group)).equals(offsets)) {
                problems.add("group " + group + ": is still committing in the source; stop its consumers");
            } else {
                commit(group, offsets);
            }
        }));
    }

    private void readGroups(@Nullable Predicate<String> selection) {
        if (!source.listsEveryGroup()) {
            problems.add("the source may hide groups; grant the user Describe on the cluster");
        }
        List<GroupListing> listed = source.groups().stream()
                .filter(group -> selection == null || selection.test(group.groupId()))
                .toList();
        if (selection != null && listed.isEmpty()) {
            problems.add("no group of the source is selected; check the patterns");
        }
        listed.forEach(group -> attempt("group " + group.groupId(), () -> readGroup(group)));
    }

    private void readGroup(GroupListing group) {
        String id = group.groupId();
        if (group.type().orElse(GroupType.CLASSIC) != GroupType.SHARE) {
            var offsets = source.offsets(id);
            if (offsets.isEmpty() || !selected(offsets).isEmpty()) { // members may not have committed yet
                groups.put(id, selected(offsets));
            }
        } else if (source.sharePartitions(id).stream().anyMatch(originals::containsKey)) {
            problems.add("group " + id + ": is a share group, whose state is not an offset; drain it, then delete it"
                    + " or leave it out of --groups");
        }
    }

    private void alignPartitions() {
        Set<String> names =
                originals.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
        Map<TopicPartition, Bounds> copies = target.partitions(names::contains);
        originals.forEach((partition, bounds) -> attempt(
                "partition " + partition,
                () -> alignments.put(partition, align(partition, bounds, copies.get(partition)))));
        Map<TopicPartition, Bounds> copiesAfter = target.partitions(names::contains);
        Map<TopicPartition, Bounds> originalsAfter = new TreeMap<>(BY_NAME);
        originalsAfter.putAll(source.partitions(topics));
        originalsAfter.forEach((partition, after) -> {
            if (!after.equals(originals.get(partition))) {
                alignments.put(partition, uncopied(partition, "is still changing in the source; stop its producers"));
            } else if (!Objects.equals(copies.get(partition), copiesAfter.get(partition))) {
                alignments.put(partition, uncopied(partition, "is still changing in the target; wait for MirrorMaker"));
            }
            Alignment.Result result = alignments.get(partition);
            if (result != null && result.uncopied() != null) {
                problems.add("partition " + partition + ": " + result.uncopied());
            }
        });
    }

    private Alignment.Result align(TopicPartition partition, Bounds original, @Nullable Bounds copy) {
        if (copy == null) {
            return uncopied(partition, "is not in the target; wait for MirrorMaker, or see its log");
        } else if (original.stable() < original.end()) {
            return uncopied(
                    partition, "has an open transaction at offset " + original.stable() + " of the source; end it");
        } else if (copy.stable() < copy.end()) {
            return uncopied(partition, "has an open transaction at offset " + copy.stable() + " of the target; end it");
        }
        boolean compacted = source.isCompacted(partition.topic());
        return Alignment.of(
                source.read(partition, original, compacted),
                target.read(partition, copy, compacted),
                positions(partition));
    }

    private Alignment.Result uncopied(TopicPartition partition, String reason) {
        return Alignment.Result.ofUncopied(positions(partition), reason);
    }

    private Collection<Long> positions(TopicPartition partition) {
        return groups.values().stream()
                .map(offsets -> offsets.get(partition))
                .filter(Objects::nonNull)
                .map(OffsetAndMetadata::offset)
                .toList();
    }

    private void commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<TopicPartition, OffsetAndMetadata> existing = selected(target.offsets(group));
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        List<Translated> rows = new ArrayList<>();
        offsets.forEach((partition, offset) -> {
            Alignment.Result result = alignments.computeIfAbsent(partition, unread -> uncopied(unread, "unreadable"));
            Long placed = result.placed().get(offset.offset());
            OffsetAndMetadata current = existing.remove(partition);
            String subject = "group " + group + ", offset " + offset.offset() + " of " + partition + ": ";
            if (placed == null) {
                problems.add(subject + result.refused().get(offset.offset()));
            } else if (current != null && current.offset() > placed) {
                problems.add(subject + "translates to " + placed + ", but the target has " + current.offset()
                        + "; delete that offset, unless the group has already moved");
            } else {
                commits.put(partition, new OffsetAndMetadata(placed, offset.metadata())); // leader epochs differ
                rows.add(new Translated(group, partition.topic(), partition.partition(), offset.offset(), placed));
            }
        });
        existing.forEach((partition, offset) -> problems.add("group " + group + ": only the target has an offset for "
                + partition + "; delete that offset, unless the group has already moved"));
        if (!commits.isEmpty()) {
            target.commit(group, commits);
            translated.addAll(rows);
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> selected(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<TopicPartition, OffsetAndMetadata> sorted = new TreeMap<>(BY_NAME);
        sorted.putAll(Maps.filterKeys(offsets, originals::containsKey));
        return sorted;
    }

    /** Kafka before 2.6 lists no states, but rejects the commit for a group with members. */
    private static Set<String> activeGroups(ClusterClient cluster) {
        return cluster.groups().stream()
                .filter(group -> group.groupState()
                        .filter(state -> state != GroupState.EMPTY && state != GroupState.DEAD)
                        .isPresent())
                .map(GroupListing::groupId)
                .collect(Collectors.toSet());
    }

    /** Continues after a failure, except for a timeout, which every later step would wait for too. */
    private void attempt(String subject, Runnable step) {
        try {
            step.run();
        } catch (KafkaException e) {
            if (e.getCause() instanceof TimeoutException) {
                throw new KafkaException(subject + ": " + e.getMessage(), e);
            }
            problems.add(subject + ": " + e.getMessage());
        }
    }
}
