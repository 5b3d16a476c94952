package io.flotilla.broker.coordinator.group;

import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicCreated;
import io.flotilla.model.delta.MetadataRecord.TopicMirrorSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.delta.MetadataRecord.TopicRestoreSet;
import io.flotilla.model.id.PartitionId;

/** Selects the metadata changes that the group coordinator must process. */
final class TopicChanges {
    private TopicChanges() {}

    /**
     * Whether the feature level, a broker or a group config changed, or a topic was created, deleted, restored or given
     * more partitions.
     */
    static boolean affectGroups(MetadataChange change) {
        return change.before().featureLevel() != change.after().featureLevel()
                || !change.before().brokers().equals(change.after().brokers())
                || !change.before().groupConfigs().equals(change.after().groupConfigs())
                || change.delta()
                        .map(delta -> delta.records().stream().anyMatch(record -> changesTopics(record, change)))
                        .orElse(true);
    }

    private static boolean changesTopics(MetadataRecord record, MetadataChange change) {
        if (record instanceof PartitionSet set) {
            return change.before()
                    .topics()
                    .partition(new PartitionId(set.topic(), set.partition()))
                    .isEmpty();
        }
        return record instanceof TopicCreated
                || record instanceof TopicRemoved
                || record instanceof TopicRestoreSet
                || record instanceof TopicMirrorSet;
    }
}
