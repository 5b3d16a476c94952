package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestSummary;
import org.jspecify.annotations.Nullable;

/**
 * What a replica knows about its partition's records in the object store. Immutable.
 *
 * @param id null unless the topic is tiered
 * @param summary includes the epochs; null except on a leader that has opened its manifest
 * @param reader present with the summary
 */
public record TieredLog(
        @Nullable ManifestId id,
        @Nullable ManifestSummary summary,
        @Nullable RemoteReader reader) {
    public static final TieredLog NONE = new TieredLog(null, null);

    /** The response to a request that needs the log start offset while {@link #isLoading}. */
    public static final FlotillaError LOADING = FlotillaError.notApplied(
                    ErrorCode.OFFSET_NOT_AVAILABLE,
                    "this replica has not loaded the partition's manifest of remote storage; retry later")
            .withRetryAfterMs(100);

    public TieredLog(@Nullable ManifestId id, @Nullable ManifestSummary summary) {
        this(id, summary, null);
    }

    public static ManifestId manifestId(PartitionId partition, long tieredRevision) {
        return ManifestId.newBuilder()
                .setTopicId(Ids.bytes(partition.topic()))
                .setPartition(partition.partition())
                .setTieredRevision(tieredRevision)
                .build();
    }

    public boolean isTiered() {
        return id != null;
    }

    /** Whether the log start offset is unknown, as it always is on the followers of a tiered partition. */
    public boolean isLoading() {
        return id != null && summary == null;
    }

    public boolean hasObjects() {
        return manifest().getObjects() > 0;
    }

    /** The summary, or an empty one. */
    public ManifestSummary manifest() {
        return summary == null ? ManifestSummary.getDefaultInstance() : summary;
    }

    /** Every offset below this is uploaded or deleted. */
    public long endOffset() {
        return manifest().getEndOffset();
    }

    /** The log start offset that clients see; -1 while loading. */
    public long logStart(long localStart) {
        if (summary == null) {
            return id == null ? localStart : -1;
        }
        return hasObjects() ? summary.getStartOffset() : Math.max(localStart, summary.getStartOffset());
    }

    /** The leader epoch of an uploaded offset. */
    public int epochAt(long offset) {
        int epoch = EpochEnd.NO_EPOCH;
        for (EpochStart start : manifest().getEpochsList()) {
            epoch = start.getStartOffset() <= offset ? start.getEpoch() : epoch;
        }
        return epoch;
    }

    /** The first uploaded offset of a later epoch; Long.MAX_VALUE if there is none. */
    public long firstOffsetAfter(int epoch) {
        return manifest().getEpochsList().stream()
                .filter(start -> start.getEpoch() > epoch)
                .mapToLong(EpochStart::getStartOffset)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** As {@link PartitionLog#endOffsetForEpoch}, for an epoch that precedes the local log. Needs objects. */
    public EpochEnd endOffsetForEpoch(int epoch) {
        long start = manifest().getStartOffset();
        long end = Math.min(firstOffsetAfter(epoch), endOffset());
        return end <= start ? new EpochEnd(EpochEnd.NO_EPOCH, start) : new EpochEnd(epochAt(end - 1), end);
    }

    /** False if the log ends before the uploaded records do, or diverges from them. Loop only. */
    public boolean isContinuedBy(PartitionLog log) {
        long last = endOffset() - 1;
        return last < log.logEnd()
                && (!hasObjects() || last < log.logStart() || log.epochs().epochAt(last) == epochAt(last));
    }
}
