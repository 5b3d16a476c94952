package io.flotilla.mirror.compare;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareOrigin;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares a share group in the two clusters, for the partitions that {@code groups} covers: by its whole state if both
 * can copy that, and otherwise by its start offsets.
 */
public final class ShareGroupComparison {
    public static final String DRAIN = "let the group finish its records before the promotion; their states are"
            + " copied only between Flotilla clusters at feature level "
            + FeatureRange.MIRRORED_SHARE_STATE;

    private static final ShareHead NONE = ShareHead.getDefaultInstance();

    private final GroupComparison groups;
    private final Findings findings;

    /** By their ids in both clusters. */
    private final Map<ByteString, String> topicNames = new LinkedHashMap<>();

    private final Map<String, String> queuesByDeadLetterGroup = new TreeMap<>();

    /**
     * A share partition to copy again, or to delete if the source has no state of it.
     *
     * @param previous its head here; the default instance if it has none
     */
    public record Change(
            PartitionName partition, SharePosition here, SharePosition source, ShareHead previous, long end) {}

    public ShareGroupComparison(GroupComparison groups, Findings findings) {
        this.groups = groups;
        this.findings = findings;
        groups.progress().topics().forEach((name, topic) -> {
            topicNames.put(Ids.bytes(topic.id()), name);
            queuesByDeadLetterGroup.put(Queues.deadLetters(name), name);
            topic.mirror().flatMap(TopicMirror::sourceId).ifPresent(id -> topicNames.put(Ids.bytes(id), name));
        });
    }

    public GroupComparison groups() {
        return groups;
    }

    /** The heads of the covered partitions, in either cluster's state. */
    public Map<PartitionName, ShareHead> heads(ExportedShareState state) {
        Map<PartitionName, ShareHead> heads = new TreeMap<>();
        state.getSlicesList().forEach(slice -> heads.put(name(slice.getFrom()), slice.getHead()));
        return Maps.filterKeys(heads, groups::covers);
    }

    /** {@code here} must be read before the slices that replace it, so that an outdated copy is rejected. */
    public List<Change> compareStates(String group, ExportedShareState here, ExportedShareState source) {
        Map<PartitionName, ShareHead> copies = heads(here);
        Map<PartitionName, ShareHead> originals = heads(source);
        List<Change> changes = new ArrayList<>();
        for (PartitionName partition : Sets.union(originals.keySet(), copies.keySet())) {
            ShareHead copy = copies.getOrDefault(partition, NONE);
            ShareHead original = originals.getOrDefault(partition, NONE);
            long end = groups.progress().end(partition);
            if (!groups.isCopied(partition)) {
                if (!original.equals(NONE)
                        && (copy.hasOrigin() ? isUsedSince(copy.getOrigin(), original) : next(original) > next(copy))) {
                    reportUsedSince(group, partition);
                }
            } else if (end < 0) {
                findings.failed(
                        Difference.JOBS.of(group), "group " + group, "one of its partitions has no leader here");
            } else if (!isCopyOf(copy, original)
                    || next(copy) < Math.min(end, next(original))
                    || copy.getLeaderEpoch()
                            < topic(partition)
                                    .partitions()
                                    .get(partition.number())
                                    .leaderEpoch()) {
                TopicImage topic = topic(partition);
                TopicId sourceId = topic.mirror().flatMap(TopicMirror::sourceId).orElseThrow();
                changes.add(new Change(
                        partition, position(topic.id(), partition, 0), position(sourceId, partition, 0), copy, end));
            }
        }
        return changes;
    }

    /** A queue's leader loads and writes its state even without a worker, which is no use. */
    private static boolean isUsedSince(ShareOrigin copied, ShareHead original) {
        return copied.getPartial()
                || !copied.getBaseEpochsList().contains(original.getBaseEpoch())
                || copied.getClientWrites() != original.getProgress().getClientWrites();
    }

    private static boolean isCopyOf(ShareHead copy, ShareHead original) {
        return copy.hasOrigin()
                && !copy.getOrigin().getPartial()
                && copy.getOrigin().getStateEpoch() == original.getStateEpoch()
                && copy.getOrigin().getWriteNumber() == original.getWriteNumber();
    }

