package io.flotilla.model.id;

import java.util.Map;
import org.pcollections.TreePMap;

/** Internal topics, which clients may read but only brokers write. */
public final class InternalTopics {
    /** Where coordinators keep consumer groups and their committed offsets. */
    public static final String CONSUMER_OFFSETS = "__consumer_offsets";

    /** Where transaction coordinators keep their state. Users may own a topic of this name below feature level 10. */
    public static final String TRANSACTION_STATE = "__transaction_state";

    /**
     * The configs that {@link #TRANSACTION_STATE} must be created with and must keep, because other values can lose the
     * outcome of a transaction. Controller decisions depend on them, so a change needs a feature level.
     */
    public static final Map<String, String> TRANSACTION_STATE_CONFIGS = TreePMap.singleton("cleanup.policy", "compact")
            .plus("durability", "synced")
            .plus("max.message.bytes", "16777216")
            .plus("retention.bytes", "-1")
            .plus("retention.ms", "-1")
            .plus("unclean.leader.election.enable", "false");

    private InternalTopics() {}

    /** The error message for a client that tries to create an internal topic. */
    public static String creationRefusal(String name) {
        return "topic " + name + " is internal; brokers create it when a "
                + (name.equals(CONSUMER_OFFSETS) ? "consumer group" : "transactional producer") + " first needs it";
    }
}
