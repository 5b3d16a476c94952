package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.proto.internal.v1.ManifestId;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * A lookup by timestamp, or of the largest one, in a log whose start offset is known.
 *
 * @param timestampMs empty for the largest
 */
public record TimeSearch(CommittedLog log, OptionalLong timestampMs, boolean readCommitted) implements OffsetSearch {
    @Override
    public OffsetSearchResult run() {
        long upper = log.readableEnd(readCommitted);
        return (timestampMs.isPresent()
                        ? log.view().findByTimestamp(timestampMs.getAsLong(), upper)
                        : log.view().maxTimestamp(upper))
                .map(this::result)
                .orElse(new OffsetSearchResult(-1, -1, log.leaderEpoch(), EpochEnd.NO_EPOCH));
    }

    /** Includes the segments that were deleted since the view was taken, which the local search may have skipped. */
    @Override
    public CompletableFuture<OffsetSearchResult> withRemote(OffsetSearchResult local) {
        RemoteReader reader = log.tiered().reader();
        long from = log.logStart();
        long to = Math.min(log.view().retainedStart(), log.readableEnd(readCommitted));
        if (reader == null || from >= to) {
            return CompletableFuture.completedFuture(local);
        }
        ManifestId id = Objects.requireNonNull(log.tiered().id());
        return (timestampMs.isPresent()
                        ? reader.findByTimestamp(id, from, to, timestampMs.getAsLong())
                        : reader.maxTimestamp(id, from, to, local.timestampMs()))
                .thenApply(found -> found.map(this::result).orElse(local));
    }

    private OffsetSearchResult result(TimestampedOffset found) {
        return new OffsetSearchResult(found.offset(), found.timestampMs(), log.leaderEpoch(), found.leaderEpoch());
    }
}
