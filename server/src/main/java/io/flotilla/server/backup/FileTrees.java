package io.flotilla.server.backup;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.quorum.raft.storage.DurableFiles;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Copies, checks and deletes trees of files. A copy is durable on return. */
final class FileTrees {
    private static final int BUFFER_BYTES = 1 << 20;

    private FileTrees() {}

    /** Copies a file or a whole folder to {@code root/path}, and adds what it copied to the entries. */
    static void copy(Path source, Path root, Path path, List<Manifest.Entry> entries) throws IOException {
        Path target = root.resolve(path);
        if (path.toString().lines().count() > 1) {
            throw new IOException(ErrorMessages.escape(source.toString()) + " has a line break in its name; remove it");
        } else if (StrictFiles.isDirectory(source)) {
            Files.createDirectory(target);
            entries.add(new Manifest.Entry(Manifest.Entry.FOLDER, 0, path));
            for (Path child : list(source)) {
                copy(child, root, path.resolve(source.relativize(child)), entries);
            }
            DurableFiles.syncDirectory(target);
        } else if (Files.isRegularFile(source)) {
            entries.add(new Manifest.Entry(copyFile(source, target), Files.size(target), path));
        } else {
            throw new IOException(source + " is neither a file nor a folder; remove it");
        }
    }

    /** Copies the contents of one top-level folder of a node's backup into a directory, and checks them. */
    static void extract(Path backup, Manifest manifest, String folder, Path directory) throws IOException {
        List<Path> folders = new ArrayList<>();
        for (Manifest.Entry entry : manifest.entries()) {
            if (entry.path().startsWith(folder)) {
                Path target = directory.resolve(Path.of(folder).relativize(entry.path()));
                if (entry.isFolder()) {
                    folders.add(Files.createDirectories(target));
                } else {
                    check(backup, entry, copyFile(backup.resolve(entry.path()), target));
                }
            }
        }
        for (Path written : folders) {
            DurableFiles.syncDirectory(written);
        }
    }

    /** Reads every file of a node's backup, and throws at the first that is missing or changed. */
    static void verify(Path backup, Manifest manifest) throws IOException {
        for (Manifest.Entry entry : manifest.entries()) {
            if (!entry.isFolder()) {
                check(backup, entry, transfer(backup.resolve(entry.path()), OutputStream.nullOutputStream()));
            }
        }
    }

    private static void check(Path backup, Manifest.Entry entry, String sha256) throws IOException {
        if (!entry.sha256().equals(sha256)) {
            throw new IOException(
                    backup.resolve(entry.path()) + " does not match its checksum; use another copy of the backup");
        }
    }

    private static String copyFile(Path source, Path target) throws IOException {
        try (FileChannel channel = FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            String sha256 = transfer(source, Channels.newOutputStream(channel));
            channel.force(true);
            return sha256;
        }
    }

    /** Returns the SHA-256 of the bytes. */
    private static String transfer(Path source, OutputStream out) throws IOException {
        Hasher hasher = Hashing.sha256().newHasher();
        byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, Files.size(source) + 1)];
        try (InputStream in = Files.newInputStream(source)) {
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                hasher.putBytes(buffer, 0, count);
                out.write(buffer, 0, count);
            }
        }
        return hasher.hash().toString();
    }

    /** Sorted; empty if the folder does not exist. */
    static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> children = StrictFiles.exists(folder) ? Files.list(folder) : Stream.empty()) {
            return children.sorted().toList();
        }
    }

    /** Does not follow links, and does nothing if the path does not exist. */
    static void delete(Path path) throws IOException {
        if (StrictFiles.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            MoreFiles.deleteRecursively(path, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
