package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.storage.StoredLog.Snapshot;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the Raft files before Ratis opens them, and quarantines corrupt ones if the rest hold the same information.
 * A voter must not forget a vote or an acknowledged entry, so in any other case startup fails before a file is moved.
 */
final class StorageRepair {
    private static final Logger LOG = LoggerFactory.getLogger(StorageRepair.class);

    private final Path current;

    /** The files to quarantine, with the reason. Segments are in log order, so that a crash midway leaves no gap. */
    private final Map<Path, String> unusable = new LinkedHashMap<>();

    /** The intact, contiguous end of the log. */
    private final List<SegmentScan> log = new ArrayList<>();

    private final List<Snapshot> corruptSnapshots = new ArrayList<>();

    /** Index of the newest intact snapshot, or -1. */
    private long snapshotIndex = -1;

    private @Nullable LogEntryProto rebuiltConfiguration;

    private StorageRepair(Path current) {
        this.current = current;
    }

    /**
     * @param quarantine the directory that receives unusable files
     * @throws StorageRefusedException if the only copy of something is corrupt
     */
    static void run(Path group, Path quarantine) throws IOException {
        StorageRepair repair = new StorageRepair(group.resolve("current"));
        repair.scanSnapshots(group);
        repair.scanLog();
        repair.checkSnapshots();
        repair.checkVote();
        repair.checkConfiguration();
        repair.moveTo(quarantine);
    }

    private void scanSnapshots(Path group) throws IOException {
        for (Snapshot snapshot : StoredLog.snapshots(group)) {
            if (snapshot.isIntact()) {
                snapshotIndex = Math.max(snapshotIndex, snapshot.index());
            } else {
                corruptSnapshots.add(snapshot);
            }
        }
    }

    private void scanLog() throws IOException {
        for (Path file : StoredLog.allSegments(current)) {
            SegmentScan segment = SegmentScan.of(file);
            SegmentScan previous = log.isEmpty() ? null : log.get(log.size() - 1);
            if (previous != null && previous.nextIndex() < segment.firstIndex()) {
                dropLog(
                        segment.firstIndex() - 1,
                        "Raft log entries %d to %d are missing between %s and %s"
                                .formatted(previous.nextIndex(), segment.firstIndex() - 1, previous.file(), file));
            }
            log.add(segment);
            if (segment.corruption().isPresent()) {
                dropLog(
                        segment.isOpen() ? Long.MAX_VALUE : StoredLog.lastIndex(file, 0),
                        "Raft log segment " + file + " is corrupt: "
                                + segment.corruption().get());
            }
        }
    }

    /** Drops the segments scanned so far, provided that a snapshot covers the entries up to {@code lastIndex}. */
    private void dropLog(long lastIndex, String problem) throws StorageRefusedException {
        if (lastIndex > snapshotIndex) {
            throw rejection(problem + ", and no intact snapshot covers these entries");
        }
        log.forEach(segment -> unusable.put(segment.file(), problem + "; a snapshot covers these entries"));
        log.clear();
    }

    private void checkSnapshots() throws IOException {
        boolean contiguous = log.isEmpty() || log.get(0).firstIndex() <= snapshotIndex + 1;
        for (Snapshot snapshot : corruptSnapshots) {
            String problem = "Snapshot " + snapshot.file() + " does not match its digest";
            // Comparing terms rules out a divergent log that this snapshot replaced.
            boolean replayable =
                    contiguous && log.stream().anyMatch(segment -> segment.termAt(snapshot.index()) == snapshot.term());
            if (snapshot.index() <= snapshotIndex || replayable) {
                unusable.put(snapshot.file(), problem + "; the other snapshots and the log replace it");
                unusable.put(snapshot.digestFile(), problem);
            } else if (snapshot.isFinished() || !contiguous) {
                throw rejection(problem + ", and the log cannot rebuild it");
            }
        }
        if (!contiguous) {
            throw rejection("Raft log entries %d to %d are missing before %s"
                    .formatted(
                            snapshotIndex + 1,
                            log.get(0).firstIndex() - 1,
                            log.get(0).file()));
        }
    }

    private void checkVote() throws IOException {
        Path file = current.resolve("raft-meta");
        long logTerm = log.stream()
                .mapToLong(segment -> segment.termAt(segment.nextIndex() - 1))
                .max()
                .orElse(0);
        Properties vote = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.ISO_8859_1)) {
            vote.load(reader);
            if (Long.parseLong(vote.getProperty("term", "")) >= logTerm
                    && vote.getProperty("votedFor", "?").matches("\\d*")) {
                return;
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("Cannot parse {}", file, e);
        }
        throw rejection(file + " is corrupt: without its term and vote, this node could vote twice in a term");
    }

    /** Ratis ignores an unreadable raft-meta.conf, and if the log has no configuration, uses the initial voters. */
    private void checkConfiguration() throws IOException {
        Path file = current.resolve("raft-meta.conf");
        List<LogEntryProto> logged = log.stream()
                .flatMap(segment -> segment.configurations().stream())
                .toList();
        boolean exists = StrictFiles.exists(file); // an interrupted repair leaves it missing
        if (exists && isIntact(Files.readAllBytes(file), logged)) {
            return;
        }
        boolean committedOneIsLogged = !logged.isEmpty() && logged.get(0).getIndex() <= Math.max(snapshotIndex, 0);
        if (exists && !committedOneIsLogged) {
            throw rejection(file + " is corrupt, and the log no longer records the voters");
        }
        unusable.put(file, file + " is corrupt; the log records the voters");
        logged.stream()
                .filter(entry -> entry.getIndex() <= snapshotIndex)
                .forEach(entry -> rebuiltConfiguration = entry);
    }

    /** raft-meta.conf has no checksum, so this compares it with the log entry that it copies, if that still exists. */
    private static boolean isIntact(byte[] configuration, List<LogEntryProto> logged) {
        try {
            LogEntryProto stored = LogEntryProto.parseFrom(configuration);
            return stored.getConfigurationEntry().getPeersCount() > 0
                    && logged.stream()
                            .filter(entry ->
                                    entry.getIndex() == stored.getIndex() && entry.getTerm() == stored.getTerm())
                            .allMatch(stored::equals);
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }

    private void moveTo(Path quarantine) throws IOException {
        for (Map.Entry<Path, String> entry : unusable.entrySet()) {
            Path file = entry.getKey();
            if (StrictFiles.exists(file)) {
                LOG.warn(
                        "{}. Moving {} to {}; check the disk, then delete that directory",
                        entry.getValue(),
                        file.getFileName(),
                        quarantine);
                Files.createDirectories(quarantine);
                Files.move(file, quarantine.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
                DurableFiles.syncDirectoryOf(file);
            }
        }
        if (rebuiltConfiguration != null) {
            DurableFiles.replace(current.resolve("raft-meta.conf"), rebuiltConfiguration.toByteArray());
        }
    }

    private static StorageRefusedException rejection(String problem) {
        return new StorageRefusedException(problem + ". " + SnapshotFiles.REBUILD_ADVICE);
    }
}
