package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The batch that holds a dead letter's source record. Compaction changes neither field.
 *
 * @param id differs after the topic was re-created, or the offset was truncated and written again
 */
record SourceBatch(String id, long appendMs) {
    /** Whether the id is of another topic, such as the source of a mirror. */
    static boolean isForeign(String id, TopicId topic) {
        return !id.startsWith(topic + ":");
    }

    /** A mirror keeps only the append time. */
    boolean matches(String other, TopicId topic) {
        return isForeign(other, topic) ? other.endsWith(":" + appendMs) : other.equals(id);
    }

    /** The batches at these readable offsets. Blocks. */
    static Map<Long, SourceBatch> at(ShareLogReader reader, TopicId topic, Collection<Long> offsets) {
        Map<Long, SourceBatch> found = new TreeMap<>();
        var left = new TreeSet<>(offsets);
        while (!left.isEmpty()) {
            try (LogSlice slice = reader.slice(left.first(), 1, reader.readableEnd())) {
                var header = ByteBuffer.allocate(Math.min(slice.length(), BatchLayout.MAX_PREFIX_BYTES));
                slice.read(0, header);
                BatchView batch = BatchView.at(header.flip(), 0);
                var source = new SourceBatch(
                        topic + ":" + batch.leaderEpoch() + ":" + batch.appendTimeMs(), batch.appendTimeMs());
                do {
                    found.put(left.pollFirst(), source);
                } while (!left.isEmpty() && left.first() < batch.nextOffset());
            }
        }
        return found;
    }
}
