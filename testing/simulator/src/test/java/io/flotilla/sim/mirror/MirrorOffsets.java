package io.flotilla.sim.mirror;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.CommittedLogs;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.group.GroupRecord;
import io.flotilla.sim.invariant.Predicate;
import io.flotilla.sim.source.ModelSource;
import io.flotilla.sim.source.SourceGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Each offset that a mirror stores is one that the same group committed in the source, or else an earlier end of the
 * copy. It is never past the copy, and never rewinds a commit that a consumer made here.
 */
final class MirrorOffsets implements Predicate {
    /** The metadata of the commits that consumers make in this cluster. */
    static final String OWN = "here";

    static final long NONE = -1;

    private final ModelSource source;
    private final MirroredTopic copy;
    private final CommittedLogs logs;
    private final Map<Key, List<Stored>> histories = new HashMap<>();
    private long copied;

    private record Key(String group, int partition) {}

    /** @param offset {@link #NONE} if the group has none */
    record Stored(long offset, String metadata, long sinceNanos) {
        boolean isOwn() {
            return metadata.equals(OWN);
        }
    }

    MirrorOffsets(ClusterView cluster, ModelSource source, MirroredTopic copy) {
        this.source = source;
        this.copy = copy;
        this.logs = new CommittedLogs(cluster);
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        copy.recordLosses();
        for (StoredBatch batch : offsetsPartition().map(logs::poll).orElse(List.of())) {
            RecordReader reader = RecordReader.of(batch.view());
            while (reader.next()) {
                if (GroupRecord.of(reader).orElse(null) instanceof GroupRecord.Offset offset
                        && offset.partition().topic().equals(MirrorOperator.TOPIC_ID)) {
                    apply(offset, cluster.nowNanos());
                }
            }
        }
    }

    private void apply(GroupRecord.Offset record, long nowNanos) {
        List<Stored> history = history(record.group(), record.partition().partition());
        var next = new Stored(record.removed() ? NONE : record.offset(), record.author(), nowNanos);
        if (!record.removed() && !next.isOwn()) {
            verify(record, history.get(history.size() - 1));
            copied++;
        }
        history.add(next);
    }

    private void verify(GroupRecord.Offset record, Stored previous) {
        int partition = record.partition().partition();
        long offset = record.offset();
        long original = source.group(record.group())
                .commitWith(record.author())
                .filter(commit -> commit.partition() == partition)
                .map(SourceGroup.Commit::offset)
                .orElse(NONE);
        check(0 <= offset && offset <= original, "%s was %d in the source", record, original);
        check(!previous.isOwn() || previous.offset() <= offset, "%s rewinds the consumer's %s", record, previous);
        if (copy.isKnown(partition)) {
            PartitionHistory log = copy.history(partition);
            check(offset <= log.trueHighWatermark(), "%s is past the copy's end %d", record, log.trueHighWatermark());
            check(
                    offset == original
                            || log.committedAt(offset)
                                    .filter(batch -> batch.baseOffset() < offset)
                                    .isEmpty(),
                    "%s is neither the source's %d nor an end of the copy",
                    record,
                    original);
        }
    }

    /** Whether {@link #since} has every commit, and no fault was allowed to lose one. */
    boolean isKnown() {
        return offsetsPartition()
                .map(partition ->
                        logs.isIntact(partition) && !logs.history(partition).isBehind())
                .orElse(true);
    }

    /** The offset at that time, followed by the later ones. */
    List<Stored> since(String group, int partition, long nanos) {
        List<Stored> history = history(group, partition);
        int first = history.size() - 1;
        while (history.get(first).sinceNanos() > nanos) {
            first--;
        }
        return List.copyOf(history.subList(first, history.size()));
    }

    long copied() {
        return copied;
    }

    private List<Stored> history(String group, int partition) {
        return histories.computeIfAbsent(
                new Key(group, partition), absent -> new ArrayList<>(List.of(new Stored(NONE, "", 0))));
    }

    /** In these seeds, one partition holds all groups. */
    private Optional<PartitionId> offsetsPartition() {
        return logs.partitionOf(InternalTopics.CONSUMER_OFFSETS, "");
    }
}
