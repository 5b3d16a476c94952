package io.flotilla.broker.coordinator.share.core;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.ImportShareState;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareOrigin;
import io.flotilla.proto.internal.v1.SharePage;
import io.flotilla.proto.internal.v1.SharePosition;
import io.flotilla.proto.internal.v1.ShareSlice;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a stored share partition in slices, for mirrors. A copy can stop after any record that it writes:
 * each offset below the next one then has a state that it once had in the source.
 */
final class ShareSlices {
    private static final int SLICE_BYTES = 256 << 10;
    private static final int BASE_EPOCHS_MAX = 8;

    private ShareSlices() {}

    static ShareSlice read(StoredSharePartition stored, SharePosition from) {
        ShareHead head = Objects.requireNonNull(stored.head);
        var slice = ShareSlice.newBuilder().setFrom(from).setHead(head);
        int bytes = 0;
        for (var page :
                stored.pages.tailMap(from.getOffset() / SharePages.OFFSETS).entrySet()) {
            long base = page.getKey() * SharePages.OFFSETS;
            if (base >= head.getProgress().getNextOffset()) {
                break;
            } else if (bytes >= SLICE_BYTES) {
                return slice.setEndOffset(base).build();
            }
            bytes += page.getValue().length;
            slice.addPages(
                    withoutReceipts(ShareGroupStore.parse(page.getValue()).getSharePage()));
        }
        return slice.build();
    }

    /** A lock keeps its deadline, since its holder may still be working. */
    private static SharePage.Builder withoutReceipts(SharePage stored) {
        SharePage.Builder page = stored.toBuilder();
        page.getRunsBuilderList().forEach(run -> run.clearLockId().clearStreamBrokerEpoch());
        return page;
    }

    /** Whether the head is a copy of the slice's base epoch. */
    static boolean continues(ShareHead head, ShareSlice slice) {
        return head.getOrigin().getBaseEpochsList().equals(baseEpochs(slice.getHead()));
    }

    private static List<Long> baseEpochs(ShareHead source) {
        return Stream.concat(Stream.of(source.getBaseEpoch()), source.getOrigin().getBaseEpochsList().stream())
                .limit(BASE_EPOCHS_MAX)
                .toList();
    }

    /** The leader epoch shows a load after the promotion, even to a coordinator whose metadata is older. */
    static Optional<FlotillaError> check(
            ImportShareState request, @Nullable StoredSharePartition stored, boolean mirrored) {
        ShareHead head = stored == null || stored.head == null ? ShareHead.getDefaultInstance() : stored.head;
        ShareSlice slice = request.getSlice();
        long from = slice.getFrom().getOffset();
        if (!mirrored) {
            return fenced("the topic is not mirrored");
        } else if (!request.hasSlice()) {
            return Optional.empty();
        } else if (!head.equals(request.getPrevious()) || head.getLeaderEpoch() > request.getLeaderEpoch()) {
            return fenced("its state here changed while the source was read");
        } else if (from > 0
                && (!continues(head, slice) || from > head.getProgress().getNextOffset())) {
            return fenced("it was reset in the source while it was read");
        }
        return isWellFormed(slice)
                ? Optional.empty()
                : Optional.of(FlotillaError.notApplied(
                        ErrorCode.INVALID_REQUEST, "the source's state from offset " + from + " is malformed"));
    }

    private static Optional<FlotillaError> fenced(String reason) {
        return Optional.of(FlotillaError.notApplied(ErrorCode.FENCED_STATE_EPOCH, reason));
    }

    private static boolean isWellFormed(ShareSlice slice) {
        return firstPage(slice) < endPage(slice)
                && slice.getFrom().getOffset() % SharePages.OFFSETS == 0
                && slice.getEndOffset() % SharePages.OFFSETS == 0
                && slice.getHead().getProgress().getNextOffset() >= 0
                && slice.getPagesList().stream()
                        .allMatch(page -> page.getNumber() >= firstPage(slice)
                                && page.getNumber() < endPage(slice)
                                && SharePages.isWellFormed(page));
    }

