package io.flotilla.system.compatibility;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TopicPartition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads with the Java client. It is also loaded with older clients, so it may use only the first release's API. */
public final class JavaClientReader {
    private JavaClientReader() {}

    /** Reads partition 0 from the first record at or after a timestamp, at least up to an offset. */
    public static List<String> read(String bootstrapServers, String topic, long fromMs, long lastOffset) {
        var partition = new TopicPartition(topic, 0);
        List<String> records = new ArrayList<>();
        try (var consumer = new Consumer(Map.of("bootstrap.servers", bootstrapServers))) {
            consumer.assign(List.of(partition));
            consumer.seek(
                    partition,
                    consumer.offsetsForTimes(Map.of(partition, fromMs))
                            .get(partition)
                            .offset());
            while (!RecordText.reaches(records, lastOffset)) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> records.add(text(record)));
            }
        }
        return records;
    }

    private static String text(ConsumerRecord record) {
        List<String> headers = record.headers().stream()
                .map(header -> RecordText.header(header.key(), bytes(header.value())))
                .toList();
        return RecordText.of(record.offset(), record.timestampMs(), record.key(), record.value(), headers);
    }

    private static byte[] bytes(ByteBuffer buffer) {
        if (buffer == null) {
            return null;
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
