package io.flotilla.broker.coordinator.manifest.core;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.ManifestHeader;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestPage;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestResponse;
import io.flotilla.proto.internal.v1.ManifestValue;
import io.flotilla.proto.internal.v1.RemoteObject;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The manifests of one shard. A change applies its records at once, and {@link #takeRecords} returns them. No result
 * may be acted on until they are committed. Not thread-safe.
 */
public final class ManifestCore {
    /** Bounds one append while the manifests of a large topic are dropped. */
    private static final int DROP_RECORDS_MAX = 1_000;

    private final long memoryBytesMax;
    private final NavigableMap<ManifestId, Manifest> manifests = new TreeMap<>(Manifest.ID_ORDER);
    private final DeletionQueue deletions = new DeletionQueue();
    private final Queue<Manifest> obsolete = new ArrayDeque<>();

    /** The nonces of the only new pages that may enter a manifest. Not stored, so a reload fences their writer. */
    private final NavigableSet<Long> plannedPages = new TreeSet<>();

    /** The last manifest that got a page task. The next ones have their turn before it gets another. */
    private @Nullable ManifestId pageCursor;

    private List<CoordinatorRecord> records = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private long memoryBytes;
    private int removedEntries;
    private int removedObjects;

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
            case FIND -> manifest.find(request.getFind()).forEach(entry -> addTo(response, entry));
            case KIND_NOT_SET -> throw refused(ErrorCode.INVALID_REQUEST, id, "got an unknown kind of request");
        }
        if (!request.hasFind()) {
            manifest.trimmedRange().ifPresent(entry -> addTo(response, entry));
        }
        // Keeps a topic with a very short local retention from filling the shard for all others.
        response.getSummaryBuilder()
                .setFullObjectsOnly(memoryBytes > memoryBytesMax / 2 && manifest.hasManySmallObjects());
        return response.mergeSummary(manifest.summary().build()).build();
    }

    private static void addTo(ManifestResponse.Builder response, ManifestEntry entry) {
        if (entry.isPaged()) {
            response.setRange(entry.range());
        } else {
            response.addObjects(entry.object());
        }
    }

    private void commit(Manifest manifest, RemoteObject object) {
        if (manifest.names(object)) {
            return;
        }
        long base = object.getBaseOffset();
        boolean leavesGap = !manifest.live.isEmpty() && base > manifest.endOffset();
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
        long committedAt = image.featureLevel() >= FeatureRange.CHECKPOINT_PINS ? Math.max(0, newestCheckpoint()) : 0;
        ManifestEntry entry = ManifestEntry.of(
                manifest.id,
                object.toBuilder().setCommittedAtCheckpoint(committedAt).build());
        if (memoryBytes + entry.heapBytes() > memoryBytesMax) {
            throw refused(
                    ErrorCode.POLICY_VIOLATION,
                    manifest.id,
                    "is in a shard that has reached its limit of " + memoryBytesMax
                            + " bytes; give the brokers more heap, lower the retention of tiered topics, or unpin"
                            + " old checkpoints");
        }
        if (manifest.live.isEmpty()) {
            trim(manifest, base);
        }
        write(entry);
    }

    /** Needs no page: a range that the offset divides stays whole until it is {@link #split}. */
    private void trim(Manifest manifest, long startOffset) {
        if (startOffset > manifest.startOffset) {
            writeHeader(manifest.id, manifest.leaderEpoch, startOffset);
        }
        for (ManifestEntry entry :
                List.copyOf(manifest.live.headMap(startOffset).values())) {
            if (entry.nextOffset() <= startOffset) {
                write(entry.removedAt(newestCheckpoint()));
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

    // ---- pages ---------------------------------------------------------------------------------------------------

    /** Whether {@link #planPages} would change or return anything. */
    public boolean hasPageTasks(int objectsMin) {
        return !plannedPages.isEmpty()
                || manifests.values().stream().anyMatch(manifest -> hasPageTask(manifest, objectsMin));
    }

    private boolean hasPageTask(Manifest manifest, int objectsMin) {
        return manifest.trimmedRange().isPresent()
                || (manifest.unpagedObjects() > objectsMin && image.featureLevel() >= FeatureRange.MANIFEST_PAGES);
    }

    /**
     * Returns the tasks of the next manifests, and none after the last one. Cancels the earlier writes, whose pages are
     * orphans from now on.
     */
    public List<PageTask> planPages(int objectsMin, int objectsMax, int tasksMax, LongSupplier nonces) {
        plannedPages.clear();
        Collection<Manifest> rest = (pageCursor == null ? manifests : manifests.tailMap(pageCursor, false)).values();
        List<Manifest> due = rest.stream()
                .filter(manifest -> hasPageTask(manifest, objectsMin))
                .limit(tasksMax)
                .toList();
        pageCursor = due.isEmpty() ? null : due.get(due.size() - 1).id;
        List<PageTask> tasks = new ArrayList<>();
        for (Manifest manifest : due) {
            manifest.trimmedRange().ifPresent(first -> tasks.add(new PageTask.Split(first)));
            if (manifest.unpagedObjects() > objectsMin) {
                PageTask.Write write = manifest.nextPage(nonces.getAsLong(), objectsMax);
                plannedPages.add(write.nonce());
                tasks.add(write);
            }
        }
        return tasks;
    }

    /**
     * Replaces entries with a page that is in the store. Returns false if they have changed since the plan.
     *
     * @param objects those in the page
     */
    public boolean addPage(PageTask.Write task, ManifestPage page, List<RemoteObject> objects) {
        Manifest manifest = get(task.id());
        if (!plannedPages.remove(task.nonce())
                || !page.getGeneration().equals(image.remote().current())
                || !manifest.has(ManifestEntry.of(task.id(), task.objects().get(0)))
                || !task.last().map(manifest::has).orElse(true)) {
            return false;
        }
        ManifestPage committed = page.toBuilder()
                .setCommittedAtCheckpoint(Math.max(0, newestCheckpoint()))
                .build();
        task.last().ifPresent(last -> write(last.replacedAt(newestCheckpoint())));
        takeOver(manifest, ManifestEntry.of(manifest.id, committed, objects));
        return true;
    }

    /**
     * Removes the objects of a range that are below the start offset. Returns false if the range has changed.
     *
     * @param objects those of the range
     */
    public boolean split(ManifestEntry first, List<RemoteObject> objects) {
        Manifest manifest = get(first.id());
        if (!manifest.trimmedRange().equals(Optional.of(first))) {
            return false;
        }
        int trimmed = (int) objects.stream()
                .filter(object -> object.getNextOffset() <= manifest.startOffset)
                .count();
        ManifestPage page = first.range().getPage();
        write(ManifestEntry.of(manifest.id, page, objects.subList(trimmed, objects.size())));
        write(ManifestEntry.of(manifest.id, page, objects.subList(0, trimmed)).removedAt(newestCheckpoint()));
        mergeRemoved(manifest);
        return true;
    }

    /** Retention removes objects one by one, which under a pin would otherwise take an entry each. */
    private void mergeRemoved(Manifest manifest) {
        ManifestEntry last = null;
        for (ManifestEntry entry : List.copyOf(manifest.removed.values())) {
            if (last != null && entry.continues(last) && deletions.expireTogether(last, entry)) {
                last = last.followedBy(entry);
                takeOver(manifest, last);
            } else {
                last = entry;
            }
        }
    }

    /** The first record is the whole change. The tombstones only let the cleaner drop what it supersedes. */
    private void takeOver(Manifest manifest, ManifestEntry entry) {
        List<ManifestEntry> superseded = manifest.overlapping(entry.baseOffset(), entry.nextOffset());
        write(entry);
        superseded.stream().filter(old -> old.baseOffset() > entry.baseOffset()).forEach(old -> write(old.key(), null));
    }

    // ---- deletion ------------------------------------------------------------------------------------------------

    /** Neither number decreases, so a delayed request has no effect. Returns the result. */
    public RetainedCheckpoints retain(RetainedCheckpoints checkpoints) {
        RetainedCheckpoints merged = deletions.mergedWith(checkpoints);
        if (!merged.equals(deletions.retained())) {
            write(
                    ManifestKey.getDefaultInstance(),
                    ManifestValue.newBuilder().setCheckpoints(merged).build());
        }
        return merged;
    }

    private long newestCheckpoint() {
        return deletions.retained().getNewest();
    }

    /** Whether any entry awaits deletion, now or after a checkpoint. */
    public boolean hasRemoved() {
        return removedEntries > 0;
    }

    /** The removed entries with objects that no retained or pinned checkpoint names. */
    public List<Deletion> deletable(int max) {
        List<Deletion> deletable = deletions.deletable(max);
        for (Deletion deletion : deletable) {
            ManifestEntry entry = deletion.entry();
            Manifest manifest = get(entry.id());
            Invariant.check(
                    manifest.has(entry)
                            && manifest.overlapping(entry.baseOffset(), entry.nextOffset()).stream()
                                    .noneMatch(other -> other.isLive() && !entry.isReplacedPage()),
                    "the manifest of %s still serves the removed offsets [%d, %d)",
                    partition(entry.id()),
                    entry.baseOffset(),
                    entry.nextOffset());
        }
        return deletable;
    }

    /** Forgets the objects of a {@link #deletable} entry. Any that the store still has are now orphans. */
    public void forget(Deletion.Done deleted) {
        ManifestEntry entry = deleted.entry();
        Manifest manifest = get(entry.id());
        if (manifest.has(entry)) {
            write(entry.key(), deleted.rest().map(ManifestEntry::value).orElse(null));
            if (manifest.isEmpty() && isObsolete(manifest)) {
                obsolete.add(manifest);
            }
        }
    }

    /**
     * Whether no manifest names the object, or ever will, unless one of its {@link #rangesAt} does. It must have been
     * listed before this call: its manifest was opened before the upload, so this shard's metadata cannot predate its
     * topic.
     *
     * @param object only the parts of its key are read
     */
    public boolean mayBeOrphan(PartitionId partition, RemoteObject object) {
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

    /** Whether a manifest has the object outside its pages, be it only to delete it later. */
    public boolean names(PartitionId partition, RemoteObject object) {
        return manifestsOf(partition).stream().anyMatch(manifest -> manifest.names(object));
    }

    /** The live and removed ranges whose pages may name an object with this base offset. */
    public List<ManifestEntry> rangesAt(PartitionId partition, long baseOffset) {
        return manifestsOf(partition).stream()
                .flatMap(manifest -> manifest.at(baseOffset).stream())
                .filter(ManifestEntry::isPaged)
                .toList();
    }

    /** Once false for a page that was listed before the call, it stays false. */
    public boolean needsPage(PartitionId partition, long nonce) {
        return plannedPages.contains(nonce)
                || manifestsOf(partition).stream().anyMatch(manifest -> manifest.namesPage(nonce));
    }

    // ---- state ---------------------------------------------------------------------------------------------------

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
        return new Usage(manifests.size(), removedObjects, (int) Math.ceil(100.0 * memoryBytes / memoryBytesMax));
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

    private void write(ManifestEntry entry) {
        write(entry.key(), entry.value());
    }

    private void write(ManifestKey key, @Nullable ManifestValue value) {
        records.add(new CoordinatorRecord(key.toByteArray(), value == null ? null : value.toByteArray()));
        apply(key, value);
    }

    private void apply(ManifestKey key, @Nullable ManifestValue value) {
        if (!key.hasId()) {
            deletions.retain(
                    Objects.requireNonNull(value).getCheckpoints(),
                    manifests.values().stream().flatMap(Manifest::awaitingDeletion));
            return;
        }
        Manifest manifest = manifests.computeIfAbsent(key.getId(), Manifest::new);
        if (key.hasBaseOffset() || key.hasReplacedPage()) {
            applyEntry(manifest, key, value);
        } else if (value != null) {
            manifest.leaderEpoch = value.getHeader().getLeaderEpoch();
            manifest.startOffset = value.getHeader().getStartOffset();
        } else if (manifest.isEmpty()) {
            manifests.remove(manifest.id);
        }
    }

    /**
     * An entry takes over its offsets from all earlier ones. So neither a partly written change nor a tombstone that
     * this replica has missed leaves two entries for one object.
     */
    private void applyEntry(Manifest manifest, ManifestKey key, @Nullable ManifestValue value) {
        ManifestEntry previous = manifest.get(key);
        if (previous != null) {
            remove(manifest, previous);
        }
        if (value == null) {
            return;
        }
        ManifestEntry entry = ManifestEntry.of(manifest.id, value);
        if (!entry.isReplacedPage()) {
            for (ManifestEntry old : manifest.overlapping(entry.baseOffset(), entry.nextOffset())) {
                remove(manifest, old);
                if (old.isPaged() && old.baseOffset() < entry.baseOffset()) {
                    add(manifest, old.with(old.range().toBuilder().setNextOffset(entry.baseOffset())));
                }
            }
        }
        add(manifest, entry);
    }

    private void add(Manifest manifest, ManifestEntry entry) {
        manifest.add(entry);
        memoryBytes += entry.heapBytes();
        if (!entry.isLive()) {
            deletions.add(entry);
            removedEntries++;
            removedObjects += entry.objects();
        }
    }

    private void remove(Manifest manifest, ManifestEntry entry) {
        manifest.remove(entry);
        memoryBytes -= entry.heapBytes();
        if (!entry.isLive()) {
            deletions.remove(entry);
            removedEntries--;
            removedObjects -= entry.objects();
        }
    }

    private static FlotillaException refused(ErrorCode code, ManifestId id, String problem) {
        return FlotillaError.notApplied(code, "the manifest of " + partition(id) + " " + problem)
                .exception();
    }
}
