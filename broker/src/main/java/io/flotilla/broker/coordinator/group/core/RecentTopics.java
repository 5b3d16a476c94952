package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.TopicId;
import java.util.concurrent.TimeUnit;
import org.pcollections.PMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/** The topics whose creation this broker has seen lately, because the metadata has no creation times. Immutable. */
public final class RecentTopics {
    public static final RecentTopics NONE = new RecentTopics(TreePVector.empty(), TreePMap.empty());

    /** Twice the default interval at which Kafka's clients look for new topics that match a pattern. */
    private static final long RECENT_MS = TimeUnit.MINUTES.toMillis(10);

    /** Oldest first. The first was recent when the last was added. */
    private final PVector<Creation> inOrder;

    private final PMap<TopicId, Creation> byId;

    private record Creation(TopicId id, long revision, long wallMs) {
        boolean isRecent(long nowMs) {
            return nowMs - wallMs <= RECENT_MS;
        }
    }

    private RecentTopics(PVector<Creation> inOrder, PMap<TopicId, Creation> byId) {
        this.inOrder = inOrder;
        this.byId = byId;
    }

    /** Adds a topic that was created in this metadata revision, and forgets those that are no longer recent. */
    public RecentTopics plus(TopicId id, long revision, long nowMs) {
        var creation = new Creation(id, revision, nowMs);
        PVector<Creation> order = inOrder.plus(creation);
        PMap<TopicId, Creation> kept = byId.plus(id, creation);
        while (!order.getFirst().isRecent(nowMs)) {
            kept = kept.minus(order.getFirst().id());
            order = order.minus(0);
        }
        return new RecentTopics(order, kept);
    }

    /** Whether the topic was created recently, and after this metadata revision. */
    boolean createdAfter(TopicId id, long revision, long nowMs) {
        Creation creation = byId.get(id);
        return creation != null && creation.revision() > revision && creation.isRecent(nowMs);
    }
}
