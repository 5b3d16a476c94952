package io.flotilla.model.record.share;

import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The header keys of a dead letter, as in KIP-1191. The values are text in UTF-8. */
public final class DeadLetterHeaders {
    public static final String PREFIX = "__dlq.errors.";
    public static final String TOPIC = PREFIX + "topic";
    public static final String PARTITION = PREFIX + "partition";
    public static final String OFFSET = PREFIX + "offset";
    public static final String GROUP = PREFIX + "group";
    public static final String DELIVERY_COUNT = PREFIX + "delivery.count";
    public static final String MESSAGE = PREFIX + "message";

    /** Starts the {@link #MESSAGE} of a record that the group's filter could not read. */
    public static final String UNREADABLE_MESSAGE = "unreadable";

    /** Flotilla's own. Opaque; differs between the records that have had one topic name, partition and offset. */
    public static final String SOURCE_ID = PREFIX + "source.id";

    /** Flotilla's own. Changes when the group is reset on the source partition. */
    public static final String GROUP_EPOCH = PREFIX + "group.epoch";

    /** Flotilla's own. The topics that the record has failed in, then the dead-letter topic, separated by commas. */
    public static final String PATH = PREFIX + "path";

    /** Flotilla's own. When an unreadable record is due, in milliseconds since the Unix epoch. */
    public static final String DUE_MS = PREFIX + "due.ms";

    /** Flotilla's own. Marks a redriven job that its queue's filter could not read; see {@link #unreadableMark}. */
    public static final String UNREADABLE = PREFIX + "unreadable";

    private DeadLetterHeaders() {}

    /** Names the queue and the value, so that a job that a worker publishes with the same headers is not marked. */
    public static ByteBuffer unreadableMark(String queue, @Nullable ByteBuffer value) {
        int checksum = value == null ? 0 : Crc32c.of(value, value.position(), value.limit());
        return StandardCharsets.UTF_8.encode(queue + ":" + Integer.toHexString(checksum));
    }

    /** Whether a dead letter with this {@link #MESSAGE} is of a record that the group's filter could not read. */
    public static boolean isUnreadable(String message) {
        return message.startsWith(UNREADABLE_MESSAGE);
    }
}
