package io.flotilla.server.http.api;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.flotilla.model.id.TopicId;
import io.flotilla.server.http.HttpException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The next offset of each partition of a read, as URL-safe text that any broker accepts. Not thread-safe.
 *
 * <p>The text is base64url of varints: the partition + 1 (0 for all), then each offset + 1 (0 for unknown) in partition
 * order. A CRC of the topic id and these bytes follows, so a cursor is invalid for any other topic.
 */
final class Cursor {
    static final int ALL_PARTITIONS = -1;

    private final TopicId topic;
    private final int partition;
    private final SortedMap<Integer, Long> offsets = new TreeMap<>();

    Cursor(TopicId topic, int partition) {
        this.topic = topic;
        this.partition = partition;
    }

    static Cursor decode(String text, TopicId topic) {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            CodedInputStream input = CodedInputStream.newInstance(bytes);
            Cursor cursor = new Cursor(topic, input.readUInt32() - 1);
            for (int next = cursor.firstPartition(); input.getTotalBytesRead() < bytes.length - Integer.BYTES; next++) {
                long offset = input.readUInt64() - 1;
                if (offset >= 0) {
                    cursor.offsets.put(next, offset);
                }
            }
            if (cursor.checksum(bytes, input.getTotalBytesRead()) != input.readFixed32()) {
                throw invalid(text);
            }
            return cursor;
        } catch (IllegalArgumentException | IOException e) {
            throw invalid(text);
        }
    }

    private static HttpException invalid(String text) {
        return HttpException.invalid(
                400,
                "cursor " + HttpException.quote(text) + " is corrupt, or belongs to another or a deleted topic;"
                        + " pass it unchanged, or start without one");
    }

    String encode() {
        long count = offsets.isEmpty() ? 0 : offsets.lastKey() + 1L - firstPartition();
        byte[] bytes = new byte[Math.toIntExact((count + 1) * 10)];
        CodedOutputStream output = CodedOutputStream.newInstance(bytes);
        try {
            output.writeUInt32NoTag(partition + 1);
            for (int i = 0; i < count; i++) {
                output.writeUInt64NoTag(offsets.getOrDefault(firstPartition() + i, -1L) + 1);
            }
            output.writeFixed32NoTag(checksum(bytes, output.getTotalBytesWritten()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Arrays.copyOf(bytes, output.getTotalBytesWritten()));
    }

    private int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(topic.bytes());
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    private int firstPartition() {
        return Math.max(0, partition);
    }

    /** A cursor of the same read at other offsets. */
    Cursor withOffsets(Map<Integer, Long> other) {
        Cursor moved = new Cursor(topic, partition);
        moved.advance(other);
        return moved;
    }

    int partition() {
        return partition;
    }

    Map<Integer, Long> offsets() {
        return offsets;
    }

    void advance(Map<Integer, Long> nextOffsets) {
        offsets.putAll(nextOffsets);
    }
}
