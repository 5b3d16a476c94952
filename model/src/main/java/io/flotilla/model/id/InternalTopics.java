package io.flotilla.model.id;

/** Internal topics, which clients may read but only brokers write. */
public final class InternalTopics {
    /** Where coordinators keep consumer groups and their committed offsets. */
    public static final String CONSUMER_OFFSETS = "__consumer_offsets";

    /** Where transaction coordinators keep their state. Users may own a topic of this name below feature level 10. */
    public static final String TRANSACTION_STATE = "__transaction_state";

    private InternalTopics() {}

    public static boolean contains(String name) {
        return name.equals(CONSUMER_OFFSETS);
    }
}
