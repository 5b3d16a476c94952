package io.flotilla.server.remote;

import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.quorum.raft.storage.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.stream.Stream;

/** A directory that all brokers mount. An object is written in the staging folder, and then renamed. */
final class FileBucket implements Bucket {
    private static final String STAGING = ".staging";
    private static final long ABANDONED_MS = 3_600_000;
    private static final int RENAME_ATTEMPTS = 10;

    private final Path root;

    /** Never deleted, so it also tells the store from an empty mount point. */
    private final Path staging;

    private volatile boolean sawStaging;
    private volatile long cleanedAtMs;

    FileBucket(Path root) {
        this.root = root.normalize();
        this.staging = this.root.resolve(STAGING);
    }

    @Override
    public void put(String key, long sizeBytes, ObjectStore.Content content) throws IOException {
        Path file = resolve(key);
        if (!sawStaging && Files.isDirectory(root)) {
            createFolder(staging);
        }
        checkMounted();
        Path temporary = staging.resolve(UUID.randomUUID().toString());
        try {
            try (var channel = FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                deleteAbandoned(Files.getLastModifiedTime(temporary).toMillis());
                Bucket.copy(content, Channels.newOutputStream(channel)::write);
                channel.force(true);
            }
            checkMounted();
            rename(temporary, file);
        } finally {
            Files.deleteIfExists(temporary);
        }
        // Another writer may have created a folder, and not yet fsynced its parent.
        for (Path folder : foldersOf(file)) {
            DurableFiles.syncDirectory(folder);
        }
        DurableFiles.syncDirectory(root);
    }

    private void rename(Path temporary, Path file) throws IOException {
        List<Path> folders = foldersOf(file);
        for (int attempt = 1; ; attempt++) {
            try {
                for (int i = folders.size() - 1; i >= 0; i--) {
                    createFolder(folders.get(i));
                }
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (NoSuchFileException e) { // an empty folder was pruned meanwhile
                if (attempt == RENAME_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** Deletes what crashed writers left. Both times come from the file server's clock. */
    private void deleteAbandoned(long nowMs) throws IOException {
        if (Math.abs(nowMs - cleanedAtMs) > ABANDONED_MS) {
            cleanedAtMs = nowMs;
            for (String name : names(staging)) {
                Path file = staging.resolve(name);
                if (stat(file)
                        .filter(it -> nowMs - it.lastModifiedTime().toMillis() > ABANDONED_MS)
                        .isPresent()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    @Override
    public Optional<Body> get(String key, long position, long length) throws IOException {
        checkMounted();
        FileChannel channel;
        try {
            channel = FileChannel.open(resolve(key));
        } catch (NoSuchFileException e) {
            checkMounted();
            return Optional.empty();
        }
        try {
            long size = channel.size();
            long start = Math.min(position, size);
            return Optional.of(new Body(Channels.newInputStream(channel.position(start)), size - start));
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** A folder is queued again with its slash, which is its place in key order. */
    @Override
    public List<ObjectStore.Entry> list(String folder, String startAfter) throws IOException {
        List<ObjectStore.Entry> page = new ArrayList<>();
        var keys = new PriorityQueue<>(List.of(folder));
        while (page.size() < ObjectStore.PAGE_ENTRIES && !keys.isEmpty()) {
            String key = keys.remove();
            if (key.isEmpty() || key.endsWith("/")) {
                names(resolve(key)).stream()
                        .map(name -> key + name)
                        .filter(child -> (child + "/").compareTo(startAfter) > 0 || startAfter.startsWith(child + "/"))
                        .forEach(keys::add);
                continue;
            }
            stat(resolve(key)).ifPresent(found -> {
                if (found.isDirectory()) {
                    keys.add(key + "/");
                } else if (key.compareTo(startAfter) > 0) {
                    page.add(new ObjectStore.Entry(key, found.size()));
                }
            });
        }
        checkMounted();
        return page;
    }

    @Override
    public List<String> listFolders(String folder) throws IOException {
        List<String> folders = new ArrayList<>();
        for (String name : names(resolve(folder))) {
            stat(resolve(folder + name))
                    .filter(BasicFileAttributes::isDirectory)
                    .ifPresent(found -> folders.add(name));
        }
        checkMounted();
        return folders.stream().sorted().toList();
    }

    @Override
    public void delete(String key) throws IOException {
        Files.deleteIfExists(resolve(key));
        checkMounted();
        for (Path folder : foldersOf(resolve(key))) {
            try {
                DurableFiles.syncDirectory(folder);
                Files.delete(folder);
            } catch (DirectoryNotEmptyException e) {
                return;
            } catch (NoSuchFileException e) {
                // Another request has pruned it.
            }
        }
        DurableFiles.syncDirectory(root);
    }

    /** The JDK has no exception for a read-only file system, and its message depends on the locale. */
    @Override
    public boolean isDenial(IOException failure) {
        return failure instanceof AccessDeniedException
                || (failure instanceof FileSystemException e
                        && String.valueOf(e.getFile()).startsWith(root.toString())
                        && Files.isDirectory(root)
                        && !Files.isWritable(root));
    }

    /** A copy of a store may lack the staging folder. */
    private void checkMounted() throws IOException {
        boolean expected = sawStaging;
        if (stat(staging).isPresent()) {
            sawStaging = true;
        } else if (expected || names(root).isEmpty()) {
            throw new RefusedException(root
                    + (Files.isDirectory(root)
                            ? " holds no object store; check that it is mounted"
                            : " does not exist; create or mount it"));
        }
    }

    private Path resolve(String key) throws IOException {
        Path path = root.resolve(key).normalize();
        if (!path.startsWith(root)) {
            throw new RefusedException("the key is outside the store");
        }
        return path;
    }

    /** The folders between the file and the root, innermost first. */
    private List<Path> foldersOf(Path file) {
        return Stream.iterate(file, path -> !path.equals(root), Path::getParent)
                .skip(1)
                .toList();
    }

    private static void createFolder(Path folder) throws IOException {
        try {
            Files.createDirectory(folder);
        } catch (FileAlreadyExistsException e) {
            // Files.createDirectories would accept this too, but would create a missing root.
        }
    }

    /** Skips the files that NFS keeps for readers of a deleted object. */
    private static List<String> names(Path folder) throws IOException {
        try (Stream<Path> children = Files.list(folder)) {
            return children.map(child -> String.valueOf(child.getFileName()))
                    .filter(name -> !name.equals(STAGING) && !name.equals("lost+found") && !name.startsWith(".nfs"))
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw new IOException(e);
        }
    }

    private static Optional<BasicFileAttributes> stat(Path path) throws IOException {
        try {
            return Optional.of(Files.readAttributes(path, BasicFileAttributes.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }
}
