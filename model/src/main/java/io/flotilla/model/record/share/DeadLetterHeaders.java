package io.flotilla.model.record.share;

/** The header keys of a dead letter, as in KIP-1191. The values are text in UTF-8. */
public final class DeadLetterHeaders {
    public static final String PREFIX = "__dlq.errors.";
    public static final String TOPIC = PREFIX + "topic";
    public static final String PARTITION = PREFIX + "partition";
    public static final String OFFSET = PREFIX + "offset";
    public static final String GROUP = PREFIX + "group";
    public static final String DELIVERY_COUNT = PREFIX + "delivery.count";
    public static final String MESSAGE = PREFIX + "message";

    /** Flotilla's own. Opaque; differs between the records that have had one topic name, partition and offset. */
    public static final String SOURCE_ID = PREFIX + "source.id";

    /** Flotilla's own. Changes when the group is reset on the source partition. */
    public static final String GROUP_EPOCH = PREFIX + "group.epoch";

    /** Flotilla's own. The topics that the record has failed in, then the dead-letter topic, separated by commas. */
    public static final String PATH = PREFIX + "path";

    private DeadLetterHeaders() {}
}