    /** Returns the redrive positions to store, after the states that hold the redriven records. */
    public List<SharePosition> compareRedrives(ExportedShareState here, ExportedShareState source) {
        Map<PartitionName, Long> stored = new TreeMap<>();
        here.getRedrivenList().forEach(position -> stored.put(name(position), position.getOffset()));
        List<SharePosition> changes = new ArrayList<>();
        for (SharePosition position : source.getRedrivenList()) {
            PartitionName partition = name(position);
            long wanted = Math.min(position.getOffset(), groups.progress().end(partition));
            if (groups.isCopied(partition) && wanted > stored.getOrDefault(partition, 0L)) {
                changes.add(position(topic(partition).id(), partition, wanted));
            }
        }
        return changes;
    }

    /**
     * The partitions to which the source may have moved jobs since the previous copy: those of the dead-letter topic,
     * or of the queue after a redrive. Finishing such a job here before its new record is copied could lose it.
     */
    public List<PartitionName> movedTo(String group, String deadLetterTopic, Change change, ShareHead original) {
        boolean failed = original.getProgress().getDeadLettered()
                != change.previous().getProgress().getDeadLettered();
        String redrivenTo = next(original) > 0 ? queuesByDeadLetterGroup.getOrDefault(group, "") : "";
        return Stream.of(failed ? deadLetterTopic : "", redrivenTo)
                .distinct()
                .flatMap(name -> Stream.ofNullable(groups.progress().topics().get(name)))
                .flatMap(topic -> LogComparison.partitions(topic).stream())
                .filter(groups::isCopied)
                .toList();
    }

    /** Reports what the group loses even with the source's state, which {@code here} describes. */
    public void checkCopy(String group, Map<PartitionName, SharePartitionDescription> here, boolean promotion) {
        Maps.filterKeys(here, groups::isCopied).forEach((partition, state) -> {
            checkUnread(group, partition, state.getStartOffset());
            if (promotion && state.getLocked() > 0) {
                report(
                        group,
                        state.getLocked() + " jobs of " + partition
                                + " are locked in the source, and run again here once their locks expire",
                        "if they are still running, let them finish and receive no more there;"
                                + " otherwise accept the difference");
            }
        });
    }

    /** Returns the start offsets to store. {@code source} must be read after the ends of the copies. */
    public List<CopiedOffset> compareStarts(
            String group, Map<PartitionName, Long> here, Map<PartitionName, Source.ShareStart> source) {
        List<CopiedOffset> changes = new ArrayList<>();
        Maps.filterKeys(source, groups::covers).forEach((partition, start) -> {
            long previous = here.getOrDefault(partition, -1L);
            long end = groups.progress().end(partition);
            // A stored start offset can trail the last acknowledgements.
            long wanted = start.unfinished().equals(Optional.of(0L)) ? end : Math.min(start.offset(), end);
            if (groups.isCopied(partition) && end >= 0) {
                checkStart(group, partition, start, Math.max(wanted, previous));
                if (wanted > previous) {
                    changes.add(groups.change(partition, previous, wanted).build());
                }
            } else if (wanted > previous) {
                reportUsedSince(group, partition);
            }
        });
        checkOnlyHere(group, Sets.difference(here.keySet(), source.keySet()));
        return changes;
    }

    /** Reports the copied ones among the partitions of which only this cluster has a state. */
    public void checkOnlyHere(String group, Set<PartitionName> partitions) {
        for (PartitionName partition : Sets.filter(partitions, groups::isCopied)) {
            String command = "run flotilla share-groups --group " + group + " --topic " + partition.topic();
            // The state of a group that retains the topic cannot be deleted.
            boolean retains = Queues.retainingGroups(topic(partition).configs()).contains(group);
            report(
                    group,
                    "only this cluster reports a start offset for " + partition + ", so it may skip or repeat jobs",
                    retains
                            ? command + ":" + partition.number()
                                    + " --reset-offsets --to-earliest --execute here, and accept the difference"
                            : command + " --delete-offsets here");
        }
    }

