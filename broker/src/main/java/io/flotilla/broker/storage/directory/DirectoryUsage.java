package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.PartitionLog;
import java.util.Collection;

/** The count and total size of a directory's open logs, and how many are corrupt. */
public record DirectoryUsage(int logs, long bytes, int damaged) {
    static DirectoryUsage of(Collection<PartitionLog> open) {
        int logs = 0;
        long bytes = 0;
        int damaged = 0;
        for (var log : open) {
            logs++;
            bytes += log.view().sizeBytes();
            damaged += log.corruption() == null ? 0 : 1;
        }
        return new DirectoryUsage(logs, bytes, damaged);
    }
}
