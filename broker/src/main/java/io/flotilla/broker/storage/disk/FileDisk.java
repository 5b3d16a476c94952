package io.flotilla.broker.storage.disk;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskException.Kind;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.disk.DiskLock;
import io.flotilla.model.disk.Inodes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A directory of the file system as a {@link Disk}. Its files share an {@link OpenFileCache}; an operation that finds
 * the process out of file descriptors waits for one. Thread-safe.
 */
public final class FileDisk implements Disk {
    private static final Logger LOG = LoggerFactory.getLogger(FileDisk.class);
    private static final @Nullable OpenOption DIRECT = findDirectOption();

    /** The open file limit of a disk that shares no cache, as in the command-line tools. */
    private static final int PRIVATE_CACHE_FILES = 128;

    private final Path root;
    private final ChannelFile.Context context;

    /** Looked up once, because the lookup needs a file descriptor to read the mount table. */
    private volatile @Nullable FileStore store;

    private FileDisk(Path root, Set<StandardOpenOption> access, SyncWatch syncs, OpenFileCache cache) {
        this.root = root;
        this.context = new ChannelFile.Context(access, syncs, cache, new FileHandles(root), new AtomicReference<>());
    }

    /** Opens an existing directory read-only; a running broker may be writing to it. */
    public static FileDisk readOnly(Path directory) {
        var root = directory.toAbsolutePath().normalize();
        if (!Files.isDirectory(root)) {
            throw new DiskException(Kind.NOT_FOUND, root + " is not a directory");
        }
        return new FileDisk(
                root, EnumSet.of(StandardOpenOption.READ), SyncWatch.NONE, new OpenFileCache(PRIVATE_CACHE_FILES));
    }

    /** Opens a directory, creating it and its parents if necessary. */
    public static FileDisk at(Path directory) {
        return at(directory, SyncWatch.NONE, new OpenFileCache(PRIVATE_CACHE_FILES));
    }

    /** For files that need not survive a crash. They are never fsynced, not even when their descriptor is evicted. */
    public static FileDisk temporary(Path directory) {
        return at(directory, skipped -> {}, new OpenFileCache(PRIVATE_CACHE_FILES));
    }

    /** Like {@link #at(Path)}, with timed fsyncs and a cache that other disks may share. */
    public static FileDisk at(Path directory, SyncWatch syncs, OpenFileCache cache) {
        var root = directory.toAbsolutePath().normalize();
        try {
            Files.createDirectories(root);
        } catch (IOException e) {
            throw Failures.of("cannot create the log directory " + root, e);
        }
        if (!Files.isWritable(root) || !Files.isReadable(root)) {
            throw new DiskException(Kind.ACCESS_DENIED, "the log directory " + root + " is not readable and writable");
        }
        return new FileDisk(root, EnumSet.of(StandardOpenOption.READ, StandardOpenOption.WRITE), syncs, cache);
    }

    @Override
    public String name() {
        return root.toString();
    }

    @Override
    @SuppressWarnings("StreamResourceLeak") // the stream that the lambda returns is the try's resource
    public List<String> list(String directory) {
        var names = new ArrayList<String>();
        try (var entries = context.cache().retryWhileExhausted(() -> Files.newDirectoryStream(resolve(directory)))) {
            entries.forEach(entry -> names.add(entry.getFileName().toString()));
        } catch (IOException e) {
            throw Failures.of("cannot list " + resolve(directory), e);
        } catch (DirectoryIteratorException e) { // thrown for a failure during the iteration
            throw Failures.of("cannot list " + resolve(directory), new IOException(e));
        }
        names.sort(null);
        return names;
    }

    @Override
    public boolean exists(String path) {
        return attributes(resolve(path)).isPresent();
    }

    @Override
    public boolean isDirectory(String path) {
        return isDirectory(resolve(path));
    }

    private static boolean isDirectory(Path path) {
        return attributes(path).filter(BasicFileAttributes::isDirectory).isPresent();
    }

