package io.flotilla.quorum.command.admin;

import static io.flotilla.model.image.PartitionState.NO_LEADER;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Turns the metadata of a checkpoint into that of a cluster whose brokers have all shut down cleanly with complete
 * logs. The brokers have no addresses until they register, so no node or client contacts the original ones.
 */
public final class RestoredMetadata {
    private RestoredMetadata() {}

    /**
     * @param restoreId the last incarnation of every broker, and the id of its first log directory. The logs of a
     *     broker that missed this restore therefore count as lost (R6)
     */
    public static MetadataImage of(MetadataImage saved, UUID restoreId, int generation, String historyId) {
        List<MetadataRecord> records = new ArrayList<>();
        for (BrokerRegistration broker : saved.brokers().all()) {
            records.add(new MetadataRecord.BrokerSet(new BrokerRegistration(
                    broker.brokerId(),
                    new IncarnationId(restoreId),
                    broker.epoch(),
                    broker.rack(),
                    Map.of(),
                    broker.features(),
                    List.of(new DirectoryId(restoreId)),
                    List.of(),
                    true,
                    false,
                    false)));
        }
        for (TopicImage topic : saved.topics().byName().values()) {
            int number = 0;
            for (PartitionState state : topic.partitions()) {
                records.add(new MetadataRecord.PartitionSet(topic.id(), number++, leaderless(saved, state)));
            }
        }
        MetadataImage image = Replay.all(saved, records);
        while (MetadataImage.recoveriesBefore(image.revision()) < generation) {
            image = NewHistory.of(image, historyId);
        }
        return image;
    }

    /** Every registered broker downloads its replicas, also those that were out of sync. */
    private static PartitionState leaderless(MetadataImage image, PartitionState state) {
        List<Integer> complete = state.replicaIds().stream()
                .filter(image.brokers().byId()::containsKey)
                .toList();
        List<Replica> replicas = state.replicas().stream()
                .map(replica -> complete.contains(replica.brokerId()) ? replica.inSync() : replica)
                .toList();
        return new PartitionState(
                replicas,
                List.of(),
                complete,
                NO_LEADER,
                state.leaderEpoch(),
                state.partitionEpoch(),
                NO_LEADER,
                state.plan().withNextLeader(NO_LEADER));
    }
}
