package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the snapshot and the whole log of a stopped node. A single log does not show which of its last entries were
 * committed, so all of them are kept.
 */
final class StoredLog {

    private static final Logger LOG = LoggerFactory.getLogger(StoredLog.class);
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
    private static final Pattern SEGMENT = Pattern.compile("log_(inprogress_)?(\\d+)(-\\d+)?");
    static final SizeInBytes ENTRY_BYTES_MAX = SizeInBytes.valueOf(2L * RaftConfig.APPENDER_BYTES_MAX);
    private static final long NONE = -1;

    private final @Nullable ReplicatedCore core;

    /** Term and index of the last entry. */
    private long term = NONE;

    private long index = NONE;
    private long votedTerm;
    private @Nullable LogEntryProto configuration;

    /** Advice for an unreadable directory, which may be the last copy. */
    static final String BACKUP_ADVICE =
            "Back up the whole directory, leave it unchanged, and try another surviving voter.";

    private StoredLog(@Nullable ReplicatedCore core) {
        this.core = core;
    }

    /**
     * Reads everything into the core, if there is one.
     *
     * @throws StorageRefusedException if a file is corrupt or the log has a gap
     */
    static StoredLog replay(Path group, @Nullable ReplicatedCore core) throws IOException {
        StoredLog log = new StoredLog(core);
        Path current = group.resolve("current");
        log.votedTerm = votedTerm(current.resolve("raft-meta"));
        log.readConfiguration(current.resolve("raft-meta.conf"));
        log.loadSnapshot(group);
        for (Path segment : segments(current)) {
            log.readSegment(segment);
        }
        return log;
    }

    /** Oldest first. Skips empty files, which Ratis would delete when it parses their names. */
    private static List<Path> segments(Path current) throws IOException {
        return allSegments(current).stream()
                .filter(file -> file.toFile().length() > 0)
                .toList();
    }

    static List<Path> allSegments(Path current) throws IOException {
        try (Stream<Path> files = Files.list(current)) {
            return files.filter(file ->
                            SEGMENT.matcher(String.valueOf(file.getFileName())).matches())
                    .sorted(Comparator.comparingLong(StoredLog::firstIndex))
                    .toList();
        }
    }

    /**
     * Deletes a log that ends before the newest snapshot. A leader can apply entries that only its followers have
     * fsynced, and then lose them in a power failure. Ratis cannot append to such a log or lead with it.
     *
     * @param open the number of records in the open segment
     */
    static void dropBehindSnapshot(Path group, int open) throws IOException {
        Path current = group.resolve("current");
        List<Path> segments = segments(current);
        Snapshot newest = newestSnapshot(group).orElse(null);
        if (segments.isEmpty()
                || newest == null
                || lastIndex(segments.get(segments.size() - 1), open) >= newest.index()
                || !newest.isIntact()) {
            return;
        }
        LOG.warn("Deleting the obsolete Raft log in {}, which ends before {}", current, newest.file());
        for (Path segment : segments) { // oldest first, so that a crash leaves no gap
            Files.delete(segment);
        }
        DurableFiles.syncDirectory(current);
    }

    static long lastIndex(Path segment, int open) {
        Matcher name = SEGMENT.matcher(String.valueOf(segment.getFileName()));
        boolean closed = name.matches() && name.group(3) != null;
        return closed ? Long.parseLong(name.group(3).substring(1)) : firstIndex(segment) + open - 1;
    }

    static long firstIndex(Path segment) {
        Matcher name = SEGMENT.matcher(String.valueOf(segment.getFileName()));
        return name.matches() ? Long.parseLong(name.group(2)) : NONE;
    }

