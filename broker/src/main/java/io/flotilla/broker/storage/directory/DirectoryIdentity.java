package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.DirectoryId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The {@code meta.properties} file, written once as the last step of formatting a log directory. */
record DirectoryIdentity(String clusterId, int nodeId, DirectoryId directoryId) {
    static final String FILE = "meta.properties";

    private static final String VERSION = "1";
    private static final int BYTES_MAX = 64 << 10;

    List<String> lines() {
        return List.of(
                "version=" + VERSION,
                "cluster.id=" + clusterId,
                "node.id=" + nodeId,
                "directory.id=" + directoryId.value());
    }

    void write(Disk disk) {
        String text = String.join("\n", lines()) + "\n";
        String temporary = FILE + LogFileNames.TEMPORARY;
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
        try (var file = disk.create(temporary)) {
            file.append(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
            file.sync();
        }
        disk.rename(temporary, FILE);
        disk.syncDirectory("");
    }

    /** Reads the file; null if absent. */
    static @Nullable DirectoryIdentity read(Disk disk) {
        if (!disk.exists(FILE)) {
            return null;
        }
        var properties = properties(disk);
        String version = properties.get("version");
        if (!VERSION.equals(version)) {
            throw refused(disk, "has version " + version + ", this broker reads version " + VERSION);
        }
        String clusterId = properties.get("cluster.id");
        String nodeId = properties.get("node.id");
        String directoryId = properties.get("directory.id");
        if (clusterId == null || nodeId == null || directoryId == null) {
            throw refused(disk, "must have cluster.id, node.id and directory.id; it has only " + properties.keySet());
        }
        try {
            return new DirectoryIdentity(
                    clusterId, Integer.parseInt(nodeId), new DirectoryId(UUID.fromString(directoryId)));
        } catch (IllegalArgumentException e) {
            throw refused(disk, "cannot be read: " + e.getMessage());
        }
    }

    /** Refuses a directory of another cluster or broker. */
    void verifyOwner(Disk disk, String ownClusterId, int ownNodeId) {
        if (!clusterId.equals(ownClusterId)) {
            throw new InvalidLogDirectoryException("log directory " + disk.name() + " belongs to cluster " + clusterId
                    + ", this broker to cluster " + ownClusterId + "; choose another log.dirs or correct cluster.id");
        }
        if (nodeId != ownNodeId) {
            throw new InvalidLogDirectoryException("log directory " + disk.name() + " belongs to node.id " + nodeId
                    + ", this broker has node.id " + ownNodeId + "; choose another log.dirs or correct node.id");
        }
    }

    private static Map<String, String> properties(Disk disk) {
        var bytes = ByteBuffer.allocate(BYTES_MAX);
        try (var file = disk.open(FILE)) {
            file.read(0, bytes);
        }
        var properties = new LinkedHashMap<String, String>();
        StandardCharsets.UTF_8.decode(bytes.flip()).toString().lines().forEach(line -> {
            int equals = line.indexOf('=');
            if (equals > 0 && !line.startsWith("#")) {
                properties.put(
                        line.substring(0, equals).trim(),
                        line.substring(equals + 1).trim());
            }
        });
        return properties;
    }

    private static InvalidLogDirectoryException refused(Disk disk, String why) {
        return new InvalidLogDirectoryException(disk.name() + "/" + FILE + " " + why);
    }
}
