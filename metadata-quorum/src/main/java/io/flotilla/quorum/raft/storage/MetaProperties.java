package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.config.NodeIdentity;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;

/**
 * The file {@code meta.properties}: which node owns the directory, and whether its Raft storage was formatted.
 *
 * <p>It is outside the Raft directory so that the loss of that directory is detected; otherwise a voter could rejoin
 * without its votes.
 *
 * @param formatted set before this node can first vote
 */
record MetaProperties(NodeIdentity identity, UUID directoryId, boolean formatted) {

    private static final String VERSION = "1";

    static MetaProperties fresh(NodeIdentity identity) {
        return new MetaProperties(identity, UUID.randomUUID(), false);
    }

    /** Returns a copy with the id of the quorum that a recovery created. */
    MetaProperties recoveredIn(UUID quorum) {
        return new MetaProperties(identity.in(quorum), directoryId, true);
    }

    MetaProperties asFormatted() {
        return new MetaProperties(identity, directoryId, true);
    }

    static Optional<MetaProperties> read(Path file) throws IOException {
        if (!StrictFiles.exists(file)) {
            return Optional.empty();
        }
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            properties.load(reader);
            String version = required(properties, "version");
            if (!version.equals(VERSION)) {
                throw new StorageRefusedException(file + " has version " + version + "; this release reads version "
                        + VERSION + ". Start the release that wrote it, or a newer one.");
            }
            NodeIdentity identity = identity(properties);
            UUID directoryId = UUID.fromString(required(properties, "directory.id"));
            String formatted = required(properties, "formatted");
            if (!formatted.equals("true") && !formatted.equals("false")) { // misread as false, it would wipe the log
                throw new IllegalArgumentException("formatted is neither true nor false");
            }
            return Optional.of(new MetaProperties(identity, directoryId, Boolean.parseBoolean(formatted)));
        } catch (IllegalArgumentException | CharacterCodingException e) {
            throw new StorageRefusedException(file + " is corrupt (" + e.getMessage()
                    + "). Restore it from a backup, or rebuild this node: " + SnapshotFiles.REBUILD_ADVICE);
        }
    }

    void write(Path file) throws IOException {
        DurableFiles.replace(file, """
                # Whose metadata directory this is. Written by Flotilla; do not edit or delete.
                version=%s
                cluster.id=%s
                node.id=%s
                quorum.id=%s
                directory.id=%s
                formatted=%b
                """.formatted(
                        VERSION, identity.clusterId(), identity.nodeId(), identity.quorumId(), directoryId, formatted));
    }

    private static NodeIdentity identity(Properties properties) {
        NodeIdentity initial =
                new NodeIdentity(required(properties, "cluster.id"), Integer.parseInt(required(properties, "node.id")));
        return properties.containsKey("quorum.id")
                ? initial.in(UUID.fromString(required(properties, "quorum.id")))
                : initial;
    }

    private static String required(Properties properties, String key) {
        String value = properties.getProperty(key);
        if (value == null || value.isBlank()) {
            throw new IllegalArgumentException("no " + key);
        }
        return value.strip();
    }
}
