package io.flotilla.broker.request.api.data;

import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.util.OptionalInt;

/** Chooses the replica that serves a consumer (KIP-392). Thread-safe. */
public interface ReplicaSelector {
    ReplicaSelector LEADER_ONLY = (image, partition, clientRack, listener) -> FetchParams.LEADER;

    /**
     * Returns a value for {@link FetchParams#replica}.
     *
     * @param clientRack not empty
     * @param listener the consumer can reach only the brokers that have it
     */
    int select(MetadataImage image, PartitionId partition, String clientRack, ClientListener listener);

    /** This broker's id, if its own gateway may read the partition from it as a follower. */
    default OptionalInt ownFollower(MetadataImage image, PartitionId partition) {
        return OptionalInt.empty();
    }
}