    private static long firstPage(ShareSlice slice) {
        return slice.getFrom().getOffset() / SharePages.OFFSETS;
    }

    private static long endPage(ShareSlice slice) {
        return slice.hasEndOffset() ? slice.getEndOffset() / SharePages.OFFSETS : Long.MAX_VALUE;
    }

    /** An estimate; 0 if the slice takes no more memory than the pages that it replaces. */
    static long growthBytes(ShareSlice slice, @Nullable StoredSharePartition stored) {
        long replaced = stored == null
                ? 0
                : stored.pages.subMap(firstPage(slice), endPage(slice)).values().stream()
                        .mapToLong(page -> page.length)
                        .sum();
        return Math.max(
                0,
                slice.getPagesList().stream()
                                .mapToLong(SharePage::getSerializedSize)
                                .sum()
                        - replaced);
    }

    /** Writes the pages that differ, and then the head, which it returns. The share partition must exist. */
    static ShareHead write(ShareGroupStore store, String group, PartitionId id, ImportShareState request) {
        StoredSharePartition stored = Objects.requireNonNull(store.get(group, id));
        ShareHead old = Objects.requireNonNull(stored.head);
        ShareSlice slice = request.getSlice();
        ShareHead.Builder head = nextHead(old, request);
        long next = head.getProgress().getNextOffset();
        if (next < old.getProgress().getNextOffset()) { // or deleting the pages above it would finish their records
            store.writeHead(group, id, old.toBuilder().setProgress(head.getProgress()));
        }
        Map<Long, byte[]> outdated = new TreeMap<>(stored.pages.subMap(firstPage(slice), endPage(slice)));
        for (SharePage page : slice.getPagesList()) {
            if (page.getNumber() * SharePages.OFFSETS < next) {
                SharePage.Builder copy = page.toBuilder().setBaseEpoch(head.getBaseEpoch());
                byte[] before = outdated.remove(page.getNumber());
                if (before == null
                        || !ShareGroupStore.parse(before).getSharePage().equals(copy.build())) {
                    store.writePage(group, id, page.getNumber(), copy);
                }
            }
        }
        outdated.keySet().forEach(number -> store.writePage(group, id, number, null));
        store.writeHead(group, id, head);
        return head.build();
    }

    private static ShareHead.Builder nextHead(ShareHead old, ImportShareState request) {
        ShareSlice slice = request.getSlice();
        ShareHead source = slice.getHead();
        long covered = Math.min(request.getEndOffset(), slice.hasEndOffset() ? slice.getEndOffset() : Long.MAX_VALUE);
        long next = Math.min(
                source.getProgress().getNextOffset(),
                Math.max(covered, old.getProgress().getNextOffset()));
        ShareOrigin.Builder origin = slice.getFrom().getOffset() > 0
                ? old.getOrigin().toBuilder()
                : ShareOrigin.newBuilder()
                        .setStateEpoch(source.getStateEpoch())
                        .setWriteNumber(source.getWriteNumber())
                        .setClientWrites(source.getProgress().getClientWrites())
                        .addAllBaseEpochs(baseEpochs(source));
        // If an unclean election shortens the copy, the first load rewinds to the end of the scanned epoch.
        return source.toBuilder()
                .setStateEpoch(old.getStateEpoch())
                .setBaseEpoch(old.getBaseEpoch())
                .setWriteNumber(old.getWriteNumber() + 1)
                .setLeaderEpoch(request.getLeaderEpoch())
                .setProgress(
                        source.getProgress().toBuilder().setNextOffset(next).setScannedEpoch(request.getLeaderEpoch()))
                .setOrigin(origin.setPartial(slice.hasEndOffset() && slice.getEndOffset() <= next));
    }
}
