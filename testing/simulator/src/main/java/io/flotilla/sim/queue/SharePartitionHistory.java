package io.flotilla.sim.queue;

import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One share partition, as the committed records of __consumer_offsets describe it. Shares no code with the broker. */
final class SharePartitionHistory {
    private static final int PAGE_OFFSETS = 1_024;

    final GroupPlan group;
    final PartitionId partition;

    /**
     * The records from this offset on are kept for the group. In the source of a bound queue it is the high watermark
     * after CreateQueue has succeeded, and Long.MAX_VALUE before.
     */
    long keptFrom;

    private final Map<Long, RecordHistory> records = new HashMap<>();
    private final Map<Long, SharePage> pages = new TreeMap<>();
    private ShareHead head = ShareHead.getDefaultInstance();
    private ShareProgress progress = ShareProgress.getDefaultInstance();
    private NavigableMap<Long, ShareRun> unfinished = new TreeMap<>();
    private long purgeEndMax;
    private long initialOffset = -1;
    private boolean redriven;

    /**
     * The effect of one committed batch.
     *
     * @param reopened the offsets that were finished before it, and no longer are
     * @param rewound whether the next offset has decreased
     * @param dropped the increase of that counter, as are the following
     */
    record Change(
            List<RecordHistory> finished,
            List<Long> reopened,
            boolean rewound,
            long dropped,
            long deadLettered,
            long purged,
            long skipped) {}

    SharePartitionHistory(GroupPlan group, PartitionId partition) {
        this.group = group;
        this.partition = partition;
    }

    RecordHistory record(long offset) {
        return records.computeIfAbsent(offset, absent -> new RecordHistory(this, offset));
    }

    long stateEpoch() {
        return head.getStateEpoch();
    }

    /** Of the leader that has loaded the state last. */
    int leaderEpoch() {
        return head.getLeaderEpoch();
    }

    long nextOffset() {
        return progress.getNextOffset();
    }

    ShareProgress progress() {
        return progress;
    }

    /** No purge has ended above this offset: the first that was unfinished after the last one. */
    long purgeEndMax() {
        return purgeEndMax;
    }

    /** The next offset of the first committed state; -1 before that. */
    long initialOffset() {
        return initialOffset;
    }

    /** Whether a redrive was sent for the failed records that wait in the group. It can arrive at any later time. */
    boolean isRedriven() {
        return redriven;
    }

    void onRedriving() {
        redriven = true;
        unfinished.keySet().forEach(offset -> record(offset).settledEpoch = Long.MAX_VALUE);
    }

    /** The offsets below {@code end} that are unfinished or not scanned. */
    LongStream pending(long end) {
        return LongStream.concat(
                unfinished.headMap(end).keySet().stream().mapToLong(Long::longValue),
                LongStream.range(nextOffset(), end));
    }

    /** The run of a parked record is empty. */
    NavigableMap<Long, ShareRun> unfinished() {
        return unfinished;
    }

    void putHead(ShareHead next) {
        head = next;
    }

    /** @param page empty for a tombstone */
    void putPage(long number, SharePage page) {
        pages.put(number, page);
    }

    /** Applies the head and pages of one batch. */
    Change commit(long nowMs) {
        NavigableMap<Long, ShareRun> before = unfinished;
        ShareProgress previous = progress;
        progress = head.getProgress();
        initialOffset = initialOffset < 0 ? nextOffset() : initialOffset;
        unfinished = new TreeMap<>();
        for (SharePage page : pages.values()) {
            BitSet.valueOf(page.getParked().getIndexes().toByteArray()).stream()
                    .forEach(index ->
                            unfinished.put(page.getNumber() * PAGE_OFFSETS + index, ShareRun.getDefaultInstance()));
            for (ShareRun run : page.getRunsList()) {
                for (int i = 0; i < run.getCount(); i++) {
                    add(record(run.getFirstOffset() + i), run, nowMs);
                }
            }
        }
        if (progress.getPurged() > previous.getPurged()) {
            purgeEndMax = unfinished.isEmpty() ? nextOffset() : unfinished.firstKey();
        }
        List<RecordHistory> finished = Stream.concat(
                        before.keySet().stream(),
                        LongStream.range(previous.getNextOffset(), nextOffset()).boxed())
                .filter(offset -> offset < nextOffset() && !unfinished.containsKey(offset))
                .map(this::record)
                .toList();
        finished.forEach(record -> settle(record, nowMs));
        List<Long> reopened = Stream.concat(
                        unfinished.headMap(previous.getNextOffset()).keySet().stream(),
                        LongStream.range(nextOffset(), previous.getNextOffset()).boxed())
                .filter(offset -> !before.containsKey(offset))
                .toList();
        return new Change(
                finished,
                reopened,
                nextOffset() < previous.getNextOffset(),
                progress.getDropped() - previous.getDropped(),
                progress.getDeadLettered() - previous.getDeadLettered(),
                progress.getPurged() - previous.getPurged(),
                progress.getSkipped() - previous.getSkipped());
    }

    private void add(RecordHistory record, ShareRun run, long nowMs) {
        unfinished.put(record.offset, run);
        record.storedInEarlierFormat |= run.getDeliveries() > 0 && progress.getClientWrites() == 0;
        record.storedAsDelivered |= run.getDeliveries() > 0 || run.getLockId() != 0;
        if (run.getLockId() != 0) {
            record.storedLocks.add(Math.abs(run.getLockId()));
        }
        if (run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING && !redriven) {
            settle(record, nowMs);
        }
    }

    private void settle(RecordHistory record, long nowMs) {
        if (!record.isSettled()) {
            record.settledEpoch = stateEpoch();
            record.settledMs = nowMs;
        }
    }

    @Override
    public String toString() {
        return partition + " in group " + group.name();
    }
}
