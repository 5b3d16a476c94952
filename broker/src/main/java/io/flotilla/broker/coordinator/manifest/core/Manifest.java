package io.flotilla.broker.coordinator.manifest.core;

import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The objects of one tiered partition. {@link ManifestCore} changes it. */
final class Manifest {
    private static final int FOUND_MAX = 1_000;
    private static final int SMALL_OBJECT_BYTES = 8 << 20;
    private static final int SMALL_OBJECTS_MAX = 16;

    final ManifestId id;

    /** By base offset; contiguous. Each ends after the start offset. */
    final NavigableMap<Long, RemoteObject> objects = new TreeMap<>();

    /** By base offset. Each ends at or before the start offset. */
    final Map<Long, RemovedObject> removed = new TreeMap<>();

    int leaderEpoch = -1;
    long startOffset;
    long sizeBytes;

    Manifest(ManifestId id) {
        this.id = id;
    }

    /** Never decreases. */
    long endOffset() {
        return objects.isEmpty() ? startOffset : objects.lastEntry().getValue().getNextOffset();
    }

    boolean hasManySmallObjects() {
        return objects.size() + removed.size() >= SMALL_OBJECTS_MAX
                && sizeBytes < (long) SMALL_OBJECT_BYTES * objects.size();
    }

    boolean isEmpty() {
        return objects.isEmpty() && removed.isEmpty();
    }

    /** Once false, it stays false, so the object can be deleted unless the manifest {@link #names} it. */
    boolean mayCommit(RemoteObject object) {
        return object.getLeaderEpoch() >= leaderEpoch && object.getBaseOffset() >= endOffset();
    }

    boolean names(RemoteObject object) {
        RemovedObject old = removed.get(object.getBaseOffset());
        RemoteObject known = old == null ? objects.get(object.getBaseOffset()) : old.object();
        return known != null && known.getNonce() == object.getNonce();
    }

    ManifestSummary.Builder summary() {
        RemoteObject first = objects.isEmpty()
                ? RemoteObject.getDefaultInstance()
                : objects.firstEntry().getValue();
        return ManifestSummary.newBuilder()
                .setStartOffset(startOffset)
                .setEndOffset(endOffset())
                .setSizeBytes(sizeBytes)
                .setObjects(objects.size())
                .setFirstNewestMs(first.getNewestMs())
                .setFirstSizeBytes(first.getSizeBytes());
    }

    List<EpochStart> epochs() {
        List<EpochStart> epochs = new ArrayList<>();
        for (RemoteObject object : objects.values()) {
            for (EpochStart start : object.getEpochsList()) {
                if (epochs.isEmpty() || epochs.get(epochs.size() - 1).getEpoch() < start.getEpoch()) {
                    epochs.add(start);
                }
            }
        }
        return epochs;
    }

    List<RemoteObject> find(FindObjects query) {
        long from = Objects.requireNonNullElse(objects.floorKey(query.getOffset()), query.getOffset());
        List<RemoteObject> found = new ArrayList<>();
        for (RemoteObject object : objects.tailMap(from).values()) {
            if (object.getNextOffset() <= query.getOffset()
                    || (query.hasTimestampMs() && object.getMaxTimestampMs() < query.getTimestampMs())) {
                continue;
            }
            if (found.isEmpty() || !query.getMaxTimestamp()) {
                found.add(object);
            } else if (object.getMaxTimestampMs() > found.get(0).getMaxTimestampMs()) {
                found.set(0, object);
            }
            if (!query.getMaxTimestamp() && found.size() >= Math.min(query.getMaxObjects(), FOUND_MAX)) {
                break;
            }
        }
        return found;
    }
}
