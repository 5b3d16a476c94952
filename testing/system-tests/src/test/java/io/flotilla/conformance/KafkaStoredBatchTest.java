package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Segments;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The batches that a Kafka produce request leaves in the segment. */
class KafkaStoredBatchTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1);

    private KafkaSocket kafka;

    @BeforeEach
    void connect() throws IOException {
        kafka = NODE.connect(1);
    }

    @AfterEach
    void nothingFailed() throws IOException {
        kafka.close();
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @ParameterizedTest
    @EnumSource
    void batchesAreStoredAsSentExceptForOffsetAndEpoch(CompressionType codec) throws IOException {
        String topic = "as-sent-" + codec;
        NODE.createTopic(new NewTopic(topic, 1, 1).withConfigs(Map.of("max.message.bytes", "8000000")));
        List<ByteBuffer> sent = Stream.of(5 << 20, 1, 100, 10_000, 300_000, 2)
                .map(valueBytes -> batch(codec, valueBytes))
                .toList();

        assertThat(produce(topic, sent.subList(0, 2))).containsOnly(Errors.NONE);
        assertThat(produce(topic, sent.subList(2, 6)))
                .as("begins on the event loop")
                .containsOnly(Errors.NONE);

        int epoch = NODE.partition(topic, 0).leaderEpoch();
        for (int offset = 0; offset < sent.size(); offset++) {
            sent.get(offset).putLong(KafkaBatch.BASE_OFFSET, offset).putInt(KafkaBatch.LEADER_EPOCH, epoch);
        }
        assertThat(stored(topic))
                .allMatch(BatchView::isKafkaEncoded)
                .extracting(BatchView::payload)
                .isEqualTo(sent);
    }

    @Test
    void irregularBatchesAreConvertedToProtobufAndStoredInRequestOrder() throws IOException {
        NODE.createTopic(new NewTopic("irregular", 1, 1));
        ByteBuffer wrongOffsetDelta = batch(CompressionType.NONE, 1).put(KafkaBatch.HEADER_BYTES + 3, (byte) 14);
        Header[] headers = {new RecordHeader("kk", null)};
        ByteBuffer latinHeader = batch(CompressionType.NONE, new SimpleRecord(1, null, new byte[1], headers));
        signed(latinHeader.put(latinHeader.limit() - 2, (byte) 0xE9));
        ByteBuffer gzip = batch(CompressionType.GZIP, 100);
        ByteBuffer paddedGzip = ByteBuffer.allocate(gzip.limit() + 2).put(0, gzip, 0, gzip.limit());
        paddedGzip.putInt(KafkaBatch.LENGTH, paddedGzip.limit() - KafkaBatch.LEADER_EPOCH);

        assertThat(produce("irregular", List.of(gzip, signed(wrongOffsetDelta), signed(paddedGzip), latinHeader, gzip)))
                .containsOnly(Errors.NONE);

        List<BatchView> stored = stored("irregular");
        assertThat(stored).extracting(BatchView::isKafkaEncoded).containsExactly(true, false, false, false, true);
        assertThat(stored).extracting(batch -> first(batch).offset()).containsExactly(0L, 1L, 2L, 3L, 4L);
        assertThat(first(stored.get(3)).headers().get(0).key()).isEqualTo("k\uFFFD");
    }

    @Test
    void aWrongMaxTimestampIsCorrectedInTheEntryHeaderAndTheKafkaBatchHeader() throws IOException {
        NODE.createTopic(new NewTopic("max-timestamp", 1, 1));

        produce(
                "max-timestamp",
                List.of(signed(batch(CompressionType.LZ4, 1).putLong(KafkaBatch.MAX_TIMESTAMP_MS, -1))));

        BatchView stored = stored("max-timestamp").get(0);
        assertThat(stored.maxTimestampMs()).isEqualTo(1_000);
        assertThat(stored.payload().getLong(KafkaBatch.MAX_TIMESTAMP_MS)).isEqualTo(1_000);
        assertThat(KafkaBatch.crcMatches(stored.payload())).isTrue();
    }

    @Test
    void maxMessageBytesAppliesToTheBatchAsSent() throws IOException {
        ByteBuffer fits = batch(CompressionType.NONE, 2_000);
        NODE.createTopic(
                new NewTopic("size", 1, 1).withConfigs(Map.of("max.message.bytes", Integer.toString(fits.limit()))));

        assertThat(produce("size", List.of(fits, batch(CompressionType.NONE, 2_001))))
                .containsExactly(Errors.NONE, Errors.MESSAGE_TOO_LARGE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGrpcProducerCannotSendTheKafkaEncoding(boolean internalListener) throws Exception {
        String topic = "grpc-" + internalListener;
        NODE.createTopic(new NewTopic(topic, 1, 1));
        ByteBuffer batch = batch(CompressionType.NONE, 10);
        ByteBuffer entry = KafkaBatch.wrap(batch, batch.limit() - KafkaBatch.HEADER_BYTES);
        BatchPatch.assign(BatchView.at(entry, 0), 0, 0, 0);
        var request = ProduceRequest.newBuilder()
                .addAllBatches(
                        RecordBatches.parseFrom(ByteString.copyFrom(entry)).getBatchesList());
        request.getTopicBuilder().setName(topic);
        String address = internalListener ? NODE.layout().internal(1) : NODE.address(1);
        ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
                .build();
        try {
            var call = LogServiceGrpc.newBlockingV2Stub(channel).produce();
            call.write(request.build());
            ProduceResponse response = call.read();

            assertThat(response.getError().getCode()).isEqualTo(ErrorCode.INVALID_RECORD.number());
            assertThat(response.getError().getMessage()).contains("bit 7");
        } finally {
            channel.shutdownNow();
        }
    }

    /** Sends the batches in one request, all to partition 0. */
    private List<Errors> produce(String topic, List<ByteBuffer> batches) throws IOException {
        ProduceRequestData request = KafkaRequests.produce(topic, -1, MemoryRecords.EMPTY);
        request.topicData()
                .iterator()
                .next()
                .setPartitionData(Lists.transform(
                        batches, batch -> new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch))));
        return Lists.transform(
                kafka.call(request, 11, ProduceResponseData.class)
                        .responses()
                        .iterator()
                        .next()
                        .partitionResponses(),
                result -> Errors.forCode(result.errorCode()));
    }

    private static List<BatchView> stored(String topic) throws IOException {
        return Segments.firstBatches(NODE.data(1), topic);
    }

    private static RecordReader first(BatchView batch) {
        RecordReader records = RecordReader.of(batch);
        assertThat(records.next()).isTrue();
        return records;
    }

    private static ByteBuffer batch(CompressionType codec, int valueBytes) {
        var value = new byte[valueBytes];
        var random = new Random(valueBytes);
        for (int at = 0; at < valueBytes; at += 64) {
            value[at] = (byte) random.nextInt();
        }
        return batch(codec, new SimpleRecord(1_000, null, value));
    }

    private static ByteBuffer batch(CompressionType codec, SimpleRecord record) {
        return MemoryRecords.withRecords(Compression.of(codec).build(), record).buffer();
    }

    private static ByteBuffer signed(ByteBuffer batch) {
        return batch.putInt(KafkaBatch.CRC, Crc32c.of(batch, KafkaBatch.ATTRIBUTES, batch.limit()));
    }
}
