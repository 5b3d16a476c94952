package io.flotilla.broker.storage.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/**
 * The unclosed files of one disk, by path. An evicted file is reopened by path, so before a path is renamed, replaced
 * or deleted, each handle on it gets a private hard link. Keeping descriptors instead would be unbounded: a compaction
 * holds every segment that it replaces. Thread-safe.
 */
final class FileHandles {
    /** Prefix of the links, in the disk's root. Each is deleted with its handle, or at the next start after a crash. */
    static final String LINK_PREFIX = ".in-use-";

    private final Path root;
    private final AtomicLong links = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changeEnded = lock.newCondition();

    /** The lists are immutable. Only additions take the lock, so that a loop that closes a file does not wait. */
    private final Map<Path, List<ChannelFile>> byPath = new ConcurrentHashMap<>();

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
            byPath.merge(
                    path,
                    List.of(file),
                    (old, added) -> Stream.concat(old.stream(), added.stream()).toList());
        } finally {
            lock.unlock();
        }
    }

    void remove(Path path, ChannelFile file) {
        byPath.computeIfPresent(path, (unused, files) -> {
            var rest = files.stream().filter(other -> other != file).toList();
            return rest.isEmpty() ? null : rest;
        });
    }

    /** Runs a change of these files or empty directories; existing handles keep the files that they opened. */
    void change(List<Path> paths, Change change) throws IOException {
        change(paths, false, change);
    }

    /** @param recursive whether it also moves the files below these paths; finding those visits every handle */
    void change(List<Path> paths, boolean recursive, Change change) throws IOException {
        var affected = beginChange(paths, recursive);
        try {
            for (var file : affected) {
                file.detach(root.resolve(LINK_PREFIX + links.incrementAndGet()));
            }
            change.run();
        } finally {
            endChange(paths);
        }
    }

    private List<ChannelFile> beginChange(List<Path> paths, boolean recursive) {
        lock.lock();
        try {
            changing.addAll(paths);
            var affected = new ArrayList<ChannelFile>();
            for (Path path : paths) {
                if (recursive) {
                    byPath.forEach((file, handles) -> {
                        if (file.startsWith(path)) {
                            affected.addAll(handles);
                        }
                    });
                } else {
                    affected.addAll(byPath.getOrDefault(path, List.of()));
                }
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
