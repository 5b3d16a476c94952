package io.flotilla.model.id;

/** The names of the internal topics. {@code InternalTopic} has their properties. */
public final class InternalTopics {
    public static final String CONSUMER_OFFSETS = "__consumer_offsets";
    public static final String TRANSACTION_STATE = "__transaction_state";
    public static final String KV = "__flotilla_kv";

    public static final String REMOTE = "__flotilla_remote";
    public static final String SCHEMAS = "__flotilla_schemas";

    private InternalTopics() {}
}
