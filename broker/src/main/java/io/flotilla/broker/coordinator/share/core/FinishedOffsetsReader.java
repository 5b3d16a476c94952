package io.flotilla.broker.coordinator.share.core;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.FinishedShareOffsets;
import io.flotilla.proto.internal.v1.ReadFinishedOffsets;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareRun;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** Summarizes a stored share partition for retention. */
final class FinishedOffsetsReader {

    private FinishedOffsetsReader() {}

    static FinishedShareOffsets read(@Nullable StoredSharePartition stored, ReadFinishedOffsets request) {
        if (stored == null || stored.head == null) {
            return FinishedShareOffsets.getDefaultInstance();
        }
        ShareHead head = stored.head;
        ShareProgress progress = head.getProgress();
        var result = FinishedShareOffsets.newBuilder()
                .setEndOffset(progress.getNextOffset())
                .setScannedEpoch(progress.hasScannedEpoch() ? progress.getScannedEpoch() : head.getLeaderEpoch())
                .setLeaderEpoch(head.getLeaderEpoch());
        long from = request.getFrom().getOffset();
        for (var page : stored.pages.tailMap(from / SharePages.OFFSETS).entrySet()) {
            long base = page.getKey() * SharePages.OFFSETS;
            BitSet bits =
                    unfinished(ShareGroupStore.parse(page.getValue()).getSharePage(), from, progress.getNextOffset());
            if (bits.isEmpty()) {
                continue;
            }
            if (result.getPagesCount() >= request.getMaxPages()) {
                return result.setEndOffset(base + bits.nextSetBit(0)).build();
            }
            result.addPagesBuilder().setBaseOffset(base).setBits(ByteString.copyFrom(bits.toByteArray()));
        }
        return result.build();
    }

    /** Does no work per record: millions can be parked, and the coordinator's writes wait meanwhile. */
    static BitSet unfinished(SharePage page, long from, long to) {
        ParkedPage parked = ParkedPage.of(page);
        BitSet bits = parked.indexes();
        for (ShareRun run : page.getRunsList()) {
            bits.set(parked.index(run.getFirstOffset()), parked.index(run.getFirstOffset() + run.getCount()));
        }
        bits.clear(0, parked.index(from));
        bits.clear(parked.index(to), SharePages.OFFSETS);
        return bits;
    }
}
