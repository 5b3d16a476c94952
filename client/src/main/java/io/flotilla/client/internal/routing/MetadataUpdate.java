package io.flotilla.client.internal.routing;

import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Map;

/**
 * One message of the metadata watch.
 *
 * @param point the revision reached by the series that this message belongs to
 * @param snapshot whether the series replaces all earlier state
 * @param last whether it ends the series, which is applied atomically
 * @param featureLevel 0 if the broker does not report it
 */
public record MetadataUpdate(
        Point point, boolean snapshot, boolean last, Brokers brokers, Topics topics, int featureLevel) {
    public MetadataUpdate(Point point, boolean snapshot, boolean last, Brokers brokers, Topics topics) {
        this(point, snapshot, last, brokers, topics, 0);
    }

    /** A revision in a metadata history. Initially an empty history id and revision 0. */
    public record Point(String historyId, long revision) {
        public static final Point NONE = new Point("", 0);
    }

    /** Changed brokers, and the ids of removed ones. */
    public record Brokers(List<BrokerNode> changed, List<Integer> removed) {}

    /** Whether it contains no changes. */
    boolean isKeepalive() {
        return !snapshot
                && brokers.changed().isEmpty()
                && brokers.removed().isEmpty()
                && topics.changed().isEmpty()
                && topics.partitions().isEmpty()
                && topics.removed().isEmpty();
    }

    /** The full state of changed topics, the ids of deleted ones, and the changed partitions of others, by number. */
    public record Topics(
            List<TopicView> changed,
            List<TopicId> removed,
            List<String> unauthorized,
            Map<TopicId, Map<Integer, PartitionView>> partitions) {
        public Topics(List<TopicView> changed, List<TopicId> removed, List<String> unauthorized) {
            this(changed, removed, unauthorized, Map.of());
        }

        public Topics(List<TopicView> changed, List<TopicId> removed) {
            this(changed, removed, List.of());
        }
    }
}
