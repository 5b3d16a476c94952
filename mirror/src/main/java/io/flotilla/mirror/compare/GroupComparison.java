package io.flotilla.mirror.compare;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.compare.GroupOffsets.Offset;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares a consumer group in the two clusters. An offset is corrected if the source's is later, or if it is only a
 * copy. Any other difference is reported: a consumer that was tried here looks the same as one that has moved here.
 *
 * @param topics the topics to compare
 * @param sourceLogs empty outside a promotion
 */
public record GroupComparison(Progress progress, Set<String> topics, Map<PartitionName, Source.Log> sourceLogs) {
    private static final String STOP_MEMBERS = "stop its members here, so that the mirror can copy its offsets";
    private static final String DELETE_OFFSETS =
            "if the group was only tried here, stop it and run 'flotilla consumer-groups"
                    + " --delete-offsets', so that the mirror copies them again; if it has"
                    + " moved here, accept the difference";

    /** The source's offsets of a stopped partition may refer to other records. */
    public boolean isCopied(PartitionName partition) {
        return topics.contains(partition.topic()) && progress.isCopying(partition);
    }

    private boolean isPromoted(PartitionName partition) {
        return topics.contains(partition.topic()) && progress.isPromoted(partition);
    }

    public boolean covers(PartitionName partition) {
        return isCopied(partition) || isPromoted(partition);
    }

    /** Whether it matters that the source lacks this group. */
    public boolean dependsOnSource(GroupOffsets here) {
        return here.offsets().entrySet().stream()
                .anyMatch(entry -> entry.getValue().copied() ? covers(entry.getKey()) : isCopied(entry.getKey()));
    }

    /**
     * Returns the offsets to store. The coordinator tells a reset in the source from an outdated copy only if
     * {@code here} was read before {@code source}.
     */
    public List<CopiedOffset> compare(String group, GroupOffsets here, GroupOffsets source, Findings findings) {
        List<CopiedOffset> changes = new ArrayList<>();
        boolean moved = here.offsets().values().stream().anyMatch(offset -> !offset.copied());
        for (PartitionName partition : new TreeSet<>(
                Sets.union(here.offsets().keySet(), source.offsets().keySet()))) {
            var pair = new Pair(
                    group,
                    partition,
                    here.offsets().get(partition),
                    source.offsets().get(partition));
            if (isPromoted(partition)) {
                comparePromoted(pair, findings);
            } else if (isCopied(partition) && differs(pair, findings)) {
                boolean correctable = pair.source == null ? !moved : pair.isCopy() || wanted(pair) > pair.offsetHere();
                if (correctable && !here.hasMembers()) {
                    changes.add(change(partition, pair.offsetHere(), wanted(pair))
                            .setMetadata(pair.source == null ? "" : pair.source.metadata())
                            .setDelete(pair.source == null)
                            .build());
                } else {
                    pair.report(Difference.OFFSETS, correctable ? STOP_MEMBERS : DELETE_OFFSETS, findings);
                }
            }
        }
        if (here.assigned().stream().anyMatch(this::isCopied)) {
            findings.note(
                    "group " + group, "it already has members here", "stop them, unless the group has moved here");
        }
        return changes;
    }

    /** Also reports what the group loses even with equal offsets. */
    private boolean differs(Pair pair, Findings findings) {
        long end = progress.end(pair.partition);
        long next = pair.isCopy() ? pair.offsetInSource() : Math.max(pair.offsetHere(), pair.offsetInSource());
        if (next >= 0) {
            new LogComparison(progress, findings).checkUnread(pair.group, pair.partition, next);
        }
        Source.Log log = sourceLogs.get(pair.partition);
        if (log != null && pair.offsetInSource() > log.end()) {
            findings.difference(
                    Difference.OFFSETS.of(pair.group),
                    "group " + pair.group,
                    "its offset " + pair.offsetInSource() + " of " + pair.partition + " is beyond the end " + log.end()
                            + " in the source, and becomes the end here",
                    "reset the group in the source");
        }
        if (pair.isEqual()) {
            return false;
        } else if (end < 0 && pair.source != null) {
            findings.failed(
                    Difference.OFFSETS.of(pair.group),
                    "group " + pair.group,
                    "one of its partitions has no leader here");
            return false;
        }
        boolean waitsForRecords = end <= pair.offsetHere() && pair.offsetHere() < pair.offsetInSource();
        return !waitsForRecords;
    }

