package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LogSettings;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Turns the start of a leader's log into remote records, one offset per chunk. The test completes the downloads. */
final class RemoteHistory implements RemoteReader {
    private final PartitionFixture fixture;
    private final LogView uploaded;
    private final ManifestSummary.Builder summary = ManifestSummary.newBuilder().setObjects(1);
    private TieredLeader leader;
    CompletableFuture<Void> download = CompletableFuture.completedFuture(null);

    /** The manifest is not open yet. */
    RemoteHistory(PartitionFixture fixture, long localStart) {
        this.fixture = fixture;
        this.uploaded = fixture.log().view();
        summary.setEndOffset(localStart);
        fixture.log().epochs().starts().stream()
                .filter(start -> start.startOffset() < localStart)
                .forEach(start ->
                        summary.addEpochsBuilder().setEpoch(start.epoch()).setStartOffset(start.startOffset()));
        fixture.deletesBelow(localStart, 1_000);
        fixture.tiering = tiered -> leader = tiered;
        fixture.partition.configure(new PartitionTopicConfig(
                Durability.SYNCED,
                1_000,
                LogSettings.NONE,
                null,
                false,
                new TieringConfig("orders", 1, -1, -2, -2, false)));
        fixture.settle();
    }

    void open(long logStart) {
        leader.onManifest(new TieredLog(
                leader.manifestId(), summary.setStartOffset(logStart).build(), this));
        fixture.settle();
    }

    @Override
    public CompletableFuture<LogView> chunk(ManifestId id, long offset, long localStart) {
        return download.thenApply(done -> uploaded.below(offset + 1).from(offset));
    }

    @Override
    public CompletableFuture<Optional<TimestampedOffset>> findByTimestamp(
            ManifestId id, long from, long to, long timestampMs) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Optional<TimestampedOffset>> maxTimestamp(
            ManifestId id, long from, long to, long leastMs) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<RemoteObject>> objects(ManifestId id, long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Long> newestMs(ManifestId id, long offset) {
        throw new UnsupportedOperationException();
    }
}
