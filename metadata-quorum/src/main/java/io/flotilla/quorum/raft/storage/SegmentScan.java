package io.flotilla.quorum.raft.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.jspecify.annotations.Nullable;

/** The result of reading a Raft log segment up to its end or to the first corrupt record. */
final class SegmentScan {
    private final Path file;
    private final long firstIndex;
    private final List<Long> terms = new ArrayList<>();
    private final List<LogEntryProto> configurations = new ArrayList<>();
    private @Nullable String corruption;

    private SegmentScan(Path file) {
        this.file = file;
        this.firstIndex = StoredLog.firstIndex(file);
    }

    static SegmentScan of(Path file) throws IOException {
        SegmentScan scan = new SegmentScan(file);
        Files.newInputStream(file).close(); // throws here, so that an open failure is not taken for corruption
        LogSegmentPath segment = Files.size(file) == 0 ? null : LogSegmentPath.matchLogSegment(file);
        try {
            if (segment != null) {
                LogSegment.readSegmentFile(
                        file.toFile(),
                        segment.getStartEnd(),
                        StoredLog.ENTRY_BYTES_MAX,
                        CorruptionPolicy.EXCEPTION,
                        null,
                        scan::add);
            }
            if (scan.terms.isEmpty() && !scan.isOpen()) {
                scan.corruption = "it has no entries";
            }
        } catch (IOException | IllegalStateException e) {
            scan.corruption = "entry " + scan.nextIndex() + " is unreadable (" + e.getMessage() + ")";
        }
        return scan;
    }

    private void add(LogEntryProto entry) {
        terms.add(entry.getTerm());
        if (entry.hasConfigurationEntry()) {
            configurations.add(entry);
        }
    }

    Path file() {
        return file;
    }

    boolean isOpen() {
        return String.valueOf(file.getFileName()).startsWith("log_inprogress_");
    }

    long firstIndex() {
        return firstIndex;
    }

    /** The index after the last readable entry. */
    long nextIndex() {
        return firstIndex + terms.size();
    }

    /** The term of a readable entry, otherwise -1. */
    long termAt(long index) {
        return index >= firstIndex && index < nextIndex() ? terms.get((int) (index - firstIndex)) : -1;
    }

    List<LogEntryProto> configurations() {
        return configurations;
    }

    Optional<String> corruption() {
        return Optional.ofNullable(corruption);
    }
}
