package io.flotilla.server.backup;

import com.google.common.hash.Hashing;
import io.flotilla.quorum.raft.storage.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The file that describes one node's backup: a header of properties, an empty line, a line for each folder and file,
 * and the SHA-256 of all that.
 *
 * @param logDirs the number of log directories; 0 on a controller-only node
 * @param incarnation the broker's last; empty text if there is none
 * @param brokerEpoch of the broker's last registration; -1 if there is none
 * @param revision the newest metadata revision that the logs may depend on
 * @param entries each folder precedes its contents
 */
public record Manifest(
        String clusterId,
        int nodeId,
        Instant created,
        int logDirs,
        String incarnation,
        long brokerEpoch,
        long revision,
        List<Entry> entries) {
    static final String FILE = "manifest";
    static final String METADATA = "metadata";

    private static final String VERSION = "1";
    private static final String CHECKSUM = "sha256=";

    /**
     * A file or folder.
     *
     * @param sha256 in hexadecimal, or {@link #FOLDER}
     * @param path relative to the node's backup
     */
    record Entry(String sha256, long bytes, Path path) {
        static final String FOLDER = "folder";

        boolean isFolder() {
            return sha256.equals(FOLDER);
        }
    }

    /** The folder that holds the copy of a log directory, by its index in log.dirs. */
    static String logFolder(int index) {
        return "log-" + (index + 1);
    }

    public boolean hasMetadata() {
        return entries.stream().anyMatch(entry -> entry.path().startsWith(METADATA));
    }

    public long bytes() {
        return entries.stream().mapToLong(Entry::bytes).sum();
    }

    void write(Path folder) throws IOException {
        StringBuilder text = new StringBuilder(
                """
    version=%s
    cluster.id=%s
    node.id=%s
    created=%s
    log.dirs=%s
    incarnation=%s
    broker.epoch=%s
    revision=%s

    """.formatted(VERSION, clusterId, nodeId, created, logDirs, incarnation, brokerEpoch, revision));
        entries.forEach(entry -> text.append(entry.sha256() + " " + entry.bytes() + " " + entry.path() + "\n"));
        DurableFiles.replace(folder.resolve(FILE), text + checksumLine(text.toString()));
    }

    private static String checksumLine(String text) {
        return CHECKSUM + Hashing.sha256().hashString(text, StandardCharsets.UTF_8) + "\n";
    }

    /** Reads the manifest in a node's folder; throws if it is missing or corrupt. */
    static Manifest read(Path folder) throws IOException {
        Path file = folder.resolve(FILE);
        String all = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        String text = all.substring(0, Math.max(0, all.lastIndexOf(CHECKSUM)));
        if (!all.equals(text + checksumLine(text))) {
            throw new IOException(file + " does not match its checksum; use another copy of the backup");
        }
        try {
            return parse(text);
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException e) {
            throw new IOException(file + " cannot be read: " + e.getMessage(), e);
        }
    }

    private static Manifest parse(String text) {
        List<String> lines = text.lines().toList();
        Map<String, String> header = new TreeMap<>();
        lines.stream()
                .takeWhile(line -> !line.isEmpty())
                .map(line -> line.split("=", 2))
                .forEach(pair -> header.put(pair[0], pair[1]));
        UnaryOperator<String> value = key -> header.getOrDefault(key, "");
        if (!value.apply("version").equals(VERSION)) {
            throw new IllegalArgumentException("it has version " + value.apply("version")
                    + ", and this release reads version " + VERSION + "; use the release that wrote it");
        }
        return new Manifest(
                value.apply("cluster.id"),
                Integer.parseInt(value.apply("node.id")),
                Instant.parse(value.apply("created")),
                Integer.parseInt(value.apply("log.dirs")),
                value.apply("incarnation"),
                Long.parseLong(value.apply("broker.epoch")),
                Long.parseLong(value.apply("revision")),
                lines.stream().skip(header.size() + 1L).map(Manifest::entry).toList());
    }

    private static Entry entry(String line) {
        String[] fields = line.split(" ", 3);
        Path path = Path.of(fields[2]);
        if (path.isAbsolute() || path.startsWith("..") || !path.equals(path.normalize())) {
            throw new IllegalArgumentException("the path " + path + " is outside the backup");
        }
        return new Entry(fields[0], Long.parseLong(fields[1]), path);
    }
}
