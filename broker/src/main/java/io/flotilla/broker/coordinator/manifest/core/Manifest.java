package io.flotilla.broker.coordinator.manifest.core;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.EpochStart;
import io.flotilla.proto.internal.v1.FindObjects;
import io.flotilla.proto.internal.v1.ManifestId;
import io.flotilla.proto.internal.v1.ManifestKey;
import io.flotilla.proto.internal.v1.ManifestSummary;
import io.flotilla.proto.internal.v1.PageRange;
import io.flotilla.proto.internal.v1.RemoteObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The entries of one tiered partition, which never overlap. {@link ManifestCore} changes it. */
final class Manifest {
    static final Comparator<ManifestId> ID_ORDER = Comparator.comparingInt(ManifestId::getPartition)
            .thenComparing(ManifestId::getTopicId, ByteString.unsignedLexicographicalComparator())
            .thenComparingLong(ManifestId::getTieredRevision);

    private static final int SMALL_OBJECT_BYTES = 8 << 20;
    private static final int SMALL_OBJECTS_MAX = 16;

    final ManifestId id;

    /** By base offset; contiguous. Each ends after the start offset. Ranges come first, and the last is an object. */
    final NavigableMap<Long, ManifestEntry> live = new TreeMap<>();

    /** By base offset. Each ends at or before the start offset. */
    final NavigableMap<Long, ManifestEntry> removed = new TreeMap<>();

    /** By nonce. */
    private final NavigableMap<Long, ManifestEntry> replacedPages = new TreeMap<>();

    /** How many entries name each page, by its nonce. */
    private final Map<Long, Integer> pages = new TreeMap<>();

    int leaderEpoch = -1;
    long startOffset;

    /** Of the live entries. */
    private long sizeBytes;

    private int objects;
    private int unpagedObjects;

    Manifest(ManifestId id) {
        this.id = id;
    }

    /** Never decreases. */
    long endOffset() {
        return live.isEmpty() ? startOffset : live.lastEntry().getValue().nextOffset();
    }

    boolean hasManySmallObjects() {
        return live.size() + removed.size() >= SMALL_OBJECTS_MAX && sizeBytes < (long) SMALL_OBJECT_BYTES * objects;
    }

    boolean isEmpty() {
        return live.isEmpty() && removed.isEmpty() && replacedPages.isEmpty();
    }

    /** Once false, it stays false, so the object can be deleted unless the manifest or one of its pages names it. */
    boolean mayCommit(RemoteObject object) {
        return object.getLeaderEpoch() >= leaderEpoch && object.getBaseOffset() >= endOffset();
    }

    /** Does not see into pages. */
    boolean names(RemoteObject object) {
        return at(object.getBaseOffset())
                .filter(entry -> !entry.isPaged() && entry.nonce() == object.getNonce())
                .isPresent();
    }

    boolean namesPage(long nonce) {
        return pages.containsKey(nonce);
    }

    /** The live or removed entry that has the offset. */
    Optional<ManifestEntry> at(long offset) {
        return at(live, offset).or(() -> at(removed, offset));
    }

    private static Optional<ManifestEntry> at(NavigableMap<Long, ManifestEntry> entries, long offset) {
        return Optional.ofNullable(entries.floorEntry(offset))
                .map(Map.Entry::getValue)
                .filter(entry -> offset < entry.nextOffset());
    }

    /** The entries that have any of these offsets. */
    List<ManifestEntry> overlapping(long baseOffset, long nextOffset) {
        List<ManifestEntry> found = new ArrayList<>();
        at(baseOffset).ifPresent(found::add);
        found.addAll(live.subMap(baseOffset, false, nextOffset, false).values());
        found.addAll(removed.subMap(baseOffset, false, nextOffset, false).values());
        return found;
    }

    @Nullable
    ManifestEntry get(ManifestKey key) {
        return key.hasReplacedPage()
                ? replacedPages.get(key.getReplacedPage())
                : live.getOrDefault(key.getBaseOffset(), removed.get(key.getBaseOffset()));
    }

    boolean has(ManifestEntry entry) {
        return entry.equals(get(entry.key()));
    }

    Stream<ManifestEntry> awaitingDeletion() {
        return Stream.concat(removed.values().stream(), replacedPages.values().stream());
    }

    void add(ManifestEntry entry) {
        mapOf(entry).put(entry.isReplacedPage() ? entry.nonce() : entry.baseOffset(), entry);
        count(entry, 1);
    }

    void remove(ManifestEntry entry) {
        mapOf(entry).remove(entry.isReplacedPage() ? entry.nonce() : entry.baseOffset());
        count(entry, -1);
    }

    private Map<Long, ManifestEntry> mapOf(ManifestEntry entry) {
        if (entry.isReplacedPage()) {
            return replacedPages;
        }
        return entry.isLive() ? live : removed;
    }

    private void count(ManifestEntry entry, int sign) {
        if (entry.isPaged()) {
            pages.merge(entry.nonce(), sign, (before, change) -> before + change == 0 ? null : before + change);
        }
        if (entry.isLive()) {
            sizeBytes += sign * entry.sizeBytes();
            objects += sign * entry.objects();
            unpagedObjects += entry.isPaged() ? 0 : sign;
        }
    }

    /** The first entry, if it is a range whose first object is below the start offset. */
    Optional<ManifestEntry> trimmedRange() {
        return Optional.ofNullable(live.firstEntry())
                .map(Map.Entry::getValue)
                .filter(first -> first.isPaged() && first.range().getFirstNextOffset() <= startOffset);
    }

    int unpagedObjects() {
        return unpagedObjects;
    }

    /** Leaves out the last object, so that a repeated commit finds it. */
    PageTask.Write nextPage(long nonce, int objectsMax) {
        List<RemoteObject> unpaged = live.values().stream()
                .filter(entry -> !entry.isPaged())
                .limit(Math.min(unpagedObjects - 1, objectsMax))
                .map(ManifestEntry::object)
                .toList();
        Optional<ManifestEntry> last = at(live, unpaged.get(0).getBaseOffset() - 1)
                .filter(range -> range.objects() + unpaged.size() <= objectsMax);
        return new PageTask.Write(id, nonce, last, unpaged);
    }

    /** Counts a {@link #trimmedRange} as one old and empty object, so that retention by size never deletes too much. */
    ManifestSummary.Builder summary() {
        ManifestSummary.Builder summary = ManifestSummary.newBuilder()
                .setStartOffset(startOffset)
                .setEndOffset(endOffset())
                .setSizeBytes(sizeBytes)
                .setObjects(objects);
        if (live.isEmpty()) {
            return summary;
        }
        ManifestEntry first = live.firstEntry().getValue();
        PageRange range = first.range();
        if (trimmedRange().isPresent()) {
            return summary.setSizeBytes(sizeBytes - range.getSizeBytes()).setObjects(objects - range.getObjects() + 1);
        }
        return first.isPaged()
                ? summary.setFirstNewestMs(range.getFirstNewestMs()).setFirstSizeBytes(range.getFirstSizeBytes())
                : summary.setFirstNewestMs(first.object().getNewestMs())
                        .setFirstSizeBytes(first.object().getSizeBytes());
    }

    List<EpochStart> epochs() {
        List<EpochStart> epochs = new ArrayList<>();
        live.values().forEach(entry -> ManifestEntry.addLater(epochs, entry.epochs()));
        return epochs;
    }

    List<ManifestEntry> find(FindObjects query) {
        long from = Objects.requireNonNullElse(live.floorKey(query.getOffset()), query.getOffset());
        return ObjectSearch.find(live.tailMap(from).values(), query);
    }
}
