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

    /** The log of the key-value store. Users may own a topic of this name below feature level 12. */
    public static final String KV = "__flotilla_kv";

    /**
     * As {@link #TRANSACTION_STATE_CONFIGS}, for {@link #KV}. Its leader deletes the records that it no longer needs.
     */
    private static final Map<String, String> KV_CONFIGS = TreePMap.from(TRANSACTION_STATE_CONFIGS)
            .plus("cleanup.policy", "delete")
            .plus("min.insync.replicas", "2");

    private InternalTopics() {}

    /** Whether the name is that of an internal topic at the latest feature level. */
    public static boolean contains(String name) {
        return name.equals(CONSUMER_OFFSETS) || name.equals(TRANSACTION_STATE) || name.equals(KV);
    }

    /** The configs that an internal topic must be created with and must keep. */
    public static Map<String, String> fixedConfigs(String name) {
        return switch (name) {
            case TRANSACTION_STATE -> TRANSACTION_STATE_CONFIGS;
            case KV -> KV_CONFIGS;
            default -> Map.of();
        };
    }

    /** The error message for a client that tries to create an internal topic. */
    public static String creationRefusal(String name) {
        String user = switch (name) {
            case TRANSACTION_STATE -> "transactional producer";
            case KV -> "client of the key-value store";
            default -> "consumer group";
        };
        return "topic " + name + " is internal; brokers create it when a " + user + " first needs it";
    }
}
