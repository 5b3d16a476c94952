package io.flotilla.mirror.fetch;

import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.CompactionSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.MirrorOperation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Detects that a gap in a compacted source may have held the tombstone of a copied record. The source keeps a tombstone
 * for delete.retention.ms after it has removed the key's values, so both the lag and the age of the copy must exceed
 * that. Confined to the fetchers' loop.
 */
final class MissedTombstones {
    /** Otherwise no copy of a topic with a delete.retention.ms near 0 would be fast enough. */
    private static final long FIRST_COPY_MS_MIN = 60_000;

    private final MirrorFetcher owner;
    private final FetcherPorts ports;
    private final CopyLag lag;

    /** The source's end when this leader began with an empty log; otherwise 0. */
    private long firstCopyEnd;

    /** No record of the log was copied before this time. Long.MAX_VALUE while it is known to have none. */
    private long firstAppendMs;

    /** Takes the place of the metadata below {@link FeatureRange#MIRROR_HISTORY}. */
    private boolean detected;

    MissedTombstones(MirrorFetcher owner, FetcherPorts ports, CopyLag lag) {
        this.owner = owner;
        this.ports = ports;
        this.lag = lag;
    }

    void onFirstCopy(long sourceEnd) {
        firstCopyEnd = sourceEnd;
        firstAppendMs = Long.MAX_VALUE;
    }

    void onAppend() {
        firstAppendMs = Math.min(firstAppendMs, ports.clock().wallMs());
    }

    boolean isDetected(TopicImage topic) {
        return detected || isStored(topic);
    }

    boolean isLagging(TopicImage topic) {
        return lag.ms() > 0 && lag.ms() > retentionMs(topic);
    }

    /** Whether {@link #mark} must succeed before the log passes a gap, which no later leader would fetch again. */
    boolean needsMark(TopicImage topic, long gapEnd) {
        long ageMs = ports.clock().wallMs()
                - Math.max(firstAppendMs, topic.mirror().orElseThrow().createdMs());
        return !isStored(topic) && Math.min(ageMs, lag.estimatedMs()) > limitMs(topic, gapEnd);
    }

    CompletableFuture<?> mark(TopicImage topic) {
        detected = true;
        if (ports.image().get().featureLevel() < FeatureRange.MIRROR_HISTORY) {
            return CompletableFuture.completedFuture(null);
        }
        var operation = MirrorOperation.newBuilder();
        operation.getMissedTombstonesBuilder().addTopicIds(Ids.bytes(topic.id()));
        return owner.submit(operation).toCompletableFuture();
    }

    private static boolean isStored(TopicImage topic) {
        return topic.mirror().orElseThrow().mayLackTombstones();
    }

    private long limitMs(TopicImage topic, long gapEnd) {
        return Math.max(retentionMs(topic), gapEnd <= firstCopyEnd ? FIRST_COPY_MS_MIN : 0);
    }

    private static long retentionMs(TopicImage topic) {
        CompactionSettings compaction = topic.settings().log().compaction();
        return compaction.policy().filter(CleanupPolicy::compacts).isPresent()
                ? compaction.deleteRetentionMs().orElse(TimeUnit.DAYS.toMillis(1))
                : Long.MAX_VALUE;
    }
}