    private static long votedTerm(Path file) throws IOException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            properties.load(reader);
            return Long.parseLong(properties.getProperty("term", ""));
        } catch (NumberFormatException e) {
            throw new StorageRefusedException(file + " contains no term: the file is corrupt. " + BACKUP_ADVICE);
        }
    }

    private void readConfiguration(Path file) throws IOException {
        if (StrictFiles.exists(file)) {
            configuration = LogEntryProto.parseFrom(Files.readAllBytes(file));
        }
    }

    /** A snapshot file, with the term and index of the last entry that it covers. */
    record Snapshot(Path file, long term, long index) {
        boolean isIntact() throws IOException {
            if (!isFinished()) {
                return false;
            }
            MD5Hash actual = MD5FileUtil.computeMd5ForFile(file.toFile());
            try {
                return actual.equals(MD5FileUtil.readStoredMd5ForFile(file.toFile()));
            } catch (IOException malformedDigest) {
                return false;
            }
        }

        /** Whether the digest file exists, which is written last. */
        boolean isFinished() throws IOException {
            return StrictFiles.exists(digestFile());
        }

        Path digestFile() {
            return MD5FileUtil.getDigestFileForFile(file.toFile()).toPath();
        }
    }

    /** The newest complete snapshot. */
    private static Optional<Snapshot> newestSnapshot(Path group) throws IOException {
        List<Snapshot> finished = new ArrayList<>();
        for (Snapshot snapshot : snapshots(group)) {
            if (snapshot.isFinished()) {
                finished.add(snapshot);
            }
        }
        return finished.stream().max(Comparator.comparingLong(Snapshot::index));
    }

    static List<Snapshot> snapshots(Path group) throws IOException {
        Path directory = group.resolve("sm");
        List<Snapshot> snapshots = new ArrayList<>();
        try (Stream<Path> files = StrictFiles.exists(directory) ? Files.list(directory) : Stream.empty()) {
            for (Path file : files.toList()) {
                Matcher name = SNAPSHOT.matcher(String.valueOf(file.getFileName()));
                if (name.matches()) {
                    snapshots.add(new Snapshot(file, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
                }
            }
        }
        return snapshots;
    }

    private void loadSnapshot(Path group) throws IOException {
        Optional<Snapshot> newest = newestSnapshot(group);
        if (newest.isEmpty()) {
            return;
        }
        Path file = newest.get().file();
        if (!newest.get().isIntact()) {
            throw new StorageRefusedException(
                    "Snapshot " + file + " does not match its digest: the file is corrupt. " + BACKUP_ADVICE);
        }
        if (core != null) {
            try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
                core.load(in);
            }
        }
        term = newest.get().term();
        index = newest.get().index();
    }

    /** Reads a copy, so that truncating a torn tail does not modify the original. */
    private void readSegment(Path original) throws IOException {
        Path folder = Files.createTempDirectory("flotilla-recover");
        try {
            Path copy = folder.resolve(String.valueOf(original.getFileName()));
            Files.copy(original, copy);
            OpenSegment.repairTail(folder);
            LogSegmentPath segment = LogSegmentPath.matchLogSegment(copy);
            if (segment != null) {
                readCopy(segment);
            }
        } catch (StorageRefusedException e) {
            throw new StorageRefusedException(
                    original + " is corrupt, and not just by a torn write at its end. " + BACKUP_ADVICE);
        } finally {
            StoragePreflight.deleteRecursively(folder);
        }
    }

    private void readCopy(LogSegmentPath segment) throws IOException {
        try {
            LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    ENTRY_BYTES_MAX,
                    CorruptionPolicy.EXCEPTION,
                    null,
                    this::read);
        } catch (UncheckedIOException e) {
            throw new IOException("In " + segment.getPath() + ": " + e.getMessage(), e);
        }
    }

    private void read(LogEntryProto entry) {
        if (entry.hasConfigurationEntry() && (configuration == null || entry.getIndex() >= configuration.getIndex())) {
            configuration = entry;
        }
        if (entry.getIndex() <= index) {
            return;
        }
        if (entry.getIndex() != index + 1) {
            throw new UncheckedIOException(new StorageRefusedException("entry " + entry.getIndex() + " follows entry "
                    + index + ": part of the log is missing. " + BACKUP_ADVICE));
        }
        term = entry.getTerm();
        index = entry.getIndex();
        byte[] command = entry.getStateMachineLogEntry().getLogData().toByteArray();
        if (core != null && command.length > 0) {
            core.apply(command, term, index);
        }
    }

    boolean isEmpty() {
        return index == NONE;
    }

    long term() {
        return term;
    }

    long index() {
        return index;
    }

    long configurationIndex() {
        return configuration == null ? NONE : configuration.getIndex();
    }

    /** The highest term that this node has seen. */
    long termMax() {
        return Math.max(term, votedTerm);
    }

    /**
     * The voters of the last configuration, committed or not, sorted by id as text. During a joint configuration, both
     * the old and the new voters.
     */
    List<RaftPeerProto> voters() {
        LogEntryProto last = configuration;
        if (last == null) {
            return List.of();
        }
        Map<String, RaftPeerProto> voters = new TreeMap<>();
        for (RaftPeerProto peer : last.getConfigurationEntry().getOldPeersList()) {
            voters.put(peer.getId().toStringUtf8(), peer);
        }
        for (RaftPeerProto peer : last.getConfigurationEntry().getPeersList()) {
            voters.put(peer.getId().toStringUtf8(), peer);
        }
        return List.copyOf(voters.values());
    }
}
