package io.flotilla.broker.storage.trash;

import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashEntryOrBuilder;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashedLog;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;

/** Computes with the entries of a trash, without I/O. */
public final class TrashEntries {
    /** Further removals from a partition with the same cause are routine, while the trash has the earlier ones. */
    private static final int OCCASIONAL_REMOVALS_MAX = 3;

    private TrashEntries() {}

    static boolean isRoutine(TrashEntryOrBuilder entry) {
        return entry.getRemovals() > OCCASIONAL_REMOVALS_MAX;
    }

    /** The trash only notes these. */
    public static boolean isRoutinePurge(TrashEntryOrBuilder entry) {
        return isRoutine(entry) && entry.getCause() == TrashCause.TRASH_CAUSE_DELETE_RECORDS;
    }

    /** Whether it has one of the two parts into which a move that did not finish has split a topic's records. */
    static boolean isOfUnfinishedMove(TrashEntry entry) {
        boolean deletion = entry.getCause() == TrashCause.TRASH_CAUSE_TOPIC_DELETION;
        return hasSegments(entry)
                && (entry.getTopic().getMoving()
                        || entry.getLogsList().stream()
                                .anyMatch(log -> log.hasMoved()
                                        && (deletion || !log.getMoved().getComplete())));
    }

    /** The first offset of the range that no restore has moved out of the trash; may be above its end. */
    public static long firstUnmoved(TrashedLog log) {
        return Math.max(log.getStartOffset(), log.getMoved().getEndOffset());
    }

    private static TrashedLog emptyLog(int partition, boolean inSync) {
        return TrashedLog.newBuilder()
                .setPartition(partition)
                .setLastEpoch(EpochEnd.NO_EPOCH)
                .setInSync(inSync)
                .build();
    }

    /** Adds the logs that never had a record to the entry's bitmaps, and returns the others. */
    static List<Trash.Source> foldEmptyLogs(TrashEntry.Builder entry, List<Trash.Source> sources) {
        var inSync = new BitSet();
        var outOfSync = new BitSet();
        List<Trash.Source> others = new ArrayList<>();
        for (Trash.Source source : sources) {
            TrashedLog log = source.range();
            if (log.equals(emptyLog(log.getPartition(), log.getInSync()))) {
                (log.getInSync() ? inSync : outOfSync).set(log.getPartition());
            } else {
                others.add(source);
            }
        }
        entry.setEmptyInSync(ByteString.copyFrom(inSync.toByteArray()))
                .setEmptyOutOfSync(ByteString.copyFrom(outOfSync.toByteArray()));
        return others;
    }

    /** The entry's logs, including the empty ones of its bitmaps. */
    public static List<TrashedLog> allLogs(TrashEntry entry) {
        List<TrashedLog> logs = new ArrayList<>(entry.getLogsList());
        BitSet.valueOf(entry.getEmptyInSync().toByteArray()).stream()
                .forEach(partition -> logs.add(emptyLog(partition, true)));
        BitSet.valueOf(entry.getEmptyOutOfSync().toByteArray()).stream()
                .forEach(partition -> logs.add(emptyLog(partition, false)));
        return logs;
    }

    /** Whether it has no record and no note of one. */
    static boolean isEmpty(TrashEntry entry) {
        return entry.getLogsList().stream().allMatch(log -> log.getLogEndOffset() == log.getStartOffset());
    }

    static boolean hasSegments(TrashEntry entry) {
        return entry.getLogsList().stream().anyMatch(log -> log.getSegmentsCount() > 0);
    }

    /** Its logs and segments, on which its heap and its files depend. */
    static int parts(TrashEntry entry) {
        return entry.getLogsList().stream()
                .mapToInt(log -> 1 + log.getSegmentsCount())
                .sum();
    }

    /** Records the moves, given by partition, and drops the segments that have no other offsets. */
    static TrashEntry afterMoves(TrashEntry entry, Map<Integer, TrashMove> moves) {
        var next = entry.toBuilder();
        for (TrashedLog.Builder log : next.getLogsBuilderList()) {
            TrashMove move = moves.get(log.getPartition());
            long first = TrashEntries.firstUnmoved(log.build());
            boolean continues = move != null && log.getMoved().getTopicId().equals(move.getTopicId());
            if (move == null || move.getEndOffset() < first || (move.getEndOffset() == first && !continues)) {
                continue;
            }
            log.setMoved(
                    move.toBuilder().setStartOffset(continues ? log.getMoved().getStartOffset() : first));
            int dropped = 0;
            while (dropped + 1 < log.getSegmentsCount()
                    && log.getSegments(dropped + 1).getBaseOffset() <= move.getEndOffset()) {
                dropped++;
            }
            // Another entry may have grown since the restore listed it.
            boolean whole = move.getEndOffset() >= log.getLogEndOffset()
                    || (move.getComplete() && entry.getCause() == TrashCause.TRASH_CAUSE_TOPIC_DELETION);
            var kept = List.copyOf(
                    log.getSegmentsList().subList(whole ? log.getSegmentsCount() : dropped, log.getSegmentsCount()));
            log.clearSegments().addAllSegments(kept);
        }
        return next.build();
    }
}
