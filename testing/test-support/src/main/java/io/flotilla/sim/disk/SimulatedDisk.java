package io.flotilla.sim.disk;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.disk.DiskLock;
import io.flotilla.model.disk.Inodes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk whose power can fail at any time. {@link #crash} keeps all synced state and a random prefix of the
 * rest: of a file's unsynced bytes (the last possibly garbage), and of a directory's unsynced changes. Unsynced
 * overwrites survive sector by sector, in any order. Not thread-safe.
 */
public final class SimulatedDisk implements Disk {
    private final String name;
    private final SimulatedPower power = new SimulatedPower();
    private final SimulatedDirectory root = new SimulatedDirectory(power);
    private final TreeSet<String> locks = new TreeSet<>();

    /** The files that have had more than one name. */
    private final Set<SimulatedFile> linked = new LinkedHashSet<>();

    private long filesCreated;
    private long inodesMax = Long.MAX_VALUE;

    public SimulatedDisk(String name) {
        this.name = name;
    }

    /**
     * Simulates a power loss: closes open files and releases locks; {@code random} decides which unsynced state
     * survives.
     */
    public void crash(Random random) {
        kill();
        root.crash(random);
        power.clearDroppedWrites();
    }

    /** Simulates kill -9: closes open files and releases locks, but keeps every written byte. */
    public void kill() {
        power.cycle();
        locks.clear();
    }

    /**
     * Lets this many more modifications or fsyncs succeed, then fails the power. All later ones throw
     * {@link PowerLostError}, until {@link #restorePower}.
     *
     * @param hook runs when the power fails, and is expected to {@link #crash} the disk
     */
    public void failPowerAfter(int operations, Runnable hook) {
        power.failAfter(operations, hook);
    }

    /** Cancels {@link #failPowerAfter}, whether or not the power has failed yet. */
    public void restorePower() {
        power.restore();
    }

    /** Makes every fsync fail, or succeed again. */
    public void failSyncs(boolean fail) {
        power.failSyncs(fail);
    }

    /** Fails the next fsync. Later ones succeed without persisting the data that it lost, as on Linux (fsyncgate). */
    public void failNextSync() {
        power.failNextSync();
    }

    /** Whether {@link #failNextSync} has fired since the last crash, so visible data may never become durable. */
    public boolean hasDroppedWrites() {
        return power.hasDroppedWrites();
    }

    /** Makes every write and truncation fail with an I/O error, or succeed again. */
    public void failWrites(boolean fail) {
        power.failWrites(fail);
    }

    /**
     * Fails appends beyond {@code bytes} of free space; the failing append is partly written. Deleting or replacing a
     * file frees its space.
     */
    public void limitFreeBytes(long bytes) {
        power.limitFreeBytes(bytes);
    }

    /** Fails the creation of files and directories beyond this many more. Deleting one frees its inode. */
    public void limitFreeInodes(long inodes) {
        inodesMax = usedInodes() + inodes;
    }

    private long usedInodes() {
        return files().size() + directoriesIn(root);
    }

    private static long directoriesIn(@Nullable SimulatedNode node) {
        return node instanceof SimulatedDirectory directory
                ? 1
                        + directory.names().stream()
                                .mapToLong(entry -> directoriesIn(directory.get(entry)))
                                .sum()
                : 0;
    }

    @Override
    public Inodes inodes() {
        return inodesMax == Long.MAX_VALUE
                ? Inodes.UNLIMITED
                : new Inodes(inodesMax, Math.max(0, inodesMax - usedInodes()));
    }

    private void requireInode(String path) {
        if (inodes().free() == 0) {
            throw new DiskException(Kind.FULL, "no inode left for " + describe(path));
        }
    }

    /** Flips one bit of a file, in both its visible and its durable content. */
    public void flipBit(String path, long position, int bit) {
        power.changed();
        file(path).flipBit(position, bit);
    }

    /** A copy of the file's bytes. */
    public byte[] contentOf(String path) {
        return file(path).content();
    }

    /** The disk as the process sees it, including unsynced state. */
    public SimulatedView seen() {
        return new SimulatedView(root, false);
    }

    /** Only the state that is certain to survive a power loss now. */
    public SimulatedView stored() {
        return new SimulatedView(root, true);
    }

    /** A new disk with this one's visible content, all of it durable. */
    public SimulatedDisk copy() {
        var copy = new SimulatedDisk(name);
        seen().copyTo(copy, "");
        return copy;
    }

    /**
     * A counter that changes whenever {@link #seen} or {@link #stored} would show different entries or file contents
     * for the directory. Changes inside its subdirectories are not counted.
     */
    public long changeCount(String directory) {
        long last = root.lastChange();
        SimulatedNode node = root;
        for (String name : directory.isEmpty() ? List.<String>of() : List.of(directory.split("/"))) {
            node = node instanceof SimulatedDirectory found ? found.get(name) : null;
            last = node instanceof SimulatedDirectory found ? Math.max(last, found.lastChange()) : last;
        }
        return last;
    }

    /** The number of successful fsyncs of files and directories. */
    public long syncCount() {
        return power.syncCount();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public List<String> list(String directory) {
        return directory(directory).names();
    }

    @Override
    public boolean exists(String path) {
        return find(path) != null;
    }

    @Override
    public boolean isDirectory(String path) {
        return find(path) instanceof SimulatedDirectory;
    }

    @Override
    public void createDirectory(String path) {
        power.operation("creating " + describe(path));
        if (!isDirectory(path)) {
            refuseExisting(path);
            requireInode(path);
            parent(path).put(leafOf(path), new SimulatedDirectory(power));
        }
    }

    @Override
    public DiskFile open(String path) {
        return new SimulatedHandle(describe(path), file(path), power);
    }

    @Override
    public DiskFile create(String path) {
        power.operation("creating " + describe(path));
        refuseExisting(path);
        requireInode(path);
        var directory = parent(path);
        var file = new SimulatedFile(directory, ++filesCreated);
        directory.put(leafOf(path), file);
        return new SimulatedHandle(describe(path), file, power);
    }

    @Override
    public void rename(String from, String to) {
        power.operation("renaming " + describe(from));
        if (!parentOf(from).equals(parentOf(to))) {
            throw new DiskException(Kind.IO, "cannot move " + describe(from) + " to another directory, " + to);
        }
        if (find(from) == null) {
            throw new DiskException(Kind.NOT_FOUND, describe(from) + " does not exist");
        }
        if (isDirectory(from)) {
            refuseExisting(to);
        }
        var replaced = find(to);
        parent(from).rename(leafOf(from), leafOf(to));
        releaseSpace(replaced);
    }

    @Override
    public void link(String existing, String link) {
        power.operation("linking " + describe(existing));
        refuseExisting(link);
        var file = file(existing);
        parent(link).put(leafOf(link), file);
        linked.add(file);
    }

    @Override
    public void delete(String path) {
        power.operation("deleting " + describe(path));
        var node = find(path);
        if (node == null) {
            throw new DiskException(Kind.NOT_FOUND, describe(path) + " does not exist");
        }
        if (node instanceof SimulatedDirectory directory && !directory.names().isEmpty()) {
            throw new DiskException(Kind.IO, describe(path) + " is not empty");
        }
        parent(path).remove(leafOf(path));
        releaseSpace(node);
    }

    private void releaseSpace(@Nullable SimulatedNode removed) {
        if (removed instanceof SimulatedFile file && !(linked.contains(file) && files().contains(file))) {
            power.give(file.size());
        }
    }

    /** Every file that has a name, once. */
    private Set<SimulatedFile> files() {
        Set<SimulatedFile> found = new LinkedHashSet<>();
        collect(root, found);
        return found;
    }

    private static void collect(@Nullable SimulatedNode node, Set<SimulatedFile> found) {
        if (node instanceof SimulatedDirectory directory) {
            directory.names().forEach(entry -> collect(directory.get(entry), found));
        } else if (node instanceof SimulatedFile file) {
            found.add(file);
        }
    }

    @Override
    public long usedBytes() {
        return files().stream().mapToLong(SimulatedFile::size).sum();
    }

    @Override
    public void syncDirectory(String directory) {
        power.operation("a sync of " + describe(directory));
        power.sync(describe(directory), () -> {});
        directory(directory).sync();
    }

    @Override
    public long freeBytes() {
        return power.freeBytes();
    }

    @Override
    public DiskLock lock(String path) {
        if (!locks.add(path)) {
            throw new DiskException(Kind.LOCKED, describe(path) + " is locked by another process");
        }
        int cycle = power.cycles();
        return () -> {
            if (power.cycles() == cycle) {
                locks.remove(path);
            }
        };
    }

    private void refuseExisting(String path) {
        if (exists(path)) {
            throw new DiskException(Kind.ALREADY_EXISTS, describe(path) + " exists");
        }
    }

    private SimulatedDirectory parent(String path) {
        return directory(parentOf(path));
    }

    private SimulatedDirectory directory(String path) {
        if (find(path) instanceof SimulatedDirectory directory) {
            return directory;
        }
        throw new DiskException(Kind.NOT_FOUND, describe(path) + " is not a directory");
    }

    private SimulatedFile file(String path) {
        if (find(path) instanceof SimulatedFile file) {
            return file;
        }
        throw new DiskException(Kind.NOT_FOUND, describe(path) + " is not a file");
    }

    private @Nullable SimulatedNode find(String path) {
        if (path.isEmpty()) {
            return root;
        }
        return find(parentOf(path)) instanceof SimulatedDirectory directory ? directory.get(leafOf(path)) : null;
    }

    private String describe(String path) {
        return name + "/" + path;
    }

    private static String parentOf(String path) {
        int slash = path.lastIndexOf('/');
        return slash < 0 ? "" : path.substring(0, slash);
    }

    private static String leafOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }
}
