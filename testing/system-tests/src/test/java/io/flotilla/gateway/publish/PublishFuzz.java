package io.flotilla.gateway.publish;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Fuzzes a Publish request from its bytes to its stored batches, against protobuf's generated parser. It is in this
 * package because the encoder is not public.
 */
public final class PublishFuzz {
    private static final long NOW_MS = 1_000_000;
    private static final BatchEncoder.Layout LAYOUT = new BatchEncoder.Layout(3, 1, 400);

    private PublishFuzz() {}

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        PublishRequest expected = parseOrNull(PublishRequest::parseFrom, input);
        RawPublishRequest raw = parseOrNull(RawPublishRequest::parse, input);
        check("malformed", raw == null, expected == null);
        if (raw == null) {
            return;
        }
        check("topic", raw.topic(), expected.getTopic());
        check("producer_token", raw.producerToken(), expected.getProducerToken());
        check("has sequence", raw.hasSequence(), expected.hasSequence());
        check("sequence", raw.sequence(), expected.getSequence());
        check("timeout_ms", raw.timeoutMs(), expected.getTimeoutMs());
        check("record count", raw.recordCount(), expected.getRecordsCount());
        if (raw.recordCount() > 0
                && raw.recordCount() <= PublishValidator.RECORDS_MAX
                && IntStream.range(0, raw.recordCount()).allMatch(i -> compareIndex(raw, i, expected.getRecords(i)))) {
            compareBatches(BatchEncoder.encode(raw, LAYOUT, Integer.MAX_VALUE, NOW_MS), expected);
            compareBatches(BatchEncoder.encode(raw, LAYOUT, 0, NOW_MS), expected);
        }
    }

    private interface Parser<T> {
        T parse(byte[] input) throws InvalidProtocolBufferException;
    }

    private static <T> T parseOrNull(Parser<T> parser, byte[] input) {
        try {
            return parser.parse(input.clone());
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /** Returns whether the record is valid, which the encoder requires. */
    private static boolean compareIndex(RawPublishRequest raw, int index, PublishRecord record) {
        boolean validDelay = RecordDelay.validate(record.getDelayMs()).isEmpty()
                && record.getHeadersList().stream()
                        .filter(header -> header.getKey().equals(RecordDelay.HEADER))
                        .allMatch(
                                header -> RecordDelay.validate(header.getValue().asReadOnlyByteBuffer())
                                        .isEmpty());
        check("serialized size", raw.serializedBytes(index), record.getSerializedSize());
        check("partition", raw.partition(index), record.getPartition());
        check("timestamp_ms", raw.timestampMs(index), record.getTimestampMs());
        check("valid delay", raw.delayDefect(index).isEmpty(), validDelay);
        return validDelay
                && record.getTimestampMs() >= 0
                && record.getPartition() >= 0
                && record.getPartition() < LAYOUT.partitions();
    }

    private static void compareBatches(List<BatchEncoder.Encoded> batches, PublishRequest expected) {
        for (BatchEncoder.Encoded batch : batches) {
            RecordReader stored = RecordReader.of(store(batch.entry()));
            batch.indexes().forEach(index -> compareNext(stored, batch.partition(), expected.getRecords(index)));
            check("surplus record", stored.next(), false);
        }
        check(
                "stored records",
                batches.stream()
                        .flatMap(batch -> batch.indexes().asList().stream())
                        .sorted()
                        .toList(),
                IntStream.range(0, expected.getRecordsCount()).boxed().toList());
    }

    /** The leader must accept the batch, and a follower what the leader appends. */
    private static BatchView store(ByteBuffer entry) {
        BatchView batch = BatchView.at(entry, 0);
        SparseSequence.assign(batch, 7, 0);
        var outcome = BatchValidator.validate(entry, BatchLayout.MAX_ENTRY_BYTES, true);
        check("rejection", outcome instanceof BatchValidator.Valid ? null : outcome, null);
        BatchPatch.assign(batch, 100, 1, NOW_MS);
        check("defect", BatchCheck.storedRegion(entry), null);
        return batch;
    }

    private static void compareNext(RecordReader stored, int partition, PublishRecord record) {
        int defaultPartition = record.hasKey()
                ? Murmur2.partition(record.getKey().toByteArray(), LAYOUT.partitions())
                : LAYOUT.keylessPartition();
        Stream<RecordHeader> headers = Stream.concat(
                record.getHeadersList().stream()
                        .map(header -> new RecordHeader(header.getKey(), orNull(header.hasValue(), header.getValue()))),
                record.hasDelayMs() ? Stream.of(RecordDelay.header(record.getDelayMs())) : Stream.empty());
        check("next record", stored.next(), true);
        check("stored partition", partition, record.hasPartition() ? record.getPartition() : defaultPartition);
        check("stored timestamp", stored.timestampMs(), record.hasTimestampMs() ? record.getTimestampMs() : NOW_MS);
        check("key", stored.key(), orNull(record.hasKey(), record.getKey()));
        check("value", stored.value(), orNull(record.hasValue(), record.getValue()));
        check("headers", stored.headers(), headers.toList());
    }

    private static ByteBuffer orNull(boolean present, ByteString bytes) {
        return present ? bytes.asReadOnlyByteBuffer() : null;
    }

    private static void check(String what, Object actual, Object expected) {
        if (!Objects.equals(actual, expected)) {
            throw new AssertionError(what + ": " + actual + ", expected " + expected);
        }
    }

    /** A request with one record, and one with every field and several batches. */
    public static List<byte[]> seeds() {
        ByteString text = ByteString.copyFromUtf8("17");
        var request = PublishRequest.newBuilder().setTopic("orders");
        request.addRecordsBuilder().setKey(text).setValue(text);
        byte[] small = request.build().toByteArray();
        request.setProducerToken("token").setSequence(300).setTimeoutMs(5_000);
        request.addRecordsBuilder().setValue(ByteString.copyFrom(new byte[200])).setDelayMs(1_000);
        request.addRecordsBuilder().setPartition(2).setTimestampMs(Long.MAX_VALUE);
        var record = request.addRecordsBuilder().setTimestampMs(1L << 40);
        record.addHeadersBuilder().setKey("clé");
        record.addHeadersBuilder().setKey(RecordDelay.HEADER).setValue(text);
        return List.of(small, request.build().toByteArray());
    }
}
