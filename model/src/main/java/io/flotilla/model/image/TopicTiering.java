package io.flotilla.model.image;

import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * Whether a topic has records in the object store.
 *
 * @param revision at which {@code remote.storage.enable} became true; 0 if it is false
 * @param uncleanEpochs by partition, the last leader epoch whose leader may have lacked committed records
 */
public record TopicTiering(long revision, PMap<Integer, Integer> uncleanEpochs) {
    public static final TopicTiering NONE = new TopicTiering(0, TreePMap.empty());

    public boolean isEnabled() {
        return revision > 0;
    }

    /** A change of the same revision only adds epochs, so that an election's record names one partition. */
    public TopicTiering with(TopicTiering change) {
        return change.revision == revision
                ? new TopicTiering(revision, uncleanEpochs.plusAll(change.uncleanEpochs))
                : change;
    }

    /** The change that records an epoch whose leader may lack committed records. */
    public TopicTiering uncleanAt(int partition, int leaderEpoch) {
        return new TopicTiering(revision, TreePMap.singleton(partition, leaderEpoch));
    }
}
