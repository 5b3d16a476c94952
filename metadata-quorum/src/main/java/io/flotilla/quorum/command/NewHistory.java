package io.flotilla.quorum.command;

import io.flotilla.model.delta.MetadataRecord.ClusterNamed;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.ProducerIdsReserved;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;

/**
 * Begins another line of revisions where a majority was lost. The lost voters may have decided more than is known here,
 * and brokers and clients may have seen it: whatever number they were given must not be given again with another
 * meaning. So everything that counts jumps further than the lost decisions can have come.
 */
final class NewHistory {
    /** More revisions than a lost majority can have made, and more producer ids than it can have handed out. */
    static final long REVISIONS_SKIPPED = MetadataImage.REVISIONS_OF_A_RECOVERY;

    /** More leaderships and changes than one partition can have had meanwhile. */
    static final int EPOCHS_SKIPPED = MetadataImage.EPOCHS_OF_A_RECOVERY;

    private NewHistory() {}

    static MetadataImage of(MetadataImage image, String historyId) {
        MetadataImage next = Replay.one(image, new ClusterNamed(image.clusterId(), historyId));
        for (TopicImage topic : image.topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState later = later(topic.partitions().get(number), EPOCHS_SKIPPED);
                next = Replay.one(next, new PartitionSet(topic.id(), number, later));
            }
        }
        next = Replay.one(next, new ProducerIdsReserved(image.nextProducerId() + REVISIONS_SKIPPED));
        return next.withRevision(image.revision() + REVISIONS_SKIPPED);
    }

    /**
     * The first state of a partition that is added to a topic. A recovery may have lost a partition with the same id,
     * whose logs the brokers kept, so the epochs start above that one's.
     */
    static PartitionState ofAddedPartition(MetadataImage image, PartitionState state) {
        return image.featureLevel() < FeatureRange.KAFKA_PARITY
                ? state
                : later(state, Math.toIntExact(MetadataImage.recoveriesBefore(image.revision()) * EPOCHS_SKIPPED));
    }

    /** The same partition in epochs that nobody has led in. */
    private static PartitionState later(PartitionState state, int epochs) {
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
