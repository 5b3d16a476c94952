package io.flotilla.broker.storage.trash;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Orders a snapshot of a trash's entries so that what is removed again and again leaves before any other entry. */
final class EvictionOrder {
    private final List<Map.Entry<Long, TrashEntry>> entries;
    private final Set<Partition> purgedRoutinely;

    private record Partition(ByteString topicId, int number) {
        Partition(TrashEntry entry) {
            this(entry.getTopic().getId(), entry.getLogs(0).getPartition());
        }
    }

    private enum Rank {
        /** Has no record, or belongs to a partition that is purged routinely. Oldest first. */
        EXPENDABLE,
        /** May be a mistake, or one of a series. Newest first, so that a series displaces nothing before it. */
        REPEATABLE,
        /** Oldest first. */
        OTHER
    }

    EvictionOrder(Map<Long, TrashEntry> byNumber) {
        this.entries = List.copyOf(byNumber.entrySet());
        this.purgedRoutinely = byNumber.values().stream()
                .filter(TrashEntries::isRoutinePurge)
                .map(Partition::new)
                .collect(Collectors.toSet());
    }

    List<Map.Entry<Long, TrashEntry>> firstToLast() {
        record Ranked(Rank rank, Map.Entry<Long, TrashEntry> entry) {
            long age() {
                return rank == Rank.REPEATABLE ? -entry.getKey() : entry.getKey();
            }
        }
        return entries.stream()
                .map(entry -> new Ranked(rankOf(entry.getValue()), entry))
                .sorted(Comparator.comparing(Ranked::rank).thenComparingLong(Ranked::age))
                .map(Ranked::entry)
                .toList();
    }

    /** Also true for the first purges of such a partition, which were kept. */
    boolean isOfRoutinePurges(TrashEntry entry) {
        return entry.getCause() == TrashCause.TRASH_CAUSE_DELETE_RECORDS
                && purgedRoutinely.contains(new Partition(entry));
    }

    private Rank rankOf(TrashEntry entry) {
        if (TrashEntries.isEmpty(entry) || isOfRoutinePurges(entry)) {
            return Rank.EXPENDABLE;
        }
        return entry.getCause() == TrashCause.TRASH_CAUSE_DELETE_RECORDS || TrashEntries.isRoutine(entry)
                ? Rank.REPEATABLE
                : Rank.OTHER;
    }
}
