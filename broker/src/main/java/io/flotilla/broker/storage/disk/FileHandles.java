package io.flotilla.broker.storage.disk;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The unclosed files of one disk, by path. An evicted file is reopened by path, so before a path is renamed, replaced
 * or deleted, each handle on it gets a private hard link. Keeping descriptors instead would be unbounded: a compaction
 * holds every segment that it replaces. Thread-safe.
 */
final class FileHandles {
    /** Prefix of the links, in the disk's root. Each is deleted with its handle, or at the next start after a crash. */
    static final String LINK_PREFIX = ".in-use-";

    /** Sorts before the name of any file of a log. */
    private static final String FIRST_NAME = "!";

    private final Path root;
    private final AtomicLong links = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changeEnded = lock.newCondition();

    /** Guarded by lock. Sorted by name, so that a directory's content is one key range. */
    private final TreeMap<Path, List<ChannelFile>> byPath = new TreeMap<>();

    /** Guarded by lock: paths being renamed or deleted. Only opens of these wait; deleting a segment can be slow. */
    private final List<Path> changing = new ArrayList<>();

    /** A rename or a deletion. */
    interface Change {
        void run() throws IOException;
    }

    FileHandles(Path root) {
        this.root = root;
    }

    /** Registers a handle before its file is first opened. */
    void add(Path path, ChannelFile file) {
        lock.lock();
        try {
            while (!changing.isEmpty() && changing.stream().anyMatch(path::startsWith)) {
                changeEnded.awaitUninterruptibly();
            }
            byPath.computeIfAbsent(path, absent -> new ArrayList<>(1)).add(file);
        } finally {
            lock.unlock();
        }
    }

    void remove(Path path, ChannelFile file) {
        lock.lock();
        try {
            var files = byPath.get(path);
            if (files != null && files.remove(file) && files.isEmpty()) {
                byPath.remove(path);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Runs a change of these files or directories; existing handles keep the files that they opened. */
    void change(List<Path> paths, Change change) throws IOException {
        var affected = beginChange(paths);
        try {
            for (var file : affected) {
                file.detach(root.resolve(LINK_PREFIX + links.incrementAndGet()));
            }
            change.run();
        } finally {
            endChange(paths);
        }
    }

    private List<ChannelFile> beginChange(List<Path> paths) {
        lock.lock();
        try {
            changing.addAll(paths);
            var affected = new ArrayList<ChannelFile>();
            for (Path path : paths) {
                affected.addAll(byPath.getOrDefault(path, List.of()));
                byPath.subMap(path.resolve(FIRST_NAME), Path.of(path.toString() + (char) (File.separatorChar + 1)))
                        .values()
                        .forEach(affected::addAll);
            }
            return affected;
        } finally {
            lock.unlock();
        }
    }

    private void endChange(List<Path> paths) {
        lock.lock();
        try {
            paths.forEach(changing::remove);
            changeEnded.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
