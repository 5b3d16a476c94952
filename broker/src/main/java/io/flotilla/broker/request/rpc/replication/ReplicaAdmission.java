package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.OpenReplicaStream;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides from the applied metadata which followers may open a replica stream (R5). Both brokers must know each other's
 * current epoch, so that ISR proposals can use the broker epoch of a follower's stream. Thread-safe.
 */
public final class ReplicaAdmission {
    private static final long RETRY_AFTER_MS = 50;

    private final Supplier<MetadataImage> image;
    private final LongSupplier ownBrokerEpoch;
    private final AtomicLong streams = new AtomicLong();

    /**
     * @param image the applied metadata
     * @param ownBrokerEpoch this broker's epoch, or -1 before registration
     */
    public ReplicaAdmission(Supplier<MetadataImage> image, LongSupplier ownBrokerEpoch) {
        this.image = image;
        this.ownBrokerEpoch = ownBrokerEpoch;
    }

    /**
     * Throws {@link FlotillaException} with INCONSISTENT_CLUSTER_ID for a caller from another cluster, or with
     * LEADER_NOT_AVAILABLE until this broker knows its cluster id.
     */
    public void checkCluster(String clusterId) {
        String ours = image.get().clusterId();
        if (ours.isEmpty() && !clusterId.isEmpty()) {
            throw FlotillaError.notApplied(
                            ErrorCode.LEADER_NOT_AVAILABLE,
                            "this broker is starting: it is recovering its logs or waiting for the"
                                    + " metadata quorum")
                    .withRetryAfterMs(RETRY_AFTER_MS)
                    .exception();
        }
        if (!clusterId.equals(ours)) {
            throw FlotillaError.notApplied(
                            ErrorCode.INCONSISTENT_CLUSTER_ID,
                            "cluster id '" + clusterId + "' does not match this broker's '" + ours + "'")
                    .exception();
        }
    }

    /**
     * Validates the first message of a stream, and identifies its follower.
     *
     * @throws FlotillaException INCONSISTENT_CLUSTER_ID, or STALE_BROKER_EPOCH if the brokers disagree on either epoch
     */
    FollowerStream admit(OpenReplicaStream open) {
        checkCluster(open.getClusterId());
        long ours = ownBrokerEpoch.getAsLong();
        if (open.getLeaderBrokerEpoch() != ours) {
            throw stale("this broker's epoch is " + ours + ", not " + open.getLeaderBrokerEpoch());
        }
        int id = open.getFollowerId();
        Optional<BrokerRegistration> known = image.get().brokers().broker(id);
        if (known.isEmpty()) {
            throw stale("broker " + id + " is not registered in this broker's metadata");
        }
        BrokerRegistration registered = known.get();
        if (registered.epoch() != open.getFollowerEpoch()
                || !Ids.bytes(registered.incarnation()).equals(open.getFollowerIncarnation())) {
            throw stale("broker " + id + " is registered with epoch " + registered.epoch()
                    + " in this broker's metadata, not with epoch " + open.getFollowerEpoch());
        }
        return new FollowerStream(id, registered.epoch(), streams.incrementAndGet());
    }

    /** Retriable: either broker's metadata may be stale. */
    private static FlotillaException stale(String message) {
        return FlotillaError.notApplied(ErrorCode.STALE_BROKER_EPOCH, message)
                .withRetryAfterMs(RETRY_AFTER_MS)
                .exception();
    }
}
