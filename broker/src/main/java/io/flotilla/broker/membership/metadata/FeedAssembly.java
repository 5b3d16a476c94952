package io.flotilla.broker.membership.metadata;

import io.flotilla.broker.membership.metadata.FeedMessage.DeltaPart;
import io.flotilla.broker.membership.metadata.FeedMessage.SnapshotPart;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataDelta;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Assembles the parts of one feed stream into whole snapshots and revisions; the revision never decreases. Confined to
 * the follower's loop, and discarded with its stream.
 */
final class FeedAssembly {
    private MetadataImage image;
    private final List<MetadataRecord> parts = new ArrayList<>();
    /** Revision that the parts belong to; -1 while there are none. */
    private long assembling = -1;

    private String assemblingHistory = "";

    FeedAssembly(MetadataImage image) {
        this.image = image;
    }

    /**
     * Adds a part of a snapshot.
     *
     * @return the change, if the part completes one
     * @throws FeedProtocolException if the part is out of order, or does not succeed the applied image
     */
    Optional<MetadataChange> snapshot(SnapshotPart part) {
        if (!assemblingHistory.equals(part.historyId())) {
            requireNothingPending("a snapshot of history " + part.historyId());
            assemblingHistory = part.historyId();
        }
        collect(part.revision(), part.records());
        if (!part.last()) {
            return Optional.empty();
        }
        if (part.revision() < image.revision()) {
            throw new FeedProtocolException(
                    "snapshot " + part.revision() + " is older than the applied revision " + image.revision());
        }
        if (image.bootstrapped()
                && !part.historyId().equals(image.historyId())
                && MetadataImage.recoveriesBefore(part.revision()) == 0) {
            throw new FeedProtocolException("history " + part.historyId() + " is not a recovery of history "
                    + image.historyId() + ": the voters have lost their metadata, and created a new cluster");
        }
        MetadataImage base =
                MetadataImage.EMPTY.withBrokerConfigs(image.brokerConfigs().localOnly());
        MetadataImage next = Replay.all(base, drainParts()).withRevision(part.revision());
        if (next.revision() == image.revision() && next.historyId().equals(image.historyId())) {
            return Optional.empty();
        }
        return Optional.of(change(next, Optional.empty()));
    }

    /** As {@link #snapshot}, for a part of one revision; one that is already applied is skipped. */
    Optional<MetadataChange> delta(DeltaPart part) {
        if (part.revision() <= image.revision()) {
            return Optional.empty();
        }
        if (part.previousRevision() != image.revision()) {
            throw new FeedProtocolException("revision " + part.revision() + " follows " + part.previousRevision()
                    + ", but the applied one is " + image.revision());
        }
        collect(part.revision(), part.records());
        if (!part.last()) {
            return Optional.empty();
        }
        MetadataDelta delta = new MetadataDelta(part.previousRevision(), part.revision(), drainParts());
        return Optional.of(change(delta.applyTo(image), Optional.of(delta)));
    }

    private MetadataChange change(MetadataImage next, Optional<MetadataDelta> delta) {
        MetadataChange change = new MetadataChange(image, next, delta);
        image = next;
        return change;
    }

    private void collect(long revision, List<MetadataRecord> records) {
        if (assembling != revision) {
            requireNothingPending("revision " + revision);
            assembling = revision;
        }
        parts.addAll(records);
    }

    private void requireNothingPending(String next) {
        if (assembling != -1) {
            throw new FeedProtocolException(next + " came before revision " + assembling + " was complete");
        }
    }

    private List<MetadataRecord> drainParts() {
        List<MetadataRecord> drainParts = List.copyOf(parts);
        parts.clear();
        assembling = -1;
        assemblingHistory = "";
        return drainParts;
    }

    /** The feed violated its protocol. The follower closes the stream and opens another. */
    static final class FeedProtocolException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        FeedProtocolException(String message) {
            super(message);
        }
    }
}
