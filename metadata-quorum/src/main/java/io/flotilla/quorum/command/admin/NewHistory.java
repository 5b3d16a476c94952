package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.ClusterIdSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;

/**
 * Starts a new metadata history after the loss of a majority. The lost voters may have committed later changes that
 * brokers and clients have seen. Revisions, epochs and producer ids therefore jump past any value that those changes
 * could have used.
 */
public final class NewHistory {
    /** Exceeds the number of revisions, and of producer ids, that the lost voters can have used. */
    static final long REVISIONS_SKIPPED = MetadataImage.REVISIONS_PER_RECOVERY;

    /** Exceeds the number of leader and partition epochs that the lost voters can have used for one partition. */
    static final int EPOCHS_SKIPPED = MetadataImage.EPOCHS_PER_RECOVERY;

    private NewHistory() {}

    public static MetadataImage of(MetadataImage image, String historyId) {
        MetadataImage next = Replay.one(image, new ClusterIdSet(image.clusterId(), historyId));
        for (TopicImage topic : image.topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState advanced = advanced(topic.partitions().get(number), EPOCHS_SKIPPED);
                next = Replay.one(next, new PartitionSet(topic.id(), number, advanced));
                if (topic.tiering().isEnabled()) { // the ISR may be stale, or the log restored
                    next = Replay.one(
                            next,
                            new MetadataRecord.TopicTieringSet(
                                    topic.id(), topic.tiering().uncleanAt(number, advanced.leaderEpoch())));
                }
            }
        }
        next = Replay.one(next, new ProducerIdsReserved(nextProducerId(image)));
        // The lost changes may have tiered a topic, whose objects would now look like orphans.
        return next.withRemote(image.remote().retired()).withRevision(image.revision() + REVISIONS_SKIPPED);
    }

    /** Another history may continue from the same image, so the first allocation of each chooses a new start. */
    private static long nextProducerId(MetadataImage image) {
        long next = image.nextProducerId() + REVISIONS_SKIPPED;
        return image.featureLevel() >= FeatureRange.BOUND_QUEUES ? IdRange.shared(next) : next;
    }

    /**
     * Raises the initial epochs of a partition that is added to a topic. A recovery may have dropped an earlier
     * partition with the same id from the metadata while brokers kept its logs, so the new epochs must be higher.
     */
    static PartitionState ofAddedPartition(MetadataImage image, PartitionState state) {
        return image.featureLevel() < FeatureRange.KAFKA_PARITY
                ? state
                : advanced(state, image.firstEpochSinceRecovery());
    }

    private static PartitionState advanced(PartitionState state, int epochs) {
        return new PartitionState(
                state.replicas(),
                state.isr(),
                state.elr(),
                state.leader(),
                Math.addExact(state.leaderEpoch(), epochs),
                Math.addExact(state.partitionEpoch(), epochs),
                state.lastKnownLeader(),
                state.plan());
    }
}
