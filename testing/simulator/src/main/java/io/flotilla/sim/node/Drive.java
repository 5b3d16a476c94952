package io.flotilla.sim.node;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.sim.disk.SimulatedView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;

/** One disk of a node, holding one log directory. It can be replaced and copied. Owned by its node. */
public final class Drive {
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final String name;
    private SimulatedDisk disk;
    private DiskLogs logs;
    /** Whether it has failed at any time since the current process started. */
    private boolean failing;

    private boolean broken;
    /** Whether it was ever replaced or corrupted. */
    private boolean altered;

    private final TreeSet<PartitionId> corrupted = new TreeSet<>();
    private final List<Runnable> stalledFlushes = new ArrayList<>();
    private boolean stalled;
    private int emptied;
    private int rolledBack;
    private long faultChanges;

    /** A snapshot of a disk, with the partitions that were corrupt on it. */
    public record Copy(SimulatedDisk disk, Set<PartitionId> corrupted) {}

    Drive(String name) {
        this.name = name;
        this.disk = new SimulatedDisk(name);
        this.logs = new DiskLogs(disk);
    }

    SimulatedDisk disk() {
        return disk;
    }

    /** Its files as the process sees them. */
    public SimulatedView visible() {
        return disk.seen();
    }

    /** What is certain to survive a power loss now. */
    public SimulatedView durable() {
        return disk.stored();
    }

    public long usedBytes() {
        return disk.usedBytes();
    }

    /** Whether it fails operations, or its space is limited. */
    public boolean isBroken() {
        return broken;
    }

    /** Grows whenever it breaks, or is repaired, corrupted or replaced. A loss of power does not count. */
    public long faultChanges() {
        return faultChanges;
    }

    /** Partitions that it holds a log of. */
    public Set<PartitionId> partitions() {
        return logs.folders().keySet();
    }

    /** The feature level that the format of its commit journal needs; 0 without one. */
    public int journalLevel() {
        return logs.journalLevel();
    }

    /** The log of a partition; empty when it holds none. */
    Optional<StoredLog> log(PartitionId partition, boolean certain) {
        Map<PartitionId, String> folders = logs.folders();
        return Optional.ofNullable(folders.get(partition)).map(folder -> logs.log(folder, certain));
    }

    OptionalLong recoveryPoint(PartitionId partition) {
        return logs.recoveryPoint(partition);
    }

    /** Replaces the disk with an empty one or an earlier copy; only while the node is down. */
    public void replace(Optional<Copy> earlier) {
        altered = true;
        faultChanges++;
        earlier.ifPresentOrElse(copy -> rolledBack++, () -> emptied++);
        corrupted.clear();
        earlier.ifPresent(copy -> corrupted.addAll(copy.corrupted()));
        disk = earlier.map(copy -> copy.disk().copy()).orElseGet(() -> new SimulatedDisk(name));
        logs = new DiskLogs(disk);
    }

    int timesEmptied() {
        return emptied;
    }

    public int timesRolledBack() {
        return rolledBack;
    }

    /** A snapshot of its current contents. */
    public Copy backup() {
        return new Copy(disk.copy(), new TreeSet<>(corrupted));
    }

    /** Partitions with a flipped bit on this disk, or on the disk that it was copied from. */
    public Set<PartitionId> corrupted() {
        return Collections.unmodifiableSet(corrupted);
    }

    /** Wraps a thread that fsyncs this disk, so that {@link #stallFlushes} applies to it. */
    Executor flushExecutor(Executor thread) {
        return task -> {
            if (stalled) {
                stalledFlushes.add(() -> thread.execute(task));
            } else {
                thread.execute(task);
            }
        };
    }

    public boolean isStalled() {
        return stalled;
    }

    /** Holds back new flushes of this disk, or releases them in order. */
    public void stallFlushes(boolean stall) {
        stalled = stall;
        if (!stall) {
            stalledFlushes.forEach(Runnable::run);
            stalledFlushes.clear();
        }
    }

    /** Makes every fsync fail, or succeed again. */
    public void failSyncs(boolean fail) {
        failing |= fail;
        broken |= fail;
        faultChanges++;
        disk.failSyncs(fail);
    }

    /** Fails the next fsync; later ones succeed without persisting the data that it lost. */
    public void failNextSync() {
        failing = true;
        broken = true;
        faultChanges++;
        disk.failNextSync();
    }

