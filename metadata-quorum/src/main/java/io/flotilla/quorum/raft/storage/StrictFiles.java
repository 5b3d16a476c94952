package io.flotilla.quorum.raft.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/**
 * Tells a missing file from one that cannot be examined. {@link Files#exists} and {@link Files#isDirectory} return
 * false for both, after which a caller would format, overwrite or skip data.
 */
public final class StrictFiles {
    private StrictFiles() {}

    public static boolean exists(Path path, LinkOption... options) throws IOException {
        return attributes(path, options).isPresent();
    }

    public static boolean isDirectory(Path path) throws IOException {
        return attributes(path).filter(BasicFileAttributes::isDirectory).isPresent();
    }

    /** False only if the file is known to be missing. For a caller that meets the error later, when it reads. */
    public static boolean mayExist(Path path) {
        try {
            return exists(path);
        } catch (IOException _) {
            return true;
        }
    }

    private static Optional<BasicFileAttributes> attributes(Path path, LinkOption... options) throws IOException {
        try {
            return Optional.of(Files.readAttributes(path, BasicFileAttributes.class, options));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (IOException e) {
            Path parent = path.getParent();
            if (parent != null && !isDirectory(parent)) {
                return Optional.empty(); // ENOTDIR has no exception of its own
            }
            throw e;
        }
    }
}
