package io.flotilla.kafka.record;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.internal.v1.ClassicGroupValue;
import io.flotilla.proto.internal.v1.ClassicMemberValue;
import io.flotilla.proto.internal.v1.GroupKey;
import io.flotilla.proto.internal.v1.GroupOffsetKey;
import io.flotilla.proto.internal.v1.GroupOffsetValue;
import io.flotilla.proto.internal.v1.GroupRecordKey;
import io.flotilla.proto.internal.v1.GroupRecordValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Converts batches of {@code __consumer_offsets} to the keys and values that Kafka stores there, at the same offsets.
 * Records that lag monitors have no use for are left out. Thread-safe.
 *
 * @param fetchOffset records below it are left out
 */
public record OffsetsTopicConverter(Function<TopicId, Optional<String>> topicNames, long fetchOffset) {
    /** A batch ends after the record that reaches this size: topic names can make it ten times as large as stored. */
    static final int BATCH_BYTES = 1 << 20;

    private static final int OFFSET_COMMIT_KEY = 1;
    private static final int GROUP_METADATA_KEY = 2;

    /** For both kinds of value, the last version without tagged fields, which older monitors cannot decode. */
    private static final int VALUE_VERSION = 3;

    /**
     * Stands for a batch's last record if that is left out, because KMinion is ready only once it has received the
     * log's last offset. Kafka's formatters skip a key type that they do not know.
     */
    private static final KeyValue PLACEHOLDER = new KeyValue(versioned(Short.MAX_VALUE), null);

    /** @param complete false if the batch ends before the stored one does */
    record Converted(ByteBuffer batch, boolean complete) {}

    private record KeyValue(
            ByteArrayDataOutput key, @Nullable ByteArrayDataOutput value) {}

    /** Converts a checked batch that has records. May block. */
    Converted convert(BatchView batch) {
        return DecompressionLimit.run(batch.uncompressedSize(), () -> convertRecords(batch));
    }

    private Converted convertRecords(BatchView batch) {
        MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(Math.min(2 * batch.sizeBytes(), BATCH_BYTES)),
                RecordBatch.MAGIC_VALUE_V2,
                Compression.NONE,
                TimestampType.CREATE_TIME,
                batch.baseOffset(),
                RecordBatch.NO_TIMESTAMP,
                batch.leaderEpoch());
        RecordReader record = RecordReader.of(batch);
        int left = batch.recordCount();
        while (builder.estimatedSizeInBytes() < BATCH_BYTES && record.next()) {
            KeyValue converted = record.offset() < fetchOffset ? null : convertRecord(record.key(), record.value());
            left--;
            if (converted == null && left == 0) {
                converted = PLACEHOLDER;
            }
            if (converted != null) {
                builder.appendWithOffset(
                        record.offset(),
                        record.timestampMs(),
                        converted.key.toByteArray(),
                        converted.value == null ? null : converted.value.toByteArray());
            }
        }
        if (left == 0) {
            builder.overrideLastOffset(batch.lastOffset()); // compaction may have removed the last records
        }
        return new Converted(builder.build().buffer(), left == 0);
    }

    private @Nullable KeyValue convertRecord(@Nullable ByteBuffer keyBytes, @Nullable ByteBuffer value) {
        try {
            GroupRecordKey key =
                    keyBytes == null ? GroupRecordKey.getDefaultInstance() : GroupRecordKey.parseFrom(keyBytes);
            return switch (key.getKindCase()) {
                case OFFSET ->
                    offsetCommit(
                            key.getOffset(),
                            value == null
                                    ? null
                                    : offsetValue(
                                            GroupRecordValue.parseFrom(value).getOffset()));
                case CLASSIC ->
                    groupMetadata(
                            key.getClassic(),
                            value == null
                                    ? null
                                    : groupValue(
                                            GroupRecordValue.parseFrom(value).getClassic()));
                case GROUP -> value == null ? groupMetadata(key.getGroup(), null) : null;
                default -> null; // a transaction's pending offsets are written again as offsets when it commits
            };
        } catch (InvalidProtocolBufferException e) {
            return null; // the coordinator reports it when it loads the partition
        }
    }

    private @Nullable KeyValue offsetCommit(GroupOffsetKey stored, @Nullable ByteArrayDataOutput value) {
        Optional<String> topic = topicNames.apply(TopicId.of(stored.getTopicId().toByteArray()));
        if (topic.isEmpty()) {
            return null;
        }
        ByteArrayDataOutput key = versioned(OFFSET_COMMIT_KEY);
        writeString(key, stored.getGroup());
        writeString(key, topic.get());
        key.writeInt(stored.getPartition());
        return new KeyValue(key, value);
    }

    private static ByteArrayDataOutput offsetValue(GroupOffsetValue offset) {
        ByteArrayDataOutput value = versioned(VALUE_VERSION);
        value.writeLong(offset.getOffset());
        value.writeInt(offset.hasLeaderEpoch() ? offset.getLeaderEpoch() : -1);
        writeString(value, offset.getMetadata());
        value.writeLong(offset.getCommitTimeMs());
        return value;
    }

    private static KeyValue groupMetadata(GroupKey stored, @Nullable ByteArrayDataOutput value) {
        ByteArrayDataOutput key = versioned(GROUP_METADATA_KEY);
        writeString(key, stored.getGroup());
        return new KeyValue(key, value);
    }

    private static ByteArrayDataOutput groupValue(ClassicGroupValue group) {
        boolean empty = group.getMembersCount() == 0;
        ByteArrayDataOutput value = versioned(VALUE_VERSION);
        writeString(value, group.getProtocolType());
        value.writeInt(group.getGeneration());
        writeString(value, empty ? null : group.getProtocol());
        writeString(value, empty ? null : group.getLeader());
        value.writeLong(empty ? group.getEmptySinceMs() : -1); // the time of the last state change, if known
        value.writeInt(group.getMembersCount());
        for (ClassicMemberValue member : group.getMembersList()) {
            writeString(value, member.getMemberId());
            writeString(value, member.hasInstanceId() ? member.getInstanceId() : null);
            writeString(value, member.getClientId());
            writeString(value, "/" + member.getClientHost());
            value.writeInt(member.getRebalanceTimeoutMs());
            value.writeInt(member.getSessionTimeoutMs());
            ByteString subscription = member.getProtocolsList().stream()
                    .filter(protocol -> protocol.getName().equals(group.getProtocol()))
                    .map(protocol -> protocol.getMetadata())
                    .findFirst()
                    .orElse(ByteString.EMPTY);
            writeBytes(value, subscription);
            writeBytes(value, member.getAssignment());
        }
        return value;
    }

    private static ByteArrayDataOutput versioned(int version) {
        ByteArrayDataOutput output = ByteStreams.newDataOutput();
        output.writeShort(version);
        return output;
    }

    /** Truncates a string that Kafka's format cannot hold. */
    private static void writeString(ByteArrayDataOutput output, @Nullable String text) {
        byte[] bytes = text == null ? new byte[0] : text.getBytes(StandardCharsets.UTF_8);
        int length = Math.min(bytes.length, Short.MAX_VALUE);
        output.writeShort(text == null ? -1 : length);
        output.write(bytes, 0, length);
    }

    private static void writeBytes(ByteArrayDataOutput output, ByteString bytes) {
        output.writeInt(bytes.size());
        output.write(bytes.toByteArray());
    }
}
