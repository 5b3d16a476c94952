package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.model.id.TopicId;
import java.util.Map;
import java.util.SortedSet;

/** Assigns partitions to the members of a group. Must be a deterministic function of the request. */
public interface Assignor {
    /** The name by which members select it, for example "uniform". */
    String name();

    /**
     * Returns the target assignment by member id. Every partition of every subscribed topic goes to exactly one of the
     * topic's subscribers. Members without partitions may be omitted.
     */
    Map<String, Map<TopicId, SortedSet<Integer>>> assign(AssignmentRequest request);
}
