package io.flotilla.model.record;

/** The header keys of a dead letter, as in KIP-1191. The values are text in UTF-8. */
public final class DeadLetterHeaders {
    public static final String PREFIX = "__dlq.errors.";
    public static final String TOPIC = PREFIX + "topic";
    public static final String PARTITION = PREFIX + "partition";
    public static final String OFFSET = PREFIX + "offset";
    public static final String GROUP = PREFIX + "group";
    public static final String DELIVERY_COUNT = PREFIX + "delivery.count";
    public static final String MESSAGE = PREFIX + "message";

    private DeadLetterHeaders() {}
}
