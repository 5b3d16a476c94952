package io.flotilla.quorum.raft.storage;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * The file {@code recovery.properties}, which lets an interrupted recovery from a lost majority be completed. A node
 * does not start while it exists.
 *
 * @param quorumId the id of the new quorum
 * @param backup name of the directory that receives the old storage
 */
record RecoveryMarker(UUID quorumId, String backup) {

    private static final String FILE = "recovery.properties";

    static void refuseUnfinished(Path directory) throws IOException {
        if (StrictFiles.exists(directory.resolve(FILE))) {
            throw new StorageRefusedException("A recovery of " + directory
                    + " was started but did not complete. Run flotilla metadata-quorum recover again with the"
                    + " same options to complete it.");
        }
    }

    static Optional<RecoveryMarker> read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!StrictFiles.exists(file)) {
            return Optional.empty();
        }
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            properties.load(reader);
        }
        String quorum = properties.getProperty("quorum.id", "");
        String backup = properties.getProperty("backup", "");
        try {
            return Optional.of(new RecoveryMarker(UUID.fromString(quorum), backup));
        } catch (IllegalArgumentException e) {
            throw new StorageRefusedException(file + " is corrupt: quorum.id is '" + quorum + "'. Keep a copy of "
                    + directory + " and report it.");
        }
    }

    void write(Path directory) throws IOException {
        DurableFiles.replace(directory.resolve(FILE), """
                # A recovery from a lost majority is under way. Written by Flotilla; do not edit or delete.
                quorum.id=%s
                backup=%s
                """.formatted(quorumId, backup));
    }

    static void delete(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
        DurableFiles.syncDirectory(directory);
    }
}
