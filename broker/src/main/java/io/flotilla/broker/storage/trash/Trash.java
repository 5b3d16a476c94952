package io.flotilla.broker.storage.trash;

import com.google.common.primitives.Longs;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.Inodes;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashRoom;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import io.flotilla.proto.v1.TrashedTopic;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The trash of one log directory (docs/design/storage-format.md#trash). It hard-links segments before their log removes
 * them, so the removal itself is the same with and without it. Only a failed fsync takes the directory offline; after
 * another failure, the records are not kept. Thread-safe; changes block and are serialized.
 */
public final class Trash {
    public static final String FOLDER = "trash";

    /** Above this, entries are evicted. Their notes stay, up to twice this number of entries in all. */
    public static final int ENTRIES_MAX = 20_000;

    /** The limit of logs and segments in all entries, as a multiple of that of entries. */
    private static final int PARTS_PER_ENTRY = 10;

    /** The limit of entries is divided by this for those of empty topics. */
    private static final int EMPTY_ENTRIES_DIVISOR = 20;

    /** An entry with this many segments is not extended, since each extension rewrites their list. */
    private static final int SHARED_SEGMENTS_MAX = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(Trash.class);
    private static final double USED_SHARE_MAX = 0.7;
    private static final String NEEDS_ROOM =
            "it needs a working disk that is under 70 % full in bytes and inodes, with twice log.free.bytes.min free";

    /** Consecutive removals share an entry for this fraction of its life, since some clients delete every minute. */
    private static final int ENTRIES_PER_LIFE = 24;

    /** The same above half the limit of entries, which leaves the other half to further partitions and topics. */
    private static final int ENTRIES_PER_LIFE_CROWDED = 2;

    /** A restore that has not asked for {@link #room} for this long is abandoned, and holds no entry. */
    private static final Duration RESTORE_IDLE_MAX = Duration.ofDays(1);

    private final Disk disk;
    private final DirectoryHealth health;
    private final long freeBytesMin;
    private final TrashTopics topics = new TrashTopics();
    private final AtomicLongArray deletedRecords = new AtomicLongArray(DeletionCause.values().length);

    /** By number, which grows with time. */
    private final NavigableMap<Long, TrashEntry> entries = new ConcurrentSkipListMap<>();

    /** The entries that have a folder. An evicted one is only in memory if the disk is nearly full. */
    private final NavigableSet<Long> stored = new ConcurrentSkipListSet<>();

    /** Null until the broker has its metadata; nothing is kept or expires before. */
    private volatile @Nullable Policy policy;

    /** Written under this. */
    private volatile long lastNumber;

    /** The last time at which a restore asked for {@link #room}, or none was incomplete; at first, the start. */
    private volatile long restoreActiveNanos;

    /** The sum of {@link TrashEntries#parts}. */
    private long parts;

    /** Whether every entry on the disk is in {@code entries}. Written under this. */
    private volatile boolean loaded = true;

    private boolean hasDurableFolder;
    private long nextCrowdedWarningMs;

    /**
     * @param retentionMs how long a topic's entries stay, by the current settings
     * @param restoring the topics whose entries an incomplete restore reads
     * @param foldsEmptyLogs whether the feature level allows the bitmaps of empty logs
     */
    public record Policy(
            Clock clock,
            ToLongFunction<TrashedTopic> retentionMs,
            int entriesMax,
            Supplier<Set<TopicId>> restoring,
            boolean foldsEmptyLogs) {
        public Policy(Clock clock, ToLongFunction<TrashedTopic> retentionMs, int entriesMax) {
            this(clock, retentionMs, entriesMax, Set::of, true);
        }

        public Policy(Clock clock, ToLongFunction<TrashedTopic> retentionMs) {
            this(clock, retentionMs, ENTRIES_MAX);
        }
    }

    /**
     * A range of a log to keep.
     *
     * @param range without segments
     * @param swapLock the cleaner replaces no segment while it is held
     */
    public record Source(String folder, TrashedLog range, Object swapLock) {}

    private Trash(Disk disk, DirectoryHealth health, long freeBytesMin) {
        this.disk = disk;
        this.health = health;
        this.freeBytesMin = freeBytesMin;
    }

    /** Reads the entries, and deletes those that a crash has left incomplete. Creates no file. */
    public static Trash load(Disk disk, DirectoryHealth health, long freeBytesMin) {
        var trash = new Trash(disk, health, freeBytesMin);
        if (disk.exists(FOLDER)) {
            trash.attempt("read", () -> {
                trash.topics.load(disk);
                trash.lastNumber = trash.topics.sparedNumber();
            });
            trash.loaded = false;
            trash.loadEntries();
        }
        return trash;
    }

    /** Reads the entries that a disk error has kept from being read. Returns false if some still cannot be. */
    public boolean loadEntries() {
        if (!loaded) {
            synchronized (this) {
                List<String> names = new ArrayList<>();
                boolean complete = attempt("read", () -> names.addAll(disk.list(FOLDER)));
                for (String name : names) {
                    complete &= attempt("read", () -> loadEntry(name));
                }
                loaded = complete;
            }
        }
        return loaded;
    }

    private void loadEntry(String name) {
        Long number = Longs.tryParse(name);
        if (number != null && !entries.containsKey(number)) {
            lastNumber = Math.max(lastNumber, number);
            TrashEntry entry = files(number).read();
            if (entry == null) {
                LOG.warn("Deleting {}/{}/{}, which is incomplete or corrupt", disk.name(), FOLDER, name);
                files(number).delete();
            } else {
                put(number, entry);
                stored.add(number);
            }
        }
    }

    private @Nullable TrashEntry put(long number, TrashEntry entry) {
        TrashEntry before = entries.put(number, entry);
        parts += TrashEntries.parts(entry) - (before == null ? 0 : TrashEntries.parts(before));
        return before;
    }

    private void remove(long number) {
        TrashEntry before = entries.remove(number);
        parts -= before == null ? 0 : TrashEntries.parts(before);
    }

    private TrashFiles files(long number) {
        return new TrashFiles(disk, number);
    }

    public void setPolicy(Policy current) {
        if (policy == null) {
            restoreActiveNanos = current.clock().nanos();
        }
        policy = current;
    }

    @Nullable
    Policy policy() {
        return policy;
    }

    public TrashTopics topics() {
        return topics;
    }

    /** By number, oldest first. Does not block. */
    public NavigableMap<Long, TrashEntry> entries() {
        return Collections.unmodifiableNavigableMap(entries);
    }

    /** The size of the kept segments, some of which their logs still use. Does not block. */
    public long sizeBytes() {
        return entries.values().stream()
                .flatMap(entry -> entry.getLogsList().stream())
                .flatMap(log -> log.getSegmentsList().stream())
                .mapToLong(TrashedSegment::getSizeBytes)
                .sum();
    }

    /** Counts records that a log of this directory has lost, whether or not they are kept. */
    public void count(DeletionCause cause, long records) {
        deletedRecords.addAndGet(cause.ordinal(), records);
    }

    public long deletedRecords(DeletionCause cause) {
        return deletedRecords.get(cause.ordinal());
    }

    /** Keeps the ranges, durably on return. Without space, or for a routine purge, it only notes that they are gone. */
    public synchronized void keep(TrashedTopic topic, TrashCause cause, List<Source> ranges) {
        Policy now = policy;
        long retentionMs = now == null ? 0 : now.retentionMs().applyAsLong(topic);
        if (now == null || retentionMs == 0 || health.isOffline()) {
            return;
        }
        makeRoom(); // what has filled the disk since the last poll may matter less
        long nowMs = now.clock().wallMs();
        var entry = TrashEntry.newBuilder().setTopic(topic).setCause(cause).setRemovedMs(nowMs);
        boolean deletion = cause == TrashCause.TRASH_CAUSE_TOPIC_DELETION;
        List<Source> sources = deletion && now.foldsEmptyLogs() ? TrashEntries.foldEmptyLogs(entry, ranges) : ranges;
        sources.forEach(source -> entry.addLogs(source.range()));
        boolean hasRoom = topic.getMoving() || hasRoom(!heldTopics().isEmpty());
        Long shared = deletion ? null : continueEarlier(entry, sources.getFirst(), hasRoom, now);
        long number = shared != null ? shared : Math.max(lastNumber + 1, nowMs);
        lastNumber = Math.max(lastNumber, number);
        if (TrashEntries.isRoutinePurge(entry)) {
            put(number, noteOf(entry.build()));
            if (hasRoom) {
                attempt("write to", () -> write(number, noteOf(entry.build())));
            }
        } else if (!hasRoom || !attempt("write to", () -> store(number, entry, sources))) {
            evict(number, entry.build(), NEEDS_ROOM);
        }
        enforceLimits(now.entriesMax());
    }

    /**
     * Counts the removal, and merges the partition's last entry into it if they can be one.
     *
     * @return the number of that entry, or null
     */
    private @Nullable Long continueEarlier(TrashEntry.Builder next, Source source, boolean hasRoom, Policy now) {
        Map.Entry<Long, TrashEntry> last = null;
        boolean overtaken = false;
        int others = 0;
        for (var known : entries.entrySet()) {
            TrashEntry entry = known.getValue();
            others += entry.getCause() == TrashCause.TRASH_CAUSE_DELETE_RECORDS ? 0 : 1;
            if (entry.getCause() != TrashCause.TRASH_CAUSE_TOPIC_DELETION
                    && entry.getLogs(0).getPartition() == source.range().getPartition()
                    && entry.getTopic().getId().equals(next.getTopic().getId())) {
                overtaken = entry.getCause() != next.getCause();
                last = overtaken ? last : known;
            }
        }
        if (next.getCause() != TrashCause.TRASH_CAUSE_COMPACTION_CHANGE) {
            next.setRemovals(1 + (last == null ? 0 : last.getValue().getRemovals()));
        }
        if (last == null || TrashEntries.isRoutine(last.getValue()) != TrashEntries.isRoutine(next)) {
            return null;
        }
        TrashEntry open = last.getValue();
        TrashedLog before = open.getLogs(0);
        boolean continues = TrashEntries.isRoutinePurge(next)
                ? before.getEndOffset() <= source.range().getStartOffset()
                : !overtaken
                        && open.getEvicted() != hasRoom
                        && before.getEndOffset() == source.range().getStartOffset()
                        && before.getSegmentsCount() < SHARED_SEGMENTS_MAX
                        && !before.hasMoved()
                        && open.getRemovedMs() > next.getRemovedMs() - sharedMs(next, others, now)
                        && files(last.getKey()).canExtend(before, source);
        if (!continues) {
            return null;
        }
        next.setRemovedMs(open.getRemovedMs())
                .getLogsBuilder(0)
                .setStartOffset(before.getStartOffset())
                .addAllSegments(before.getSegmentsList());
        return last.getKey();
    }

    /** @param count of the entries, without those of delete-records, which must not shorten another's stay */
    private long sharedMs(TrashEntry.Builder next, int count, Policy now) {
        boolean crowded = count >= now.entriesMax() / 2;
        if (crowded && next.getRemovedMs() >= nextCrowdedWarningMs) {
            nextCrowdedWarningMs = next.getRemovedMs() + Duration.ofHours(1).toMillis();
            LOG.warn(
                    "The trash of {} has {} of at most {} entries: repeated removals from a partition may now stay for"
                            + " only half of trash.retention.ms. Set that to 0 for topics that need no trash",
                    disk.name(),
                    count,
                    now.entriesMax());
        }
        return now.retentionMs().applyAsLong(next.getTopic()) / (crowded ? ENTRIES_PER_LIFE_CROWDED : ENTRIES_PER_LIFE);
    }

    private void enforceLimits(int entriesMax) {
        int emptyMax = Math.max(1, entriesMax / EMPTY_ENTRIES_DIVISOR);
        if (entries.size() > emptyMax) {
            entries.descendingMap().entrySet().stream()
                    .filter(entry -> TrashEntries.isEmpty(entry.getValue()) && !isHeld(entry.getValue()))
                    .skip(emptyMax)
                    .forEach(entry -> drop(entry.getKey()));
        }
        long partsMax = (long) PARTS_PER_ENTRY * entriesMax;
        int count = entries.size();
        long excess = count <= entriesMax
                ? 0
                : entries.values().stream().filter(TrashEntries::hasSegments).count() - entriesMax;
        if (excess <= 0 && count <= 2 * entriesMax && parts <= partsMax) {
            return;
        }
        String limit = "it is limited to " + entriesMax + " entries, with " + partsMax + " logs and segments";
        for (var found : new EvictionOrder(entries).firstToLast()) {
            TrashEntry entry = found.getValue();
            if (isHeld(entry)) {
                continue;
            }
            boolean isNote = !TrashEntries.hasSegments(entry);
            if (!isNote && (excess > 0 || parts > partsMax)) {
                evict(found.getKey(), entry, limit);
                excess--;
                isNote = true;
            }
            if (isNote && (count > 2 * entriesMax || parts > partsMax)) {
                LOG.warn(
                        "The trash of {} has too many notes of evictions, and drops one of topic {}: a restore may not"
                                + " report those records as missing",
                        disk.name(),
                        entry.getTopic().getName());
                drop(found.getKey());
                count--;
            }
        }
    }

    private void drop(long number) {
        remove(number);
        attempt("delete from", () -> deleteFiles(number));
    }

    private void store(long number, TrashEntry.Builder entry, List<Source> sources) {
        createFolder();
        stored.add(number);
        for (int i = 0; i < sources.size(); i++) {
            entry.setLogs(i, files(number).link(entry.getLogs(i), sources.get(i)));
        }
        files(number).write(entry.build());
        put(number, entry.build());
    }

    private void createFolder() {
        if (!hasDurableFolder) {
            disk.createDirectory(FOLDER);
            disk.syncDirectory("");
            hasDurableFolder = true;
        }
    }

    private void write(long number, TrashEntry entry) {
        createFolder();
        stored.add(number);
        files(number).write(entry);
    }

    private static TrashEntry noteOf(TrashEntry entry) {
        var note = entry.toBuilder().setEvicted(true);
        note.getLogsBuilderList().forEach(log -> log.clearSegments().clearAborts());
        return note.build();
    }

    /** Drops the segments. The entry stays, so that a restore can say what it lacks. */
    private void evict(long number, TrashEntry entry, String reason) {
        TrashEntry note = noteOf(entry);
        TrashEntry before = put(number, note);
        if ((before == null || !before.getEvicted()) && !TrashEntries.isEmpty(entry)) {
            LOG.warn(
                    "The trash of {} cannot keep deleted records of topic {}: {}",
                    disk.name(),
                    entry.getTopic().getName(),
                    reason);
        }
        attempt("delete from", () -> {
            files(number).deleteSegments();
            if (isNearlyFull()) {
                deleteFiles(number);
            } else {
                write(number, note);
            }
        });
    }

    private void deleteFiles(long number) {
        if (stored.remove(number)) {
            files(number).delete();
        }
    }

    /**
     * True if the disk cannot tell: an eviction cannot be undone, and the next poll asks again.
     *
     * @param spared whether only a nearly full disk has none
     */
    private boolean hasRoom(boolean spared) {
        try {
            return !isNearlyFull() && (spared || !isMostlyUsed());
        } catch (DiskException e) {
            return true;
        }
    }

    /** As {@code df} computes it. */
    private boolean isMostlyUsed() {
        double used = (double) disk.usedBytes();
        return used >= USED_SHARE_MAX * (used + (double) disk.freeBytes())
                || disk.inodes().areScarce();
    }

    private boolean isNearlyFull() {
        return disk.freeBytes() / 2 < freeBytesMin || disk.inodes().areNearReserve();
    }

    /** Whether an incomplete restore reads the entry, so that it is neither evicted nor expires. */
    private boolean isHeld(TrashEntry entry) {
        return heldTopics().contains(TrashTopics.idOf(entry.getTopic()));
    }

    /** A move may itself have filled the disk, so cancelling it must not evict its records. */
    private boolean outlastsFullDisk(TrashEntry entry) {
        return isHeld(entry) || TrashEntries.isOfUnfinishedMove(entry);
    }

    private Set<TopicId> heldTopics() {
        Policy now = policy;
        return now == null || now.clock().nanos() - restoreActiveNanos >= RESTORE_IDLE_MAX.toNanos()
                ? Set.of()
                : now.restoring().get();
    }

    /** Lets the present entries stay until the disk is nearly full, since a restore is filling it. Does not block. */
    public void spareEntries() {
        topics.spareUpTo(lastNumber);
    }

    /** Evicts entries until the disk has room. Returns at once if it has. */
    public void makeRoom() {
        Policy now = policy;
        if (!stored.isEmpty() && !heldTopics().isEmpty()) {
            spareEntries();
        }
        if (stored.isEmpty() || health.isOffline() || hasRoom(now == null)) {
            return;
        }
        synchronized (this) {
            if (!hasRoom(now == null)) { // another thread may have made it
                evictForSpace(now != null);
            }
            attempt("delete from", () -> {
                for (long number : stored) {
                    TrashEntry entry = entries.get(number);
                    if (!isNearlyFull()) {
                        return;
                    } else if (entry == null || entry.getEvicted()) {
                        deleteFiles(number);
                    }
                }
            });
        }
    }

    /** @param informed false until the metadata tells which of the spared entries a restore still reads */
    private void evictForSpace(boolean informed) {
        var order = new EvictionOrder(entries);
        boolean nearlyFull = !hasRoom(true);
        for (var found : order.firstToLast()) {
            long number = found.getKey();
            TrashEntry entry = found.getValue();
            boolean spared = number <= topics.sparedNumber() || entry.getTopic().getMoving();
            if (!stored.contains(number) || (informed ? outlastsFullDisk(entry) : spared)) {
                continue;
            } else if (order.isOfRoutinePurges(entry)
                    || (nearlyFull && TrashEntries.isEmpty(entry))
                    || (entry.getEvicted() && disk.inodes().areScarce())) {
                put(number, noteOf(entry));
                attempt("delete from", () -> deleteFiles(number)); // even a note takes inodes
            } else if (TrashEntries.hasSegments(entry) && (nearlyFull || !spared)) {
                evict(number, entry, NEEDS_ROOM);
            } else {
                continue;
            }
            if (hasRoom(!informed)) {
                return;
            }
            nearlyFull = !hasRoom(true);
        }
    }

    /** Queries the disk for a restore's next step, which renews its hold. Throws DiskException. */
    public TrashRoom.Builder room() {
        if (policy instanceof Policy now) {
            restoreActiveNanos = now.clock().nanos();
        }
        long free = disk.freeBytes();
        double used = (double) disk.usedBytes();
        boolean mayEvict = entries.values().stream()
                .anyMatch(entry -> TrashEntries.hasSegments(entry) && !outlastsFullDisk(entry));
        long spare = (long) (USED_SHARE_MAX * (used + (double) free) - used);
        Inodes inodes = disk.inodes();
        return TrashRoom.newBuilder()
                .setMaxInodes(Math.max(0, inodes.free() - (mayEvict ? 2 : 1) * inodes.reserve()))
                .setSpareBytes(Math.max(0, Math.min(spare, free - 2 * freeBytesMin)))
                .setMaxBytes(Math.max(0, free - (mayEvict ? 2 : 1) * freeBytesMin));
    }

    /**
     * Deletes the segments that a restore has moved to its topic. The entry is durable first, so that a repeated
     * restore does not miss them. Throws DiskException.
     *
     * @param moves by partition
     */
    public synchronized void release(long number, Map<Integer, TrashMove> moves) {
        health.checkOnline();
        TrashEntry entry = entries.get(number);
        if (entry != null && !entry.getEvicted()) {
            TrashEntry next = TrashEntries.afterMoves(entry, moves);
            if (!next.equals(entry)) {
                health.runOrFailUnlessFull(() -> write(number, next));
                put(number, next);
            }
            files(number).deleteSegmentsExcept(next.getLogsList());
        }
    }

    /** Gives the topic's earlier entries its last configs, which now decide when they expire. */
    public void onTopicDeleted(TrashedTopic topic) {
        entries.forEach((number, entry) -> {
            if (entry.getTopic().getId().equals(topic.getId())
                    && !entry.getTopic().getConfigsMap().equals(topic.getConfigsMap())) {
                replaceTopic(number, topic);
            }
        });
    }

    private synchronized void replaceTopic(long number, TrashedTopic topic) {
        TrashEntry updated = entries.computeIfPresent(
                number, (same, entry) -> entry.toBuilder().setTopic(topic).build());
        if (updated != null && stored.contains(number) && !health.isOffline()) {
            attempt("write to", () -> files(number).write(updated));
        }
    }

    /** When the entry expires, by the current settings; never, until they are known. */
    public long expiresMs(TrashEntry entry) {
        Policy now = policy;
        return now == null
                ? Long.MAX_VALUE
                : entry.getRemovedMs() + now.retentionMs().applyAsLong(entry.getTopic());
    }

    /** Deletes expired entries, and those of topics that have turned the trash off. Call about once a second. */
    public void expire() {
        Policy now = policy;
        if (now != null && now.restoring().get().isEmpty()) {
            restoreActiveNanos = now.clock().nanos();
        }
        if (now != null && !entries.isEmpty() && !health.isOffline()) {
            long nowMs = now.clock().expiryMs();
            attempt(
                    "delete from",
                    () -> purge(entry -> {
                        long expiresMs = expiresMs(entry);
                        return (expiresMs <= nowMs && !isHeld(entry)) || expiresMs == entry.getRemovedMs();
                    }));
        }
    }

    /** Durably deletes entries, and returns their number. Throws DiskException. */
    public synchronized int purge(Predicate<TrashEntry> chosen) {
        health.checkOnline();
        int purged = 0;
        for (var entry : entries.entrySet()) {
            if (chosen.test(entry.getValue())) {
                files(entry.getKey()).delete();
                stored.remove(entry.getKey());
                remove(entry.getKey());
                purged++;
            }
        }
        if (purged > 0 && disk.exists(FOLDER)) {
            health.runOrFailUnlessFull(() -> disk.syncDirectory(FOLDER));
        }
        return purged;
    }

    /** Stores the topics if they have changed, unless the disk is nearly full. Call every few seconds. */
    public void checkpoint() {
        if (topics.isChanged()) {
            synchronized (this) {
                attempt("write to", () -> {
                    if (!isNearlyFull()) {
                        createFolder();
                        topics.write(disk);
                    }
                });
            }
        }
    }

    /** Reads a part of a segment; empty if it has left the trash. Throws DiskException. */
    public Optional<ByteBuffer> read(long number, int partition, long baseOffset, long position, int bytesMax) {
        try (var file = disk.open(files(number).segment(partition, baseOffset))) {
            var bytes = ByteBuffer.allocate((int) Math.max(0, Math.min(bytesMax, file.size() - position)));
            file.read(position, bytes);
            return Optional.of(bytes.flip());
        } catch (DiskException e) {
            if (e.kind() != DiskException.Kind.NOT_FOUND) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private boolean attempt(String action, Runnable step) {
        try {
            step.run();
            return true;
        } catch (DiskException e) {
            if (e.kind() == DiskException.Kind.SYNC_FAILED) {
                health.fail(e); // the file may also be a segment of a log
            }
            LOG.warn("Failed to {} the trash of {}: {}", action, disk.name(), e.getMessage());
            return false;
        }
    }
}
