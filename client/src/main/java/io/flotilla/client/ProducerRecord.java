package io.flotilla.client;

import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordDelay;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. The arrays must not change until it is acknowledged.
 *
 * @param partition null lets the producer choose: by the key's hash, or any partition if there is no key
 * @param timestampMs milliseconds since the Unix epoch; null means the time of sending
 * @param key null if absent, which is distinct from empty
 * @param value null for a tombstone
 */
public record ProducerRecord(
        String topic,
        @Nullable Integer partition,
        @Nullable Long timestampMs,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<RecordHeader> headers) {
    public ProducerRecord {
        headers = List.copyOf(headers);
        if (partition != null && partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }
        if (timestampMs != null && timestampMs < 0) {
            throw new IllegalArgumentException("timestamp " + timestampMs + " is negative");
        }
    }

    public ProducerRecord(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        this(topic, null, null, key, value, List.of());
    }

    /** Creates a record for an explicit partition. */
    public ProducerRecord(String topic, int partition, byte @Nullable [] key, byte @Nullable [] value) {
        this(topic, partition, null, key, value, List.of());
    }

    /** Creates a record with a UTF-8 encoded key and value. */
    public static ProducerRecord of(String topic, @Nullable String key, @Nullable String value) {
        return new ProducerRecord(topic, utf8(key), utf8(value));
    }

    /**
     * Returns a copy that queues and other share groups deliver no earlier than this long after its append.
     *
     * @throws IllegalArgumentException if the delay is negative, or longer than 10 years
     */
    public ProducerRecord withDelay(Duration delay) {
        List<RecordHeader> delayed = new ArrayList<>(headers);
        delayed.removeIf(header -> header.key().equals(RecordDelay.HEADER));
        delayed.add(RecordDelay.header(TimeUnit.MILLISECONDS.convert(delay)));
        return new ProducerRecord(topic, partition, timestampMs, key, value, delayed);
    }

    private static byte @Nullable [] utf8(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }
}
