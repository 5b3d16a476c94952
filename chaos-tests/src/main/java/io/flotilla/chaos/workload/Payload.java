package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Job;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TopicPartition;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Encodes a value together with its partition, so that a record in the wrong partition is detected. */
public final class Payload {
    private static final String FILLING = " and some more, so that it is not all numbers: " + "flotilla ".repeat(8);

    private Payload() {}

    static byte[] key(long value) {
        return Long.toString(Job.key(value)).getBytes(StandardCharsets.UTF_8);
    }

    static byte[] encode(TopicPartition partition, long value) {
        return (partition + ":" + value + FILLING).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the record's value, or a negative number if the bytes are malformed or belong to another partition. */
    public static long decode(ConsumerRecord record) {
        return decode(record.topicPartition(), record.offset(), record.value());
    }

    static long decode(TopicPartition partition, long offset, byte @Nullable [] bytes) {
        long foreign = -1 - offset;
        if (bytes == null) {
            return foreign;
        }
        String text = new String(bytes, StandardCharsets.UTF_8);
        String start = partition + ":";
        if (!text.startsWith(start) || !text.endsWith(FILLING)) {
            return foreign;
        }
        try {
            return Long.parseLong(text.substring(start.length(), text.length() - FILLING.length()));
        } catch (NumberFormatException e) {
            return foreign;
        }
    }
}
