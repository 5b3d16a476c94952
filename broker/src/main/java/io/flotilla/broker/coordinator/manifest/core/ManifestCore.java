package io.flotilla.broker.coordinator.manifest.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.CoordinatorRecord;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ManifestHeader;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The manifests of one shard. A change applies its records at once, and {@link #takeRecords} returns them. No result
 * may be acted on until they are committed. Not thread-safe.
 */
public final class ManifestCore {
    /** Estimates of the heap that an object takes, and each of its leader epochs. */
    private static final int OBJECT_BYTES = 360;

    private static final int EPOCH_BYTES = 40;

    /** Bounds one append while the manifests of a large topic are dropped. */
    private static final int DROP_RECORDS_MAX = 1_000;

    private static final Comparator<ManifestId> ID_ORDER = Comparator.comparingInt(ManifestId::getPartition)
            .thenComparing(ManifestId::getTopicId, ByteString.unsignedLexicographicalComparator())
            .thenComparingLong(ManifestId::getTieredRevision);

    private final long memoryBytesMax;
    private final NavigableMap<ManifestId, Manifest> manifests = new TreeMap<>(ID_ORDER);
    private final NavigableSet<RemovedObject> removed =
            new TreeSet<>(Comparator.comparingLong(RemovedObject::checkpoint)
                    .thenComparing(RemovedObject::id, ID_ORDER)
                    .thenComparingLong(each -> each.object().getBaseOffset()));
    private final Queue<Manifest> obsolete = new ArrayDeque<>();
    private List<CoordinatorRecord> records = new ArrayList<>();
    private RetainedCheckpoints retained =
            RetainedCheckpoints.newBuilder().setNewest(-1).build();
    private MetadataImage image = MetadataImage.EMPTY;
    private long memoryBytes;

    /** @param memoryPercent of the shard's limit, rounded up */
    public record Usage(int manifests, int removedObjects, int memoryPercent) {}

    /** @param memoryBytesMax commits are refused above it */
    public ManifestCore(long memoryBytesMax) {
        this.memoryBytesMax = memoryBytesMax;
    }

    public static PartitionId partition(ManifestId id) {
        return new PartitionId(Ids.topic(id.getTopicId()), id.getPartition());
    }

    public void replay(CoordinatorRecord record) {
        try {
            byte[] value = record.value();
            apply(ManifestKey.parseFrom(record.key()), value == null ? null : ManifestValue.parseFrom(value));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse a record of " + InternalTopics.REMOTE, e);
        }
    }

    /** Removes the objects below each start offset, which a partly written trim or a missed tombstone leaves. */
    public void onLoaded() {
        manifests.values().forEach(manifest -> trim(manifest, manifest.startOffset));
    }

    /** @param next in which this broker still leads the shard, so that every later leader has newer metadata */
    public void onMetadata(MetadataImage next) {
        image = next;
        obsolete.clear();
        manifests.values().stream().filter(this::isObsolete).forEach(obsolete::add);
    }

    /** Throws a FlotillaException, having changed nothing, if the request is refused. */
    public ManifestResponse handle(ManifestRequest request) {
        ManifestId id = request.getId();
        if (id.getTieredRevision() == 0 || id.getTieredRevision() != tieredRevision(id)) {
            throw refused(ErrorCode.COORDINATOR_NOT_AVAILABLE, id, "is not in its coordinator's metadata");
        }
        if (request.hasOpen() && request.getLeaderEpoch() > get(id).leaderEpoch) {
            writeHeader(id, request.getLeaderEpoch(), get(id).startOffset);
        }
        Manifest manifest = get(id);
        if (!request.hasFind() && request.getLeaderEpoch() != manifest.leaderEpoch) {
            throw refused(
                    request.getLeaderEpoch() < manifest.leaderEpoch
                            ? ErrorCode.FENCED_LEADER_EPOCH
                            : ErrorCode.OFFSET_OUT_OF_RANGE,
                    id,
                    "is open in leader epoch " + manifest.leaderEpoch + ", not " + request.getLeaderEpoch());
        }
        ManifestResponse.Builder response = ManifestResponse.newBuilder();
        switch (request.getKindCase()) {
            case OPEN -> response.getSummaryBuilder().addAllEpochs(manifest.epochs());
            case COMMIT -> commit(manifest, request.getCommit());
            case TRIM -> trim(manifest, request.getTrim().getStartOffset());
            case FIND -> response.addAllObjects(manifest.find(request.getFind()));
            case KIND_NOT_SET -> throw refused(ErrorCode.INVALID_REQUEST, id, "got an unknown kind of request");
        }
        // Keeps a topic with a very short local retention from filling the shard for all others.
        response.getSummaryBuilder()
                .setFullObjectsOnly(memoryBytes > memoryBytesMax / 2 && manifest.hasManySmallObjects());
        return response.mergeSummary(manifest.summary().build()).build();
    }

    private void commit(Manifest manifest, RemoteObject object) {
        if (manifest.names(object)) {
            return;
        }
        long base = object.getBaseOffset();
        boolean leavesGap = !manifest.objects.isEmpty() && base > manifest.endOffset();
        if (!manifest.mayCommit(object) || leavesGap || object.getNextOffset() <= base) {
            throw refused(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    manifest.id,
                    "ends at offset " + manifest.endOffset() + ", and cannot take [" + base + ", "
                            + object.getNextOffset() + ") of leader epoch " + object.getLeaderEpoch());
        }
        if (!object.getGeneration().equals(image.remote().current())) {
            throw refused(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    manifest.id,
                    "takes no objects of generation " + object.getGeneration());
        }
        if (memoryBytes + heapBytes(object) > memoryBytesMax) {
            throw refused(
                    ErrorCode.POLICY_VIOLATION,
                    manifest.id,
                    "is in a shard that has reached its limit of " + memoryBytesMax
                            + " bytes; give the brokers more heap, or lower the retention of tiered topics");
        }
        if (manifest.objects.isEmpty()) {
            trim(manifest, base);
        }
        write(
                key(manifest.id, object),
                ManifestValue.newBuilder().setObject(object).build());
    }

    private void trim(Manifest manifest, long startOffset) {
        if (startOffset > manifest.startOffset) {
            writeHeader(manifest.id, manifest.leaderEpoch, startOffset);
        }
        for (RemoteObject object :
                List.copyOf(manifest.objects.headMap(startOffset).values())) {
            if (object.getNextOffset() <= startOffset) {
                write(
                        key(manifest.id, object),
                        ManifestValue.newBuilder()
                                .setObject(object)
                                .setRemovedAtCheckpoint(retained.getNewest())
                                .build());
            }
        }
    }

    /** Whether {@link #dropObsolete} has work. */
    public boolean hasObsolete() {
        return !obsolete.isEmpty();
    }

    /** Empties some manifests of topics that were deleted or are no longer tiered. */
    public void dropObsolete() {
        while (hasObsolete() && records.size() < DROP_RECORDS_MAX) {
            Manifest manifest = obsolete.remove();
            trim(manifest, manifest.endOffset());
            if (manifest.isEmpty()) {
                write(ManifestKey.newBuilder().setId(manifest.id).build(), null);
            }
        }
    }

    /** Neither number decreases, so a delayed request has no effect. Returns the result. */
    public RetainedCheckpoints retain(RetainedCheckpoints checkpoints) {
        RetainedCheckpoints merged = RetainedCheckpoints.newBuilder()
                .setOldest(Math.max(retained.getOldest(), checkpoints.getOldest()))
                .setNewest(Math.max(retained.getNewest(), checkpoints.getNewest()))
                .build();
        if (!merged.equals(retained)) {
            write(
                    ManifestKey.getDefaultInstance(),
                    ManifestValue.newBuilder().setCheckpoints(merged).build());
        }
        return retained;
    }

    /** The removed objects that no retained checkpoint names. */
    public List<RemovedObject> deletable(int max) {
        return removed.stream()
                .takeWhile(each -> each.checkpoint() < retained.getOldest())
                .limit(max)
                .toList();
    }

    /** Forgets a {@link #deletable} object. If the store still has it, it is now an orphan. */
    public void forget(RemovedObject deleted) {
        if (removed.contains(deleted)) {
            write(key(deleted.id(), deleted.object()), null);
            Manifest manifest = get(deleted.id());
            if (manifest.isEmpty() && isObsolete(manifest)) {
                obsolete.add(manifest);
            }
        }
    }

    /**
     * Whether no manifest names the object, or ever will. It must have been listed before this call: its manifest was
     * opened before the upload, so this shard's metadata cannot predate its topic.
     *
     * @param object only the parts of its key are read
     */
    public boolean isOrphan(PartitionId partition, RemoteObject object) {
        if (names(partition, object)) {
            return false;
        }
        Collection<Manifest> all = manifestsOf(partition);
        if (!object.getGeneration().equals(image.remote().current())) {
            return image.remote().mayDeleteIn(object.getGeneration());
        }
        return all.isEmpty()
                ? tieredRevision(firstId(partition)) == 0
                : all.stream().allMatch(manifest -> isObsolete(manifest) || !manifest.mayCommit(object));
    }

    /** Whether a manifest has the object, be it only to delete it later. */
    public boolean names(PartitionId partition, RemoteObject object) {
        return manifestsOf(partition).stream().anyMatch(manifest -> manifest.names(object));
    }

    private Collection<Manifest> manifestsOf(PartitionId partition) {
        ManifestId first = firstId(partition);
        return manifests
                .subMap(
                        first,
                        first.toBuilder().setTieredRevision(Long.MAX_VALUE).build())
                .values();
    }

    private static ManifestId firstId(PartitionId partition) {
        return ManifestId.newBuilder()
                .setTopicId(Ids.bytes(partition.topic()))
                .setPartition(partition.partition())
                .build();
    }

    public Usage usage() {
        return new Usage(manifests.size(), removed.size(), (int) Math.ceil(100.0 * memoryBytes / memoryBytesMax));
    }

    /** The records of the changes since the last call. */
    public List<CoordinatorRecord> takeRecords() {
        List<CoordinatorRecord> taken = records;
        records = new ArrayList<>();
        return taken;
    }

    private boolean isObsolete(Manifest manifest) {
        long revision = manifest.id.getTieredRevision();
        return image.revision() >= revision && tieredRevision(manifest.id) != revision;
    }

    private long tieredRevision(ManifestId id) {
        return image.topics()
                .withId(Ids.topic(id.getTopicId()))
                .map(topic -> topic.tiering().revision())
                .orElse(0L);
    }

    private Manifest get(ManifestId id) {
        return Objects.requireNonNullElseGet(manifests.get(id), () -> new Manifest(id));
    }

    private void writeHeader(ManifestId id, int leaderEpoch, long startOffset) {
        var header = ManifestHeader.newBuilder().setLeaderEpoch(leaderEpoch).setStartOffset(startOffset);
        write(
                ManifestKey.newBuilder().setId(id).build(),
                ManifestValue.newBuilder().setHeader(header).build());
    }

    private void write(ManifestKey key, @Nullable ManifestValue value) {
        records.add(new CoordinatorRecord(key.toByteArray(), value == null ? null : value.toByteArray()));
        apply(key, value);
    }

    private void apply(ManifestKey key, @Nullable ManifestValue value) {
        if (!key.hasId()) {
            retained = Objects.requireNonNull(value).getCheckpoints();
            return;
        }
        Manifest manifest = manifests.computeIfAbsent(key.getId(), Manifest::new);
        if (key.hasBaseOffset()) {
            applyObject(manifest, key.getBaseOffset(), value);
        } else if (value != null) {
            manifest.leaderEpoch = value.getHeader().getLeaderEpoch();
            manifest.startOffset = value.getHeader().getStartOffset();
        } else if (manifest.isEmpty()) {
            manifests.remove(manifest.id);
        }
    }

    private void applyObject(Manifest manifest, long baseOffset, @Nullable ManifestValue value) {
        RemoteObject wasLive = manifest.objects.remove(baseOffset);
        RemovedObject wasRemoved = manifest.removed.remove(baseOffset);
        if (wasLive != null) {
            manifest.sizeBytes -= wasLive.getSizeBytes();
            memoryBytes -= heapBytes(wasLive);
        } else if (wasRemoved != null) {
            removed.remove(wasRemoved);
            memoryBytes -= heapBytes(wasRemoved.object());
        }
        if (value == null) {
            return;
        }
        memoryBytes += heapBytes(value.getObject());
        if (value.hasRemovedAtCheckpoint()) {
            var object = new RemovedObject(manifest.id, value.getObject(), value.getRemovedAtCheckpoint());
            manifest.removed.put(baseOffset, object);
            removed.add(object);
        } else {
            manifest.objects.put(baseOffset, value.getObject());
            manifest.sizeBytes += value.getObject().getSizeBytes();
        }
    }

    private static long heapBytes(RemoteObject object) {
        return OBJECT_BYTES + (long) EPOCH_BYTES * object.getEpochsCount();
    }

    private static ManifestKey key(ManifestId id, RemoteObject object) {
        return ManifestKey.newBuilder()
                .setId(id)
                .setBaseOffset(object.getBaseOffset())
                .build();
    }

    private static FlotillaException refused(ErrorCode code, ManifestId id, String problem) {
        return FlotillaError.notApplied(code, "the manifest of " + partition(id) + " " + problem)
                .exception();
    }
}
