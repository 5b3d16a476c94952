package io.flotilla.server.http.api;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.OffsetAndEpoch;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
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
 * order. A CRC of the topic id and these bytes follows, so a cursor is invalid for any other topic. If the first varint
 * has {@link #HAS_EPOCHS}, each partition instead has its offset and its leader epoch (-1 for unknown), as differences
 * from the previous partition's.
 */
final class Cursor {
    static final int ALL_PARTITIONS = -1;

    private static final int HAS_EPOCHS = 1 << 20;

    private final TopicId topic;
    private final int partition;
    private final boolean encodesEpochs;
    private final SortedMap<Integer, Long> offsets = new TreeMap<>();
    private final SortedMap<Integer, Integer> epochs = new TreeMap<>();

    /** @param featureLevel the cluster's, which tells whether every broker can decode epochs */
    Cursor(TopicId topic, int partition, int featureLevel) {
        this(topic, partition, featureLevel >= FeatureRange.BOUND_QUEUES);
    }

    private Cursor(TopicId topic, int partition, boolean encodesEpochs) {
        this.topic = topic;
        this.partition = partition;
        this.encodesEpochs = encodesEpochs;
    }

    static Cursor decode(String text, TopicId topic, int featureLevel) {
        try {
            byte[] bytes = Base64.getUrlDecoder().decode(text);
            CodedInputStream input = CodedInputStream.newInstance(bytes);
            int first = input.readUInt32();
            Cursor cursor = new Cursor(topic, (first & ~HAS_EPOCHS) - 1, featureLevel);
            boolean hasEpochs = (first & HAS_EPOCHS) != 0;
            long offset = -1;
            int epoch = -1;
            for (int next = cursor.firstPartition(); input.getTotalBytesRead() < bytes.length - Integer.BYTES; next++) {
                offset = hasEpochs ? offset + input.readSInt64() : input.readUInt64() - 1;
                epoch += hasEpochs ? input.readSInt32() : 0;
                if (offset >= 0) {
                    cursor.offsets.put(next, offset);
                }
                if (offset >= 0 && epoch >= 0) {
                    cursor.epochs.put(next, epoch);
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

    static boolean belongsTo(String text, TopicId topic) {
        try {
            var unused = decode(text, topic, 0);
            return true;
        } catch (HttpException e) {
            return false;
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
        byte[] bytes = new byte[Math.toIntExact((count + 1) * 15)];
        CodedOutputStream output = CodedOutputStream.newInstance(bytes);
        try {
            boolean hasEpochs = encodesEpochs && !epochs.isEmpty();
            output.writeUInt32NoTag((partition + 1) | (hasEpochs ? HAS_EPOCHS : 0));
            for (int number = firstPartition(); number < firstPartition() + count; number++) {
                long offset = offsets.getOrDefault(number, -1L);
                if (hasEpochs) {
                    output.writeSInt64NoTag(offset - offsets.getOrDefault(number - 1, -1L));
                    output.writeSInt32NoTag(epochs.getOrDefault(number, -1) - epochs.getOrDefault(number - 1, -1));
                } else {
                    output.writeUInt64NoTag(offset + 1);
                }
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

    /** A cursor of the same read at lower offsets. */
    Cursor withOffsets(Map<Integer, Long> other) {
        Cursor moved = new Cursor(topic, partition, encodesEpochs);
        moved.offsets.putAll(other);
        moved.epochs.putAll(epochs);
        return moved;
    }

    int partition() {
        return partition;
    }

    Map<Integer, Long> offsets() {
        return offsets;
    }

    void advance(ReadResponse response) {
        offsets.putAll(response.getNextOffsetsMap());
        response.getEpochsMap().forEach((number, position) -> epochs.put(number, position.getLeaderEpoch()));
    }

    /** Makes the request continue from here. */
    void applyTo(ReadRequest.Builder request) {
        request.setTopicId(Ids.bytes(topic)).putAllOffsets(offsets);
        epochs.forEach((number, epoch) -> request.putEpochs(
                number,
                OffsetAndEpoch.newBuilder()
                        .setOffset(offsets.getOrDefault(number, 0L))
                        .setLeaderEpoch(epoch)
                        .build()));
    }
}
