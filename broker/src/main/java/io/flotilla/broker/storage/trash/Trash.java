package io.flotilla.broker.storage.trash;

import com.google.common.primitives.Longs;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import io.flotilla.proto.v1.TrashedTopic;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Predicate;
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

    /** Above this, the oldest entries are evicted. Their notes stay, up to twice this number of entries in all. */
    private static final int ENTRIES_MAX = 20_000;

    private static final Logger LOG = LoggerFactory.getLogger(Trash.class);
    private static final double USED_SHARE_MAX = 0.7;
    private static final String NEEDS_ROOM =
            "it needs a working disk that is under 70 % full, and has twice log.free.bytes.min free";

    /** Consecutive removals share an entry for this fraction of its life, since some clients delete every minute. */
    private static final int ENTRIES_PER_LIFE = 24;

    /** The same above half the limit of entries, which leaves the other half to further partitions and topics. */
    private static final int ENTRIES_PER_LIFE_CROWDED = 2;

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

    private long lastNumber;
    private boolean hasDurableFolder;
    private long nextCrowdedWarningMs;

    /** @param retentionMs how long a topic's entries stay, by the current settings */
    public record Policy(Clock clock, ToLongFunction<TrashedTopic> retentionMs, int entriesMax) {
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
                disk.list(FOLDER).forEach(trash::loadEntry);
            });
        }
        return trash;
    }

    private void loadEntry(String name) {
        Long number = Longs.tryParse(name);
        if (number != null) {
            lastNumber = Math.max(lastNumber, number);
            TrashEntry entry = files(number).read();
            if (entry == null) {
                LOG.warn("Deleting {}/{}/{}, which is incomplete or corrupt", disk.name(), FOLDER, name);
                files(number).delete();
            } else {
                entries.put(number, entry);
                stored.add(number);
            }
        }
    }

    private TrashFiles files(long number) {
        return new TrashFiles(disk, number);
    }

    public void setPolicy(Policy current) {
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

    /** Keeps the ranges, durably on return. Without space, it only records that they are gone. */
    public synchronized void keep(TrashedTopic topic, TrashCause cause, List<Source> sources) {
        Policy now = policy;
        long retentionMs = now == null ? 0 : now.retentionMs().applyAsLong(topic);
        if (now == null || retentionMs == 0 || health.isOffline()) {
            return;
        }
        long nowMs = now.clock().wallMs();
        var entry = TrashEntry.newBuilder().setTopic(topic).setCause(cause).setRemovedMs(nowMs);
        sources.forEach(source -> entry.addLogs(source.range()));
        boolean hasRoom = hasRoom();
        boolean crowded = entries.size() >= now.entriesMax() / 2;
        long sharedMs = retentionMs / (crowded ? ENTRIES_PER_LIFE_CROWDED : ENTRIES_PER_LIFE);
        if (crowded && nowMs >= nextCrowdedWarningMs) {
            nextCrowdedWarningMs = nowMs + Duration.ofHours(1).toMillis();
            LOG.warn(
                    "The trash of {} has {} of at most {} entries: repeated removals from a partition may now stay for"
                            + " only half of trash.retention.ms. Set that to 0 for topics that need no trash",
                    disk.name(),
                    entries.size(),
                    now.entriesMax());
        }
        var open = cause == TrashCause.TRASH_CAUSE_TOPIC_DELETION
                ? null
                : extensible(entry.setEvicted(!hasRoom).build(), nowMs - sharedMs);
        if (open != null && !files(open.getKey()).canExtend(open.getValue().getLogs(0), sources.get(0))) {
            open = null;
        }
        long number = open != null ? open.getKey() : Math.max(lastNumber + 1, nowMs);
        lastNumber = Math.max(lastNumber, number);
        if (open != null) {
            TrashedLog before = open.getValue().getLogs(0);
            entry.setRemovedMs(open.getValue().getRemovedMs())
                    .getLogsBuilder(0)
                    .setStartOffset(before.getStartOffset())
                    .addAllSegments(before.getSegmentsList());
        }
        if (!hasRoom || !attempt("write to", () -> store(number, entry, sources))) {
            evict(number, entry.build(), NEEDS_ROOM);
        }
        if (open == null && entries.size() > now.entriesMax()) {
            enforceLimit(now.entriesMax());
        }
    }

    private void enforceLimit(int entriesMax) {
        entries.descendingMap().entrySet().stream()
                .filter(entry -> !entry.getValue().getEvicted())
                .skip(entriesMax)
                .forEach(entry ->
                        evict(entry.getKey(), entry.getValue(), "it is limited to " + entriesMax + " entries"));
        for (var entry : List.copyOf(entries.entrySet())) {
            if (entries.size() <= 2 * entriesMax) {
                return;
            } else if (entry.getValue().getEvicted()) {
                LOG.warn(
                        "The trash of {} has too many notes of evictions, and drops one of topic {}: a restore may not"
                                + " report those records as missing",
                        disk.name(),
                        entry.getValue().getTopic().getName());
                entries.remove(entry.getKey());
                attempt("delete from", () -> deleteFiles(entry.getKey()));
            }
        }
    }

    /** The partition's last entry, if the new one continues it and it was made after that time. */
    private Map.@Nullable Entry<Long, TrashEntry> extensible(TrashEntry next, long sinceMs) {
        TrashedLog range = next.getLogs(0);
        for (var known : entries.descendingMap().entrySet()) {
            TrashEntry entry = known.getValue();
            if (entry.getRemovedMs() <= sinceMs) {
                break;
            } else if (entry.getTopic().getId().equals(next.getTopic().getId())
                    && entry.getLogs(0).getPartition() == range.getPartition()) {
                boolean continues = entry.getCause() == next.getCause()
                        && entry.getEvicted() == next.getEvicted()
                        && entry.getLogs(0).getEndOffset() == range.getStartOffset();
                return continues ? known : null;
            }
        }
        return null;
    }

    private void store(long number, TrashEntry.Builder entry, List<Source> sources) {
        createFolder();
        stored.add(number);
        for (int i = 0; i < sources.size(); i++) {
            entry.setLogs(i, files(number).link(entry.getLogs(i), sources.get(i)));
        }
        files(number).write(entry.build());
        entries.put(number, entry.build());
    }

    private void createFolder() {
        if (!hasDurableFolder) {
            disk.createDirectory(FOLDER);
            disk.syncDirectory("");
            hasDurableFolder = true;
        }
    }

    /** Drops the segments. The entry stays, so that a restore can say what it lacks. */
    private void evict(long number, TrashEntry entry, String reason) {
        var note = entry.toBuilder().setEvicted(true);
        note.getLogsBuilderList().forEach(log -> log.clearSegments().clearAborts());
        TrashEntry before = entries.put(number, note.build());
        if (before == null || !before.getEvicted()) {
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
                createFolder();
                stored.add(number);
                files(number).write(note.build());
            }
        });
    }

    private void deleteFiles(long number) {
        if (stored.remove(number)) {
            files(number).delete();
        }
    }

    /** As {@code df} computes it. A disk that cannot tell has none. */
    private boolean hasRoom() {
        try {
            double used = (double) disk.usedBytes();
            return !isNearlyFull() && used < USED_SHARE_MAX * (used + (double) disk.freeBytes());
        } catch (DiskException e) {
            return false;
        }
    }

    private boolean isNearlyFull() {
        return disk.freeBytes() / 2 < freeBytesMin;
    }

    /** Evicts the oldest entries until the disk has room. Returns at once if it has. */
    public void makeRoom() {
        if (stored.isEmpty() || health.isOffline() || hasRoom()) {
            return;
        }
        synchronized (this) {
            for (long number : stored) {
                TrashEntry entry = entries.get(number);
                if (entry != null && !entry.getEvicted()) {
                    if (hasRoom()) {
                        return;
                    }
                    evict(number, entry, NEEDS_ROOM);
                }
            }
            attempt("delete from", () -> {
                while (!stored.isEmpty() && isNearlyFull()) {
                    deleteFiles(stored.first());
                }
            });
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
        if (now != null && !entries.isEmpty() && !health.isOffline()) {
            long nowMs = now.clock().expiryMs();
            attempt(
                    "delete from",
                    () -> purge(entry -> {
                        long expiresMs = expiresMs(entry);
                        return expiresMs <= nowMs || expiresMs == entry.getRemovedMs();
                    }));
        }
    }

    /** Durably deletes entries, and returns their number. Throws DiskException. */
    public synchronized int purge(Predicate<TrashEntry> chosen) {
        health.checkOnline();
        int purged = 0;
        for (var all = entries.entrySet().iterator(); all.hasNext(); ) {
            var entry = all.next();
            if (chosen.test(entry.getValue())) {
                files(entry.getKey()).delete();
                stored.remove(entry.getKey());
                all.remove();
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