    /** Makes every write fail, or succeed again. */
    public void failWrites(boolean fail) {
        failing |= fail;
        broken |= fail;
        faultChanges++;
        disk.failWrites(fail);
    }

    public void fill(long freeBytes) {
        failing = true;
        broken = true;
        faultChanges++;
        disk.limitFreeBytes(freeBytes);
    }

    /** Clears the injected failures and the space limit. */
    public void repair() {
        disk.failSyncs(false);
        disk.failWrites(false);
        disk.limitFreeBytes(UNLIMITED);
        faultChanges += broken ? 1 : 0;
        broken = false;
    }

    /**
     * Called when a process starts, to forget failures that are already repaired. If {@link #failNextSync} has fired,
     * it also simulates a reboot, which may lose data that was only in the page cache.
     */
    void used(Random random) {
        if (disk.hasDroppedWrites()) {
            disk.crash(random);
        }
        failing = broken;
        disk.restorePower();
    }

    /** Fails the machine's power after this many more disk operations. */
    void failPowerAfter(int operations, Runnable hook) {
        disk.failPowerAfter(operations, () -> {
            failing = true; // the dying process may still report disk errors
            hook.run();
        });
    }

    /** Whether disk errors are expected in the current process. */
    boolean mayFail() {
        return failing;
    }

    /** Whether a log on it may be corrupt or missing. */
    boolean mayLoseLogs() {
        return failing || altered;
    }

    /**
     * Flips one bit in a stored batch of the partition.
     *
     * @return false if there is nothing to corrupt
     */
    public boolean flipBit(PartitionId partition, Random random) {
        String folder = logs.folders().get(partition);
        if (folder == null) {
            return false;
        }
        String path = logs.segmentWithBytes(folder, random);
        if (path.isEmpty()) {
            return false;
        }
        flip(partition, path, random.nextInt(disk.stored().size(path)), random.nextInt(8));
        return true;
    }

    /**
     * Flips one bit in the partition's last segment, in a batch that starts at or after the offset. The node may be
     * running.
     *
     * @return false if there is nothing to corrupt
     */
    public boolean flipBitFrom(PartitionId partition, long offset, Random random) {
        String folder = logs.folders().get(partition);
        if (folder == null) {
            return false;
        }
        String path = logs.lastSegmentWithBytes(folder);
        int size = path.isEmpty() ? 0 : disk.stored().size(path);
        int bytes = (int) Math.min(size, logs.log(folder, true).bytesIn(offset) - logs.bytesOnlyInJournal(folder));
        if (bytes <= 0) {
            return false;
        }
        flip(partition, path, size - bytes + random.nextInt(bytes), random.nextInt(8));
        return true;
    }

    /**
     * Flips one bit in a batch of the partition's last segment, other than the last batch, so that its last offset
     * becomes much larger. The node may be running.
     *
     * @return false if there is nothing to corrupt
     */
    public boolean stretchBatch(PartitionId partition, Random random) {
        String folder = logs.folders().get(partition);
        if (folder == null) {
            return false;
        }
        String path = logs.lastSegmentWithBytes(folder);
        if (path.isEmpty()) {
            return false;
        }
        StoredLog log = logs.log(folder, true);
        int journaled = logs.bytesOnlyInJournal(folder);
        int size = disk.stored().size(path) + journaled;
        List<StoredBatch> candidates = log.batches().stream()
                .filter(batch -> log.bytesIn(batch.baseOffset()) <= size && batch.nextOffset() < log.end())
                .filter(batch -> log.bytesIn(batch.nextOffset()) >= journaled)
                .toList();
        if (candidates.isEmpty()) {
            return false;
        }
        StoredBatch batch = candidates.get(random.nextInt(candidates.size()));
        int body = batch.view().bodyPosition() - batch.view().position();
        int thirdByte = BatchLayout.LAST_OFFSET_DELTA + 2; // adds at least 65,536 offsets
        int position = size - (int) log.bytesIn(batch.baseOffset()) + body + thirdByte;
        flip(partition, path, position, random.nextInt(7));
        return true;
    }

    private void flip(PartitionId partition, String path, int position, int bit) {
        altered = true;
        faultChanges++;
        corrupted.add(partition);
        disk.flipBit(path, position, bit);
        logs.onBitFlip(path, position);
    }

    @Override
    public String toString() {
        return name;
    }
}
