package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.PartitionId;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The existing and planned log folders of a directory. Modified under the directory's lock, except that a log creates
 * its own folder, and that deletion needs no lock. Any thread may read.
 */
final class LogFolders {
    private static final Pattern RENAMED = Pattern.compile("(.+)\\.[a-z]+-\\d+");

    private final Disk disk;
    private final UnsyncedFolders newFolders;
    private final Map<PartitionId, LogFolder> folders = new ConcurrentHashMap<>();

    LogFolders(Disk disk) {
        this.disk = disk;
        this.newFolders = new UnsyncedFolders(disk);
    }

    /** Null for a missing or unknown log. */
    @Nullable
    LogFolder of(PartitionId partition) {
        return folders.get(partition);
    }

    boolean has(PartitionId partition) {
        return folders.containsKey(partition);
    }

    /** Registers a durable folder found at start-up. */
    void found(PartitionId partition, String name) {
        folders.put(partition, LogFolder.found(newFolders, name));
    }

    /** Registers a folder that is created later, with the log's first file. */
    void plan(PartitionId partition, String name) {
        folders.put(partition, LogFolder.planned(newFolders, name));
    }

    /** Creates a folder now, or on a full disk with the log's first file. The directory is durable on return. */
    void create(PartitionId partition, String name) {
        var folder = LogFolder.planned(newFolders, name);
        if (DirectoryHealth.runIfSpace(folder::create)) {
            folder.syncParent();
        } else {
            disk.syncDirectory("");
        }
        folders.put(partition, folder);
    }

    boolean exists(PartitionId partition) {
        var folder = folders.get(partition);
        return folder != null && folder.exists();
    }

    /** Renames a log's folder and returns the new name; null if it has none. */
    @Nullable
    String quarantine(PartitionId partition, String suffix) {
        var folder = folders.remove(partition);
        return folder == null || !folder.exists() ? null : renameWithSuffix(disk, folder.name(), suffix);
    }

    /** Renames a folder to an unused name that does not parse as a log, and returns it. */
    static String renameWithSuffix(Disk disk, String name, String suffix) {
        int number = 1;
        while (disk.exists(name + suffix + number)) {
            number++;
        }
        disk.rename(name, name + suffix + number);
        return name + suffix + number;
    }

    /** The name from before {@link #renameWithSuffix}; null for any other name. */
    static @Nullable String originalName(String name) {
        var renamed = RENAMED.matcher(name);
        return renamed.matches() ? renamed.group(1) : null;
    }

    /** Durably deletes those of the folders that exist. */
    void delete(Collection<PartitionId> partitions) {
        boolean deleted = false;
        for (var partition : partitions) {
            var folder = folders.remove(partition);
            if (folder != null && folder.exists()) {
                delete(disk, folder.name());
                deleted = true;
            }
        }
        if (deleted) {
            disk.syncDirectory("");
        }
    }

    static void delete(Disk disk, String folder) {
        for (var name : disk.list(folder)) {
            disk.delete(folder + "/" + name);
        }
        disk.delete(folder);
    }
}
