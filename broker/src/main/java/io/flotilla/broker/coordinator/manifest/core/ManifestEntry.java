package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.List;

/**
 * One record of a manifest: an object, or a range of the objects in a page. The other field has its default value.
 *
 * @param removedAt the newest checkpoint that may name it; {@link #LIVE} while it is in the manifest
 */
public record ManifestEntry(ManifestId id, RemoteObject object, PageRange range, long removedAt) {
    static final long LIVE = Long.MAX_VALUE;

    /** Estimates of the heap that an entry takes, and each of its leader epochs. */
    private static final int OBJECT_BYTES = 360;

    private static final int RANGE_BYTES = 560;
    private static final int EPOCH_BYTES = 40;

    static ManifestEntry of(ManifestId id, ManifestValue value) {
        long removedAt = value.hasRemovedAtCheckpoint() ? value.getRemovedAtCheckpoint() : LIVE;
        return new ManifestEntry(id, value.getObject(), value.getRange(), removedAt);
    }

    static ManifestEntry of(ManifestId id, RemoteObject object) {
        return new ManifestEntry(id, object, PageRange.getDefaultInstance(), LIVE);
    }

    /** @param objects contiguous, and at least one */
    static ManifestEntry of(ManifestId id, ManifestPage page, List<RemoteObject> objects) {
        RemoteObject first = objects.get(0);
        PageRange.Builder range = PageRange.newBuilder()
                .setPage(page)
                .setBaseOffset(first.getBaseOffset())
                .setObjects(objects.size())
                .setMaxTimestampMs(first.getMaxTimestampMs())
                .setFirstNextOffset(first.getNextOffset())
                .setFirstNewestMs(first.getNewestMs())
                .setFirstSizeBytes(first.getSizeBytes())
                .setMinCommittedAt(first.getCommittedAtCheckpoint());
        List<EpochStart> epochs = new ArrayList<>();
        for (RemoteObject object : objects) {
            range.setNextOffset(object.getNextOffset())
                    .setSizeBytes(range.getSizeBytes() + object.getSizeBytes())
                    .setMaxTimestampMs(Math.max(range.getMaxTimestampMs(), object.getMaxTimestampMs()))
                    .setMinCommittedAt(Math.min(range.getMinCommittedAt(), object.getCommittedAtCheckpoint()))
                    .setMaxCommittedAt(Math.max(range.getMaxCommittedAt(), object.getCommittedAtCheckpoint()));
            addLater(epochs, object.getEpochsList());
        }
        return new ManifestEntry(
                id,
                RemoteObject.getDefaultInstance(),
                range.addAllEpochs(epochs).build(),
                LIVE);
    }

    static void addLater(List<EpochStart> epochs, List<EpochStart> candidates) {
        for (EpochStart start : candidates) {
            if (epochs.isEmpty() || epochs.get(epochs.size() - 1).getEpoch() < start.getEpoch()) {
                epochs.add(start);
            }
        }
    }

    /** Keeps only what a deletion needs. */
    ManifestEntry removedAt(long checkpoint) {
        return new ManifestEntry(
                id, object, isPaged() ? range.toBuilder().clearEpochs().build() : range, checkpoint);
    }

    /** Keeps a page that a longer one replaces, for the checkpoints that read it. */
    ManifestEntry replacedAt(long checkpoint) {
        long writtenAt = range.getPage().getCommittedAtCheckpoint();
        PageRange empty = PageRange.newBuilder()
                .setPage(range.getPage())
                .setMinCommittedAt(writtenAt)
                .setMaxCommittedAt(writtenAt)
                .build();
        return new ManifestEntry(id, object, empty, checkpoint);
    }

    /** Whether both are ranges of one page, and this one starts at the other's end. */
    boolean continues(ManifestEntry earlier) {
        return isPaged() && range.getPage().equals(earlier.range.getPage()) && baseOffset() == earlier.nextOffset();
    }

    /** One removed range for this one and one that {@link #continues} it. */
    ManifestEntry followedBy(ManifestEntry next) {
        return with(range.toBuilder()
                        .setNextOffset(next.nextOffset())
                        .setObjects(objects() + next.objects())
                        .setSizeBytes(sizeBytes() + next.sizeBytes())
                        .setMinCommittedAt(Math.min(minCommittedAt(), next.minCommittedAt()))
                        .setMaxCommittedAt(Math.max(maxCommittedAt(), next.maxCommittedAt())))
                .removedAt(Math.max(removedAt, next.removedAt));
    }

    ManifestEntry with(PageRange.Builder changed) {
        return new ManifestEntry(id, object, changed.build(), removedAt);
    }

    public boolean isPaged() {
        return range.hasPage();
    }

    /** Then it has no objects and no offsets. */
    boolean isReplacedPage() {
        return isPaged() && range.getObjects() == 0;
    }

    public boolean isLive() {
        return removedAt == LIVE;
    }

    /** No object of the entry is in a later one. */
    public String generation() {
        return isPaged() ? range.getPage().getGeneration() : object.getGeneration();
    }

    public int objects() {
        return isPaged() ? range.getObjects() : 1;
    }

    long baseOffset() {
        return isPaged() ? range.getBaseOffset() : object.getBaseOffset();
    }

    long nextOffset() {
        return isPaged() ? range.getNextOffset() : object.getNextOffset();
    }

    long nonce() {
        return isPaged() ? range.getPage().getNonce() : object.getNonce();
    }

    long sizeBytes() {
        return isPaged() ? range.getSizeBytes() : object.getSizeBytes();
    }

    long maxTimestampMs() {
        return isPaged() ? range.getMaxTimestampMs() : object.getMaxTimestampMs();
    }

    long minCommittedAt() {
        return isPaged() ? range.getMinCommittedAt() : object.getCommittedAtCheckpoint();
    }

    long maxCommittedAt() {
        return isPaged() ? range.getMaxCommittedAt() : object.getCommittedAtCheckpoint();
    }

    List<EpochStart> epochs() {
        return isPaged() ? range.getEpochsList() : object.getEpochsList();
    }

    long heapBytes() {
        return (isPaged() ? RANGE_BYTES : OBJECT_BYTES) + (long) EPOCH_BYTES * epochs().size();
    }

    ManifestKey key() {
        ManifestKey.Builder key = ManifestKey.newBuilder().setId(id);
        return (isReplacedPage() ? key.setReplacedPage(nonce()) : key.setBaseOffset(baseOffset())).build();
    }

    ManifestValue value() {
        ManifestValue.Builder value = isPaged()
                ? ManifestValue.newBuilder().setRange(range)
                : ManifestValue.newBuilder().setObject(object);
        return (isLive() ? value : value.setRemovedAtCheckpoint(removedAt)).build();
    }
}
