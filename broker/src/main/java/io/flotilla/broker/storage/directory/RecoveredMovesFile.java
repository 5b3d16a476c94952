package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logs of a directory that a start found in the middle of a move. If another directory is missing, it may hold a
 * newer log, so these must be reported as lost (R6). Recovering the move erases that evidence from the catalogues; this
 * file keeps it until the broker is unfenced. Modified under the directory's lock.
 */
final class RecoveredMovesFile {
    static final String FILE = "recovered-moves";

    private static final Logger LOG = LoggerFactory.getLogger(RecoveredMovesFile.class);
    private static final int ENTRY_BYTES = CheckpointContents.PARTITION_BYTES;

    private final DirectoryFile file;
    private final Set<PartitionId> logs = new ConcurrentSkipListSet<>();
    private volatile boolean obsolete;

    /** Reads the file, if any. If it is corrupt, every log in the catalogue counts as moving. */
    RecoveredMovesFile(DirectoryFile file, LogCatalogue catalogue) {
        this.file = file;
        var content = ChecksummedFile.read(file.disk(), file.name());
        var bytes = content.bytes();
        if (bytes != null && bytes.remaining() % ENTRY_BYTES == 0) {
            while (bytes.hasRemaining()) {
                logs.add(CheckpointContents.readPartition(bytes));
            }
        } else if (bytes != null || content.corruption() != null) {
            LOG.warn(
                    "{}/{} is corrupt; assuming that all logs were moving. Check the disk",
                    file.disk().name(),
                    FILE);
            catalogue.forEach((partition, status) -> logs.add(partition));
        }
    }

    boolean contains(PartitionId partition) {
        return logs.contains(partition);
    }

    /** Durable on return. */
    void add(Collection<PartitionId> partitions) {
        if (logs.addAll(partitions)) {
            var bytes = ByteBuffer.allocate(logs.size() * ENTRY_BYTES);
            logs.forEach(partition -> CheckpointContents.putPartition(bytes, partition));
            file.replace(bytes.flip());
        }
    }

    /** Any thread; no I/O. */
    void markObsolete() {
        obsolete = true;
    }

    void deleteIfObsolete() {
        if (obsolete && !logs.isEmpty()) {
            file.disk().deleteIfExists(FILE);
            file.disk().syncDirectory("");
            logs.clear();
        }
    }
}
