package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.util.Optional;

/** Looks up this broker's partitions. Thread-safe. */
public interface PartitionResolver {
    /**
     * The local replica for a client's request; it may be a follower.
     *
     * @throws FlotillaException NOT_APPLIED: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, or NOT_LEADER_OR_FOLLOWER
     *     with a leader hint if this broker has no replica
     */
    Partition find(TopicReference topic, int partition);

    /**
     * As {@link #find(TopicReference, int)}, for a client that wants to write.
     *
     * @throws FlotillaException also INVALID_TOPIC_EXCEPTION for a topic that only brokers write, and POLICY_VIOLATION
     *     for a mirrored one
     */
    Partition findToWrite(TopicReference topic, int partition);

    /**
     * The local replica for an inter-broker request.
     *
     * @throws FlotillaException NOT_APPLIED: UNKNOWN_TOPIC_ID, or NOT_LEADER_OR_FOLLOWER if there is no local replica
     */
    Partition find(PartitionId id);

    /** The local replica, whatever its role. */
    Optional<Partition> findLocal(PartitionId id);

    /** The applied metadata. */
    MetadataImage image();

    /** Decides whether a request should wait for the partition to be created. */
    Availability availability(TopicReference topic, int partition);

    /** How far the creation of a partition has come on this broker. */
    enum Availability {
        /** Not in the applied metadata, which may lag behind the controller. */
        UNKNOWN,
        /** This broker is the leader and has no log yet. */
        CREATING,
        /** The replica runs here, or this broker is not the leader. */
        SETTLED
    }
}