    /** @param from every record from this offset on is delivered here */
    private void checkStart(String group, PartitionName partition, Source.ShareStart source, long from) {
        long end = groups.progress().end(partition);
        checkUnread(group, partition, from);
        if (source.offset() < from && source.unfinished().orElse(Long.MAX_VALUE) > Math.max(0, end - from)) {
            report(
                    group,
                    "it is further here than in the source, and skips " + LogComparison.offsets(source.offset(), from)
                            + " of " + partition,
                    "reset it here to deliver those records again");
        } else if (source.unfinished().orElse(0L) < end - from) {
            report(
                    group,
                    "up to " + (end - from - source.unfinished().orElse(0L)) + " finished jobs run again, among "
                            + LogComparison.offsets(from, end) + " of " + partition,
                    DRAIN);
        } else if (from < end) {
            findings.note(
                    "group " + group,
                    "its unfinished jobs lose their delivery counts and back-offs, and their delays may start again",
                    DRAIN);
        }
    }

    /** Reports how the configs of a group that keeps its own differ from the {@code wanted} overrides. */
    public void compareConfigs(String group, Map<String, String> wanted, MetadataImage image) {
        var defaults = image.brokerConfigs().groupDefaults();
        for (GroupConfigKey key : GroupConfigKey.values()) {
            String here = key.valueIn(defaults.plusAll(image.groupOverrides(group)));
            String source = key.valueIn(defaults.plusAll(wanted));
            if (!here.equals(source)) {
                findings.difference(
                        Difference.CONFIG.of(group),
                        "group " + group,
                        key.key() + " is '" + here + "' here"
                                + (wanted.containsKey(key.key()) ? " and '" + source + "'" : ", but not")
                                + " in the source",
                        "change it here with 'flotilla configs', or accept the difference if you meant it");
            }
        }
    }

    /** Reports the mirrored queues without a dead-letter topic, which takes no request to the source. */
    public static Findings checkQueues(Mirror mirror, MetadataImage image) {
        var found = new Findings();
        new TopicComparison(mirror, image).copies().forEach((name, topic) -> {
            if (topic.isMirrored()
                    && Queues.isQueue(topic)
                    && image.shareGroupConfig(name).deadLetterTopic().isEmpty()) {
                found.difference(
                        Difference.CONFIG.of(name),
                        "group " + name,
                        "it has no dead-letter topic here, so failed jobs would wait in the queue",
                        "add " + Queues.deadLetters(name) + " to the mirror, or set "
                                + GroupConfigKey.ERRORS_DEADLETTERQUEUE_TOPIC_NAME.key() + " after the promotion");
            }
        });
        return found;
    }

    /** For a promotion: reports a group whose state in the source can still change. */
    public void checkStopped(Source.Group group) {
        if (group.hasMembers().orElse(true)) {
            GroupComparison.reportMembers(group.id(), findings);
        }
    }

    private void checkUnread(String group, PartitionName partition, long offset) {
        if (!Queues.retainingGroups(topic(partition).configs()).contains(group)) {
            new LogComparison(groups.progress(), findings).checkUnread(group, partition, offset);
        }
    }

    private void reportUsedSince(String group, PartitionName partition) {
        String members = Difference.MEMBERS.of(group);
        findings.difference(
                findings.accepts(members) ? members : Difference.JOBS.of(group),
                "group " + group,
                "it has used " + partition
                        + " in the source since its state was copied, so jobs may run in both clusters",
                "its state cannot be copied after the promotion; once nothing receives jobs in the source,"
                        + " accept the difference");
    }

    private void report(String group, String problem, String remedy) {
        findings.difference(Difference.JOBS.of(group), "group " + group, problem, remedy);
    }

    private TopicImage topic(PartitionName partition) {
        return Objects.requireNonNull(groups.progress().topics().get(partition.topic()));
    }

    /** A topic outside the mirror has an empty name. */
    private PartitionName name(SharePosition position) {
        return new PartitionName(topicNames.getOrDefault(position.getTopicId(), ""), position.getPartition());
    }

    private static SharePosition position(TopicId topic, PartitionName partition, long offset) {
        return SharePosition.newBuilder()
                .setTopicId(Ids.bytes(topic))
                .setPartition(partition.number())
                .setOffset(offset)
                .build();
    }

    private static long next(ShareHead head) {
        return head.getProgress().getNextOffset();
    }
}
