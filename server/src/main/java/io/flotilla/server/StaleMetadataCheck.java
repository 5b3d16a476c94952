package io.flotilla.server;

import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.SubmitOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Halts a controller whose metadata is older than a broker's, as after a restore from a copy. It must not continue: it
 * would allocate ids and epochs again, and its revision would catch up and hide the gap. Thread-safe.
 */
final class StaleMetadataCheck {
    private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(5);

    private final Path directory;
    private final FatalFaultHandler faultHandler;
    private final AtomicBoolean verifying = new AtomicBoolean();
    private volatile long localLogsRevision;

    StaleMetadataCheck(Path directory, FatalFaultHandler faultHandler) {
        this.directory = directory;
        this.faultHandler = faultHandler;
    }

    /** Sets the revision that this node's log directories have recorded. Call before the node joins the quorum. */
    void localLogsAreAt(long revision) {
        localLogsRevision = revision;
    }

    /** Whether a new leader, which has applied every committed entry, may act. Halts the node otherwise. */
    boolean mayLead(CommittedMetadata metadata) {
        return covers(metadata, "this node's log.dirs", localLogsRevision);
    }

    /** Halts only after a no-op commits, which rules out that this node is merely lagging or has been deposed. */
    @SuppressWarnings("FutureReturnValueIgnored") // the next heartbeat retries
    void onBrokerAhead(MetadataRaft raft, CommittedMetadata metadata, int brokerId, long revision) {
        if (verifying.compareAndSet(false, true)) {
            raft.barrier(BARRIER_TIMEOUT).whenComplete((outcome, failure) -> {
                if (!(outcome instanceof SubmitOutcome.Applied) || covers(metadata, "broker " + brokerId, revision)) {
                    verifying.set(false);
                }
            });
        }
    }

    private boolean covers(CommittedMetadata metadata, String logsOwner, long logsRevision) {
        long revision = metadata.image().revision();
        if (logsRevision <= revision) {
            return true;
        }
        faultHandler.stop(("the logs of %s (revision %d) are newer than the metadata in %s (revision %d), which was"
                        + " restored from a copy or emptied. Using it would lose acknowledged records. Put the current"
                        + " metadata directory back, or if it is lost, run: flotilla metadata-quorum recover"
                        + " --metadata-dir %s --accept-data-loss (docs/operate/recovery.md, \"Restore the metadata"
                        + " from a copy\")")
                .formatted(logsOwner, logsRevision, directory, revision, directory));
        return false;
    }
}