    /** The group's own commits are expected now, but not those of a consumer that was left in the source. */
    private void comparePromoted(Pair pair, Findings findings) {
        // After a verified promotion, the source's offsets may expire.
        boolean comparable = pair.source != null || progress.isPromotedByForce(pair.partition);
        if (wanted(pair) > pair.offsetHere() || (comparable && pair.isCopy() && wanted(pair) < pair.offsetHere())) {
            pair.report(
                    findings.accepts(Difference.MEMBERS.of(pair.group)) ? Difference.MEMBERS : Difference.OFFSETS,
                    "if the group was reset or deleted here, accept the difference; otherwise stop it in the"
                            + " source, and run 'flotilla consumer-groups --reset-offsets' here",
                    findings);
        }
    }

    /** The source's offset, but at most the end of the copy. */
    private long wanted(Pair pair) {
        long end = progress.end(pair.partition);
        return end < 0 ? pair.offsetInSource() : Math.min(end, pair.offsetInSource());
    }

    /** For a promotion: reports a group whose offsets in the source can still change, or that cannot run here. */
    public void checkStopped(Source.Group group, GroupOffsets source, Findings findings) {
        String id = group.id();
        boolean reads = Sets.union(source.offsets().keySet(), source.assigned()).stream()
                .anyMatch(this::covers);
        if (reads && source.hasMembers()) {
            reportMembers(id, findings);
        }
        if (source.pending().stream().anyMatch(this::covers)) {
            findings.difference(
                    Difference.MEMBERS.of(id),
                    "group " + id,
                    "it has a pending commit in the source",
                    "stop the application, and let its transaction end");
        }
        if (group.type() == Source.GroupType.STREAMS
                && source.offsets().keySet().stream().anyMatch(this::isCopied)) {
            findings.difference(
                    Difference.PROTOCOL.of(id),
                    "group " + id,
                    "group.protocol=streams is not supported",
                    "run the application with group.protocol=classic here, and accept the difference");
        }
    }

    static void reportMembers(String group, Findings findings) {
        findings.difference(
                Difference.MEMBERS.of(group),
                "group " + group,
                "it still has members in the source",
                "stop them and wait until the group is empty, or exclude it with --groups");
    }

    /** For a forced promotion: reports what this cluster knows about a group without the source. */
    public void checkCopy(String group, GroupOffsets here, Findings findings) {
        Maps.filterKeys(here.offsets(), this::isCopied).forEach((partition, offset) -> {
            new LogComparison(progress, findings).checkUnread(group, partition, offset.offset());
            if (!offset.copied()) {
                findings.difference(
                        Difference.OFFSETS.of(group),
                        "group " + group,
                        "its offset " + offset.offset() + " of " + partition
                                + " was committed here, and is not the source's",
                        "if the group was only tried here, reset it with 'flotilla consumer-groups --reset-offsets'");
            }
        });
    }

    /** Lets the copied offsets of a group that is no longer selected expire. */
    public List<CopiedOffset> release(GroupOffsets here) {
        return here.offsets().entrySet().stream()
                .filter(entry -> entry.getValue().copied() && isCopied(entry.getKey()))
                .map(entry ->
                        change(entry.getKey(), entry.getValue().offset(), -1).build())
                .toList();
    }

    CopiedOffset.Builder change(PartitionName partition, long previous, long offset) {
        return CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(Objects.requireNonNull(progress.topics().get(partition.topic()))
                        .id()))
                .setPartition(partition.number())
                .setPreviousOffset(previous)
                .setOffset(offset);
    }

    /** One partition's offset in both clusters. A missing offset counts as -1. */
    private record Pair(
            String group,
            PartitionName partition,
            @Nullable Offset here,
            @Nullable Offset source) {
        long offsetHere() {
            return here == null ? -1 : here.offset();
        }

        long offsetInSource() {
            return source == null ? -1 : source.offset();
        }

        boolean isCopy() {
            return here != null && here.copied();
        }

        boolean isEqual() {
            return here != null
                    && source != null
                    && here.offset() == source.offset()
                    && here.metadata().equals(source.metadata());
        }

        void report(Difference kind, String remedy, Findings findings) {
            String problem = "its offset of " + partition + " is " + (here == null ? "missing" : here.offset())
                    + " here and " + (source == null ? "missing" : source.offset()) + " in the source";
            if (here != null && source != null) {
                long ahead = here.offset() - source.offset();
                problem += ahead == 0
                        ? ", with other metadata"
                        : ahead > 0
                                ? ", so it skips " + LogComparison.offsets(source.offset(), here.offset())
                                : ", so it repeats " + LogComparison.offsets(here.offset(), source.offset());
            }
            findings.difference(kind.of(group), "group " + group, problem, remedy);
        }
    }
}
