package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareRun;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.List;
import java.util.OptionalLong;

/**
 * The stored state of a share partition. The counts are of records below the next offset.
 *
 * @param startOffset every record below it is finished
 * @param unfinished includes the locked, waiting and dead-lettering records; the rest are available
 * @param locked without expired locks, which stay stored until the leader's next write
 * @param waiting delayed or backing off, and not yet due
 * @param oldestSinceMs the earliest time at which an unfinished record was appended or became due; empty if none is due
 * @param progress the next offset, and the counters since the last reset
 */
public record SharePartitionSummary(
        PartitionId id,
        long startOffset,
        int unfinished,
        int locked,
        int waiting,
        int deadLettering,
        OptionalLong oldestSinceMs,
        ShareProgress progress) {

    public static SharePartitionSummary of(PartitionId id, ShareProgress progress, List<SharePage> pages, long nowMs) {
        long startOffset = progress.getNextOffset();
        long oldestMs = Long.MAX_VALUE;
        int unfinished = 0;
        int locked = 0;
        int waiting = 0;
        int deadLettering = 0;
        for (SharePage page : pages) {
            ParkedPage parked = ParkedPage.of(page).slice(0, progress.getNextOffset());
            if (parked.count() > 0) {
                unfinished += parked.count();
                waiting += parked.waiting(nowMs);
                startOffset = Math.min(startOffset, parked.firstOffset());
                oldestMs = Math.min(oldestMs, parked.stored().getSinceMs());
            }
            for (ShareRun run : page.getRunsList()) {
                // After a truncation, a page can list offsets beyond the next one until it is rewritten.
                int count = (int) Math.min(run.getCount(), progress.getNextOffset() - run.getFirstOffset());
                if (count > 0) {
                    boolean pending = run.getDeadlineMs() > nowMs;
                    unfinished += count;
                    locked += pending && run.getState() == ShareState.SHARE_STATE_LOCKED ? count : 0;
                    waiting += pending && run.getState() == ShareState.SHARE_STATE_WAITING ? count : 0;
                    deadLettering += run.getState() == ShareState.SHARE_STATE_DEAD_LETTERING ? count : 0;
                    startOffset = Math.min(startOffset, run.getFirstOffset());
                    oldestMs = Math.min(oldestMs, run.getSinceMs());
                }
            }
        }
        OptionalLong oldest = oldestMs <= nowMs ? OptionalLong.of(oldestMs) : OptionalLong.empty();
        return new SharePartitionSummary(id, startOffset, unfinished, locked, waiting, deadLettering, oldest, progress);
    }

    /** The first offset that the leader has not scanned. */
    public long nextOffset() {
        return progress.getNextOffset();
    }
}
