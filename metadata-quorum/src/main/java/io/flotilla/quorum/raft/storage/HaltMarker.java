package io.flotilla.quorum.raft.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code halted} in the metadata directory, which keeps a voter out of the quorum. It is for a halt whose
 * evidence came from another node, or fades as the metadata advances, so that a restart might not find it again.
 *
 * @param revision of the voter's metadata when it halted
 * @param reason for the operator, with the remedy
 */
public record HaltMarker(long revision, String reason) {
    private static final Logger LOG = LoggerFactory.getLogger(HaltMarker.class);

    public static Path file(Path directory) {
        return directory.resolve("halted");
    }

    /** A corrupt file still counts as a halt. */
    public static Optional<HaltMarker> read(Path directory) throws IOException {
        if (!StrictFiles.exists(file(directory))) {
            return Optional.empty();
        }
        String[] lines = new String(Files.readAllBytes(file(directory)), StandardCharsets.UTF_8).split("\n", 2);
        return Optional.of(
                lines.length == 2 && lines[0].matches("\\d{1,18}")
                        ? new HaltMarker(Long.parseLong(lines[0]), lines[1].strip())
                        : new HaltMarker(0, "the reason is unreadable; see the log of that run"));
    }

    /** Only logs a failure, because the caller must halt either way. Thread-safe. */
    public void write(Path directory) {
        synchronized (HaltMarker.class) {
            try {
                DurableFiles.createDirectories(directory);
                DurableFiles.replace(file(directory), revision + "\n" + reason + "\n");
            } catch (IOException e) {
                LOG.error("Cannot write {}; do not restart this node before it is repaired", file(directory), e);
            }
        }
    }

    public static void delete(Path directory) throws IOException {
        if (Files.deleteIfExists(file(directory))) {
            DurableFiles.syncDirectory(directory);
        }
    }
}
