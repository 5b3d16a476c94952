package io.flotilla.sim.group;

import com.google.common.collect.Lists;
import io.flotilla.model.id.PartitionId;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Checks Consume calls. The gateway commits only records that the client has acknowledged, and gives up a partition
 * only after committing all that it delivered. It confirms only committed offsets, and redelivers nothing below them.
 */
final class ConsumeAcks implements GroupPredicate {
    private final Predicate<PartitionId> checked;
    private final ToLongFunction<PartitionId> logStart;
    private final Map<String, ConsumeStream> streams = new TreeMap<>();

    /** @param checked the partitions to check: those that have lost no records and were never recreated */
    ConsumeAcks(Predicate<PartitionId> checked, ToLongFunction<PartitionId> logStart) {
        this.checked = checked;
        this.logStart = logStart;
    }

    void opened(ConsumeStream stream) {
        streams.put(stream.clientId, stream);
    }

    /** The Consume call for which the gateway runs this member; empty for a Java consumer. */
    Optional<ConsumeStream> streamOf(GroupRecord.Member member) {
        return Optional.ofNullable(streams.get(member.clientId()));
    }

    @Override
    public void committed(GroupHistory history, GroupRecord record) {
        if (record instanceof GroupRecord.Offset commit && checked.test(commit.partition())) {
            Optional.ofNullable(history.members().get(commit.author()))
                    .flatMap(this::streamOf)
                    .ifPresent(stream -> checkCommit(history, stream, commit));
        } else if (record instanceof GroupRecord.Member member && !member.removed()) {
            GroupRecord.Member before = history.members().getOrDefault(member.id(), member);
            streamOf(member)
                    .ifPresent(stream -> before.held().stream()
                            .filter(partition -> !member.held().contains(partition) && checked.test(partition))
                            .forEach(partition ->
                                    checkCommitted(history, stream, partition, stream.delivered, "released")));
        }
    }

    private void checkCommit(GroupHistory history, ConsumeStream stream, GroupRecord.Offset commit) {
        PartitionId partition = commit.partition();
        long start = Math.max(history.offset(partition), logStart.applyAsLong(partition));
        long acknowledged = stream.acknowledged.getOrDefault(partition, 0L);
        check(
                commit.offset() <= Math.max(start, acknowledged),
                "offset %d of %s is committed, but %s acknowledged up to %d",
                commit.offset(),
                partition,
                stream.clientId,
                acknowledged);
    }

    private void checkCommitted(
            GroupHistory history,
            ConsumeStream stream,
            PartitionId partition,
            Map<PartitionId, Long> ends,
            String action) {
        long end = ends.getOrDefault(partition, 0L);
        check(
                end <= committedSince(history, partition, stream.openedNanos).getMax(),
                "the gateway of %s %s %s at offset %d, but %d is committed",
                stream.clientId,
                action,
                partition,
                end,
                history.offset(partition));
    }

    @Override
    public void confirmed(GroupHistory history, ConsumeStream stream, PartitionId partition) {
        checkCommitted(history, stream, partition, stream.confirmed, "confirmed");
    }

    /** A record may be delivered again if the committed offset expired or a Java consumer moved it back. */
    @Override
    public void delivered(GroupHistory history, ConsumeStream stream, PartitionId partition, long offset) {
        long sinceNanos = offset < stream.confirmed.getOrDefault(partition, 0L)
                ? passedNanos(history, stream, partition, offset)
                : stream.openedNanos;
        long committed = committedSince(history, partition, sinceNanos).getMin();
        check(
                offset >= committed,
                "%s received offset %d of %s after %d was committed",
                stream.clientId,
                offset,
                partition,
                committed);
    }

    /** The time of the first commit above the offset during the call; the start of the call if there is none. */
    private static long passedNanos(GroupHistory history, ConsumeStream stream, PartitionId partition, long offset) {
        return history.commits(partition).stream()
                .filter(commit -> commit.sinceNanos() >= stream.openedNanos && commit.offset() > offset)
                .mapToLong(GroupHistory.Commit::sinceNanos)
                .findFirst()
                .orElse(stream.openedNanos);
    }

    /** The committed offsets in effect at or after the given time; a missing one counts as 0. */
    private static LongSummaryStatistics committedSince(GroupHistory history, PartitionId partition, long nanos) {
        LongSummaryStatistics offsets = new LongSummaryStatistics();
        for (GroupHistory.Commit commit : Lists.reverse(history.commits(partition))) {
            offsets.accept(Math.max(0, commit.offset()));
            if (commit.sinceNanos() <= nanos) {
                return offsets;
            }
        }
        offsets.accept(0);
        return offsets;
    }
}
