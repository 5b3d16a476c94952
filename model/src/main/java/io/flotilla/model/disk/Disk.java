package io.flotilla.model.disk;

import java.util.List;

/**
 * One log directory's storage. Paths are relative to it and separated by {@code /}; {@code ""} is the directory itself.
 * Thread-safe; every failure is a {@link DiskException}. A power loss may lose or tear data until
 * {@link DiskFile#sync}, and undo creations, renames and deletions until {@link #syncDirectory} of their parent.
 */
public interface Disk {
    /** The alignment of direct I/O. */
    int BLOCK_BYTES = 4096;

    /** The directory's name in messages, normally its absolute path. */
    String name();

    /** Names of files and directories in {@code directory}, sorted. */
    List<String> list(String directory);

    /** Throws DiskException if the disk cannot tell, because callers delete or skip data when a file is missing. */
    boolean exists(String path);

    /** True when the path is a directory; false for files and for what does not exist. */
    boolean isDirectory(String path);

    /** Creates one directory, unless it exists. */
    void createDirectory(String path);

    /** Opens an existing file, or fails with {@link DiskException.Kind#NOT_FOUND}. The caller closes it. */
    DiskFile open(String path);

    /**
     * Like {@link #open}, but bypasses the page cache if the file system can. It is only for overwrites whose position,
     * length and buffer address are multiples of {@link #BLOCK_BYTES}. They still need {@link DiskFile#sync}.
     */
    default DiskFile openDirect(String path) {
        return open(path);
    }

    /** Creates an empty file, or fails with {@link DiskException.Kind#ALREADY_EXISTS}. The caller closes it. */
    DiskFile create(String path);

    /** Atomically renames a file, replacing {@code to}, or a directory to an unused name. */
    void rename(String from, String to);

    /** Gives a file a second, unused name, which may be in another directory. */
    void link(String existing, String link);

    /** Removes a file or an empty directory. An open file stays readable until it is closed. */
    void delete(String path);

    /** Like {@link #delete}, but returns false if the path does not exist. */
    default boolean deleteIfExists(String path) {
        try {
            delete(path);
            return true;
        } catch (DiskException e) {
            if (e.kind() != DiskException.Kind.NOT_FOUND) {
                throw e;
            }
            return false;
        }
    }

    /**
     * Makes creations, renames and deletions in {@code directory} survive a power loss. Never retry after a failure.
     */
    void syncDirectory(String directory);

    /** Bytes that may still be written. */
    long freeBytes();

    /** Bytes in use on its file system, by any owner. */
    long usedBytes();

    /** The inodes of its file system. Never throws. */
    default Inodes inodes() {
        return Inodes.UNLIMITED;
    }

    /** The limit on open file descriptors. Above it, some files are fsynced, closed, and reopened on their next use. */
    default int openFilesMax() {
        return Integer.MAX_VALUE;
    }

    /**
     * Locks the file, creating it if needed; fails with {@link DiskException.Kind#LOCKED} if this or another process
     * holds it. The lock is released when it is closed or the process exits.
     */
    DiskLock lock(String path);
}
