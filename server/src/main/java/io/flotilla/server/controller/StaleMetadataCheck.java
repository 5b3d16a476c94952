package io.flotilla.server.controller;

import io.flotilla.proto.internal.v1.HaltRequest;
import io.flotilla.quorum.command.broker.BrokerPosition;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.SubmitOutcome;
import io.flotilla.quorum.raft.storage.HaltMarker;
import io.flotilla.server.runtime.FatalFaultHandler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Halts a controller whose metadata is older than a broker's, as after a restore from a copy. It must not continue: it
 * would allocate ids and epochs again, and its revision would catch up and hide the gap. So the halt is stored, and a
 * broker halts all voters. Thread-safe.
 */
final class StaleMetadataCheck {
    private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(5);

    private final Path directory;
    private final FatalFaultHandler faultHandler;
    private final Executor pool;
    private final AtomicBoolean verifying = new AtomicBoolean();
    private volatile long localLogsRevision;

    StaleMetadataCheck(Path directory, FatalFaultHandler faultHandler, Executor pool) {
        this.pool = pool;
        this.directory = directory;
        this.faultHandler = faultHandler;
    }

    /** Sets the revision that this node's log directories have recorded. Call before the node joins the quorum. */
    void localLogsAreAt(long revision) {
        localLogsRevision = revision;
    }

    /** Whether a new leader, which has applied every committed entry, may act. Halts the node otherwise. */
    boolean mayLead(CommittedMetadata metadata) {
        boolean covers = localLogsRevision <= metadata.image().revision();
        if (!covers) {
            faultHandler.stop(store(metadata, "this node's log.dirs", "revision " + localLogsRevision));
        }
        return covers;
    }

    /** Halts only after a no-op commits, which rules out that this node is merely lagging or has been deposed. */
    @SuppressWarnings("FutureReturnValueIgnored") // the next heartbeat or registration retries
    void onBrokerAhead(MetadataRaft raft, CommittedMetadata metadata, QuorumDiscovery others, BrokerPosition broker) {
        if (verifying.compareAndSet(false, true)) {
            raft.barrier(BARRIER_TIMEOUT)
                    .whenCompleteAsync(
                            (outcome, failure) -> {
                                Optional<String> missing = broker.missingFrom(metadata.image());
                                if (!(outcome instanceof SubmitOutcome.Applied) || missing.isEmpty()) {
                                    verifying.set(false);
                                    return;
                                }
                                String reason = store(metadata, "broker " + broker.brokerId(), missing.get());
                                try {
                                    others.halt(HaltRequest.newBuilder()
                                            .setQuorumId(raft.quorumId().toString())
                                            .setBrokerId(broker.brokerId())
                                            .setMissing(missing.get())
                                            .build());
                                } finally {
                                    faultHandler.stop(reason);
                                }
                            },
                            pool);
        }
    }

    /** The other voters have the same metadata, and the broker may be gone before one of them leads. */
    void onHaltRequest(MetadataRaft raft, CommittedMetadata metadata, HaltRequest request) {
        if (request.getQuorumId().equals(raft.quorumId().toString())) {
            pool.execute(
                    () -> faultHandler.stop(store(metadata, "broker " + request.getBrokerId(), request.getMissing())));
        }
    }

    /** Stores the halt, and returns its reason. */
    private String store(CommittedMetadata metadata, String logsOwner, String missing) {
        long revision = metadata.image().revision();
        String reason = ("the logs of %s (%s) are newer than the metadata in %s (revision %d), which was"
                        + " restored from a copy or emptied. Using it would lose acknowledged records. Put the current"
                        + " metadata directory back, or if it is lost, run on one voter only:"
                        + " flotilla metadata-quorum recover --metadata-dir %s --accept-data-loss"
                        + " (docs/operate/recovery.md, \"Restore the metadata from a copy\"). If another voter has been"
                        + " recovered, replace this one instead")
                .formatted(logsOwner, missing, directory, revision, directory);
        new HaltMarker(revision, reason).write(directory);
        return reason;
    }
}
