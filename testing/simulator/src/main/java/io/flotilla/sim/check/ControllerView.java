package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import java.util.Optional;
import java.util.OptionalInt;

/** The committed metadata of the simulated metadata log, regardless of what any node has applied. */
public interface ControllerView {
    /** The image after all committed commands. */
    MetadataImage image();

    /** The image at a revision up to that of {@link #image}; empty if that revision never existed. */
    Optional<MetadataImage> at(long revision);

    /** The partition in {@link #image}. */
    default Optional<PartitionState> partition(PartitionId id) {
        return image().topics().partition(id);
    }

    /** The configured min.insync.replicas of the partition's topic; 1 if the topic does not exist. */
    default int minIsr(PartitionId id) {
        return image().topics()
                .withId(id.topic())
                .map(topic -> topic.settings().minInsyncReplicas())
                .orElse(1);
    }

    /** The leader of the metadata log; that node may not have learned of its election yet. */
    OptionalInt leader();

    /** Term of the metadata log. */
    long term();
}
