package io.flotilla.model.id;

/** Internal topics, which clients may read but only brokers write. */
public final class InternalTopics {
    /** Where coordinators keep consumer groups and their committed offsets. */
    public static final String CONSUMER_OFFSETS = "__consumer_offsets";

    private InternalTopics() {}

    public static boolean contains(String name) {
        return name.equals(CONSUMER_OFFSETS);
    }
}
