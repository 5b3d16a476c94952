package io.flotilla.server.broker;

import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs replica failures and reports them to the controller, which elects other leaders (R19). After a disk failure a
 * replica stays offline until the broker restarts; a corrupt replica is fetched again. Thread-safe.
 */
final class OfflineReplicas implements PartitionListener {
    private static final Logger LOG = LoggerFactory.getLogger(OfflineReplicas.class);

    private final Runnable onLost;

    /** @param onLost notifies the controller immediately; must not block */
    OfflineReplicas(Runnable onLost) {
        this.onLost = onLost;
    }

    @Override
    public void onOffline(PartitionId partition, DiskException cause) {
        LOG.error("partition {} is offline on this broker until it is restarted; check the disk", partition, cause);
        onLost.run();
    }

    @Override
    public void onCorrupt(PartitionId partition, LogCorruption corruption) {
        LOG.error(
                "the log of partition {} on this broker is corrupt from offset {}: {}. The replica now"
                        + " rejects reads and writes and is reported to the controller. If another replica has"
                        + " the records, it becomes the leader and this replica is rebuilt from it, keeping the"
                        + " corrupt files under the suffix .damaged-N; otherwise nothing is deleted or"
                        + " overwritten. Check the disk and the memory of this host",
                partition,
                corruption.offset(),
                corruption.description());
        onLost.run();
    }

    @Override
    public void onDiskFull(PartitionId partition, DiskException cause) {
        LOG.warn(
                "partition {} cannot fetch from its leader: {}. Replication resumes when space is available; until then"
                        + " the replica lags and may leave the ISR",
                partition,
                cause.getMessage());
    }

    @Override
    public void onCommittedTruncated(PartitionId partition, long offset, long highWatermark) {
        LOG.error(
                "partition {} was truncated to offset {}, below the high watermark {}: an unclean"
                        + " election chose a leader without those committed records",
                partition,
                offset,
                highWatermark);
    }

    @Override
    public void onResponseDiscarded(PartitionId partition, String reason) {
        LOG.debug("partition {} discarded a response from its leader: {}", partition, reason);
    }
}
