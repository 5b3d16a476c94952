package io.flotilla.gateway.publish;

import com.google.common.collect.Lists;
import com.google.common.primitives.ImmutableIntArray;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordDelay;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Splits a request into batches and encodes them, copying each key and value once. The split depends only on the
 * records and the {@link Layout}. Changing it breaks retries with existing tokens, so it needs a new token version.
 */
final class BatchEncoder {
    /** Below half of the smallest G1 region, so that batches are not humongous objects. */
    static final int BATCH_BYTES_MAX = 256 << 10;

    /** Upper bound of the tag, length, offset delta and timestamp delta of a record. */
    private static final int RECORD_OVERHEAD_BYTES = 20;

    /** Upper bound of the header that holds a record's delay_ms. */
    private static final int DELAY_HEADER_BYTES = 40;

    /** @param batchBytesMax a larger record gets a batch of its own */
    record Layout(int partitions, int keylessPartition, int batchBytesMax) {}

    /**
     * @param number counts the request's batches in this partition from 0
     * @param indexes the positions of its records in the request
     * @param entry the encoded batch; its producer fields and checksum are not set yet
     */
    record Encoded(int partition, int number, ImmutableIntArray indexes, ByteBuffer entry) {}

    private BatchEncoder() {}

    static int batchBytesMax(TopicSettings settings) {
        return Math.max(1, Math.min(BATCH_BYTES_MAX, settings.maxMessageBytes()));
    }

    /** The batches by partition, and in request order within each. */
    static List<Encoded> encode(List<PublishRecord> records, Layout layout, long nowMs) {
        Map<Integer, ImmutableIntArray.Builder> byPartition = new TreeMap<>();
        for (int i = 0; i < records.size(); i++) {
            byPartition
                    .computeIfAbsent(partition(records.get(i), layout), unused -> ImmutableIntArray.builder())
                    .add(i);
        }
        List<Encoded> batches = new ArrayList<>();
        byPartition.forEach((partition, builder) -> {
            ImmutableIntArray rest = builder.build();
            for (int number = 0; !rest.isEmpty(); number++) {
                ImmutableIntArray indexes = rest.subArray(0, countThatFits(records, rest, layout.batchBytesMax()));
                batches.add(new Encoded(
                        partition, number, indexes, entry(Lists.transform(indexes.asList(), records::get), nowMs)));
                rest = rest.subArray(indexes.length(), rest.length());
            }
        });
        return batches;
    }

    private static int partition(PublishRecord record, Layout layout) {
        if (record.hasPartition()) {
            return record.getPartition();
        }
        return record.hasKey()
                ? Murmur2.partition(record.getKey().toByteArray(), layout.partitions())
                : layout.keylessPartition();
    }

    private static int countThatFits(List<PublishRecord> records, ImmutableIntArray indexes, int bytesMax) {
        long bytes = BatchLayout.MAX_PREFIX_BYTES;
        for (int i = 0; i < indexes.length(); i++) {
            PublishRecord record = records.get(indexes.get(i));
            bytes +=
                    RECORD_OVERHEAD_BYTES + record.getSerializedSize() + (record.hasDelayMs() ? DELAY_HEADER_BYTES : 0);
            if (bytes > bytesMax) {
                return Math.max(1, i);
            }
        }
        return indexes.length();
    }

    private static ByteBuffer entry(List<PublishRecord> records, long nowMs) {
        long baseMs = baseTimestampMs(records, nowMs);
        long maxMs = 0;
        RecordSet.Builder set = RecordSet.newBuilder();
        for (PublishRecord record : records) {
            long timestampMs = record.hasTimestampMs() ? record.getTimestampMs() : nowMs;
            maxMs = Math.max(maxMs, timestampMs);
            set.addRecords(
                    content(record).setOffsetDelta(set.getRecordsCount()).setTimestampDeltaMs(timestampMs - baseMs));
        }
        RecordSet payload = set.build();
        RecordBatch header = RecordBatch.newBuilder()
                .setBaseOffset(0)
                .setLeaderEpoch(0)
                .setAppendTimeMs(0)
                .setHeaderCrc(0)
                .setCrc(0)
                .setAttributes(Codec.NONE.id())
                .setLastOffsetDelta(records.size() - 1)
                .setRecordCount(records.size())
                .setUncompressedSize(payload.getSerializedSize())
                .setProducerId(BatchLayout.NO_PRODUCER_ID)
                .setProducerEpoch(BatchLayout.NO_PRODUCER_EPOCH)
                .setBaseSequence(BatchLayout.NO_SEQUENCE)
                .setBaseTimestampMs(baseMs)
                .setMaxTimestampMs(maxMs)
                .build();
        return serialize(header, payload);
    }

    /** Gives broker-assigned timestamps a delta of 0: they differ in a retry, and deduplication ignores that delta. */
    private static long baseTimestampMs(List<PublishRecord> records, long nowMs) {
        long minMs = Long.MAX_VALUE;
        for (PublishRecord record : records) {
            if (!record.hasTimestampMs()) {
                return nowMs;
            }
            minMs = Math.min(minMs, record.getTimestampMs());
        }
        return Math.max(0, minMs - 1);
    }

    private static Record.Builder content(PublishRecord record) {
        Record.Builder content = Record.newBuilder();
        if (record.hasKey()) {
            content.setKey(record.getKey());
        }
        if (record.hasValue()) {
            content.setValue(record.getValue());
        }
        UnknownFieldSet none = UnknownFieldSet.getDefaultInstance();
        for (Header header : record.getHeadersList()) {
            content.addHeaders(
                    header.getUnknownFields().equals(none)
                            ? header
                            : header.toBuilder().setUnknownFields(none).build());
        }
        if (record.hasDelayMs()) {
            content.addHeaders(Header.newBuilder()
                    .setKey(RecordDelay.HEADER)
                    .setValue(ByteString.copyFromUtf8(Long.toString(record.getDelayMs()))));
        }
        return content;
    }

    private static ByteBuffer serialize(RecordBatch header, RecordSet payload) {
        int bodyBytes = header.getSerializedSize()
                + CodedOutputStream.computeMessageSize(RecordBatch.PAYLOAD_FIELD_NUMBER, payload);
        byte[] entry = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(bodyBytes) + bodyBytes];
        CodedOutputStream out = CodedOutputStream.newInstance(entry);
        try {
            out.writeRawByte(BatchLayout.ENTRY_TAG);
            out.writeUInt32NoTag(bodyBytes);
            header.writeTo(out);
            out.writeMessage(RecordBatch.PAYLOAD_FIELD_NUMBER, payload);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.wrap(entry);
    }
}
