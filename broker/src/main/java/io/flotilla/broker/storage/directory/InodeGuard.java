package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.disk.DiskLock;
import io.flotilla.model.disk.Inodes;
import java.util.List;

/**
 * Keeps logs and the trash from taking the {@link Inodes#ESSENTIAL} inodes, which the directory's own files and the
 * metadata log need. {@link DirectorySpace} cannot: the first appends to many partitions, or the index files of a
 * shutdown, take thousands between two polls. Thread-safe.
 */
record InodeGuard(Disk disk) implements Disk {

    @Override
    public DiskFile create(String path) {
        if (path.contains("/")) {
            checkInodes(path);
        }
        return disk.create(path);
    }

    @Override
    public void createDirectory(String path) {
        if (!disk.isDirectory(path)) {
            checkInodes(path);
        }
        disk.createDirectory(path);
    }

    /** On a tmpfs, a link takes an inode too. */
    @Override
    public void link(String existing, String link) {
        checkInodes(link);
        disk.link(existing, link);
    }

    private void checkInodes(String path) {
        Inodes inodes = disk.inodes();
        if (inodes.areExhausted()) {
            throw new DiskException(
                    DiskException.Kind.FULL,
                    "cannot create " + name() + "/" + path + ": its file system has " + inodes.free()
                            + " inodes free, and the last " + Inodes.ESSENTIAL + " are reserved. "
                            + DirectorySpace.INODES_HELP);
        }
    }

    @Override
    public String name() {
        return disk.name();
    }

    @Override
    public List<String> list(String directory) {
        return disk.list(directory);
    }

    @Override
    public boolean exists(String path) {
        return disk.exists(path);
    }

    @Override
    public boolean isDirectory(String path) {
        return disk.isDirectory(path);
    }

    @Override
    public DiskFile open(String path) {
        return disk.open(path);
    }

    @Override
    public DiskFile openDirect(String path) {
        return disk.openDirect(path);
    }

    @Override
    public void rename(String from, String to) {
        disk.rename(from, to);
    }

    @Override
    public void delete(String path) {
        disk.delete(path);
    }

    @Override
    public boolean deleteIfExists(String path) {
        return disk.deleteIfExists(path);
    }

    @Override
    public void syncDirectory(String directory) {
        disk.syncDirectory(directory);
    }

    @Override
    public long freeBytes() {
        return disk.freeBytes();
    }

    @Override
    public long usedBytes() {
        return disk.usedBytes();
    }

    @Override
    public Inodes inodes() {
        return disk.inodes();
    }

    @Override
    public int openFilesMax() {
        return disk.openFilesMax();
    }

    @Override
    public DiskLock lock(String path) {
        return disk.lock(path);
    }
}