    /** Empty only if there is no such file. {@link Files#exists} says that after an I/O error too. */
    private static Optional<BasicFileAttributes> attributes(Path path) {
        try {
            return Optional.of(Files.readAttributes(path, BasicFileAttributes.class));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (IOException e) {
            Path parent = path.getParent();
            if (parent != null && !isDirectory(parent)) {
                return Optional.empty(); // ENOTDIR has no exception of its own
            }
            throw Failures.of("cannot examine " + path, e);
        }
    }

    @Override
    public void createDirectory(String path) {
        try {
            Files.createDirectory(resolve(path));
        } catch (IOException e) {
            if (!isDirectory(path)) {
                throw Failures.of("cannot create the directory " + resolve(path), e);
            }
        }
    }

    @Override
    public DiskFile open(String path) {
        return ChannelFile.open(resolve(path), context.access(), context);
    }

    @Override
    public DiskFile openDirect(String path) {
        try {
            if (DIRECT != null && BLOCK_BYTES % store().getBlockSize() == 0) {
                Set<OpenOption> access = new HashSet<>(context.access());
                access.add(DIRECT);
                return ChannelFile.open(resolve(path), access, context.with(access));
            }
        } catch (IOException | DiskException | UnsupportedOperationException e) {
            LOG.debug("Cannot open {} for direct I/O; using the page cache", resolve(path), e);
        }
        return open(path);
    }

    /** Uses reflection, because javac has no way to suppress its warning about this class. */
    private static @Nullable OpenOption findDirectOption() {
        try {
            return (OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }

    @Override
    public DiskFile create(String path) {
        Set<OpenOption> options = new HashSet<>(context.access());
        options.add(StandardOpenOption.CREATE_NEW);
        return ChannelFile.open(resolve(path), options, context);
    }

    private FileChannel openUncached(Path path, StandardOpenOption... options) throws IOException {
        return context.cache().retryWhileExhausted(() -> FileChannel.open(path, options));
    }

    @Override
    public void rename(String from, String to) {
        var source = resolve(from);
        var target = resolve(to);
        boolean directory = isDirectory(source);
        if (directory && exists(to)) {
            throw new DiskException(Kind.ALREADY_EXISTS, target + " exists");
        }
        try {
            context.handles()
                    .change(
                            List.of(source, target),
                            directory,
                            () -> Files.move(source, target, StandardCopyOption.ATOMIC_MOVE));
        } catch (IOException e) {
            throw Failures.of("cannot rename " + source + " to " + target, e);
        }
    }

    @Override
    public void link(String existing, String link) {
        try {
            Files.createLink(resolve(link), resolve(existing));
        } catch (IOException e) {
            throw Failures.of("cannot link " + resolve(existing) + " to " + resolve(link), e);
        }
    }

    @Override
    public void delete(String path) {
        try {
            context.handles().change(List.of(resolve(path)), () -> Files.delete(resolve(path)));
        } catch (IOException e) {
            throw Failures.of("cannot delete " + resolve(path), e);
        }
    }

    /** Each new segment calls this for a file that rarely exists, so it avoids the cost of an exception. */
    @Override
    public boolean deleteIfExists(String path) {
        var file = resolve(path);
        var deleted = new boolean[1];
        try {
            context.handles().change(List.of(file), () -> deleted[0] = Files.deleteIfExists(file));
        } catch (IOException e) {
            throw Failures.of("cannot delete " + file, e);
        }
        return deleted[0];
    }

    @Override
    public void syncDirectory(String directory) {
        var path = resolve(directory);
        try (var channel = openUncached(path, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            throw new DiskException(Kind.SYNC_FAILED, "cannot sync the directory " + path + ": " + e.getMessage(), e);
        }
    }

    @Override
    public int openFilesMax() {
        return context.cache().limit();
    }

    @Override
    public long freeBytes() {
        try {
            return store().getUsableSpace();
        } catch (IOException e) {
            throw Failures.of("cannot get the free space of " + root, e);
        }
    }

    @Override
    public long usedBytes() {
        try {
            return store().getTotalSpace() - store().getUnallocatedSpace();
        } catch (IOException e) {
            throw Failures.of("cannot get the used space of " + root, e);
        }
    }

    @Override
    public Inodes inodes() {
        return Statvfs.inodesOf(root);
    }

    private FileStore store() throws IOException {
        var known = store;
        if (known == null) {
            known = Files.getFileStore(root);
            store = known;
        }
        return known;
    }

    @Override
    public DiskLock lock(String path) {
        var file = resolve(path);
        FileChannel channel = null;
        FileLock lock = null;
        try {
            channel = openUncached(file, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
            lock = channel.tryLock();
        } catch (IOException e) {
            throw Failures.of("cannot lock " + file, e);
        } catch (OverlappingFileLockException e) {
            throw locked(e);
        } finally {
            if (lock == null && channel != null) {
                closeQuietly(channel);
            }
        }
        if (lock == null) {
            throw locked(null);
        }
        var held = channel;
        try {
            deleteStaleLinks();
        } catch (DiskException e) {
            closeQuietly(held);
            throw e;
        }
        return () -> closeQuietly(held);
    }

    /** Only once the directory is locked: until then the links may belong to a running broker. */
    private void deleteStaleLinks() {
        list("").stream()
                .filter(name -> name.startsWith(FileHandles.LINK_PREFIX))
                .forEach(this::deleteIfExists);
    }

    private DiskException locked(@Nullable Throwable cause) {
        return new DiskException(
                Kind.LOCKED,
                "the log directory " + root + " is in use by another broker; stop it, or choose another log.dirs",
                cause);
    }

    private static void closeQuietly(FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The descriptor and its lock are released anyway.
        }
    }

    private Path resolve(String path) {
        return path.isEmpty() ? root : root.resolve(path);
    }
}
