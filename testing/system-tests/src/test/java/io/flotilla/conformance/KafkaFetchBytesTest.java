package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The bytes that a Kafka consumer receives, whether sent with sendfile, copied to a buffer or converted. */
class KafkaFetchBytesTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int MIB = 1 << 20;

    /** Large enough for sendfile. */
    private static final int LARGE = 100_000;

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "log.segment.delete.delay.ms", "0",
                    "log.trash.retention.ms", "0", // or the trash keeps the removed segments
                    "log.retention.check.interval.ms", "100",
                    "log.cleaner.backoff.ms", "100"));

    private final Random random = new Random(1);

    /** The batches that were produced, with the offsets that the broker assigned. */
    private final List<ByteBuffer> sent = new ArrayList<>();

    private KafkaSocket kafka;
    private String topic;

    private enum Removal {
        RETENTION,
        DELETE_RECORDS,
        TOPIC_DELETION,
        COMPACTION
    }

    @BeforeEach
    void connect() throws IOException {
        kafka = NODE.connect(1);
    }

    @AfterEach
    void nothingFailed() throws IOException {
        kafka.close();
        assertThat(NODE.log()).noneMatch(line -> line.contains("Failed to handle"));
    }

    @ParameterizedTest
    @EnumSource
    void aConsumerReceivesTheBytesThatTheProducerSent(CompressionType codec) throws IOException {
        create("bytes-" + codec, Map.of());
        for (int valueBytes : new int[] {10, 300, 20_000, 10, 10, 9_000, 500, LARGE, LARGE, 10, 3 * LARGE}) {
            produce(codec, valueBytes);
        }

        assertThat(batches(fetch(request(0), 12))).as("from a buffer").isEqualTo(sent);
        assertThat(batches(fetch(request(7), 12))).as("from the file").isEqualTo(sent.subList(7, 11));
    }

    @Test
    void aResponseMixesStoredAndConvertedBatches() throws IOException {
        create("mixed", Map.of());
        produce(CompressionType.ZSTD, LARGE);
        try (var stub = new StubClient(NODE.address(1))) {
            stub.produce(StubClient.request(
                    topic,
                    StubClient.batch(new RecordBatchBuilder(Codec.LZ4, 0)
                            .add(System.currentTimeMillis(), null, new byte[LARGE]))));
        }
        produce(CompressionType.GZIP, LARGE);

        PartitionData response = fetch(request(0), 12);

        assertThat(batches(response)).hasSize(3).startsWith(sent.get(0)).endsWith(sent.get(1));
        RecordBatch converted = Lists.newArrayList(records(response).batches()).get(1);
        assertThat(converted.isValid()).isTrue();
        assertThat(converted.compressionType()).isEqualTo(CompressionType.NONE);
        assertThat(converted.iterator().next().value()).isEqualTo(ByteBuffer.allocate(LARGE));
    }

    @Test
    void zstdIsConvertedForAClientThatPredatesIt() throws IOException {
        create("old", Map.of());
        produce(CompressionType.ZSTD, LARGE);
        produce(CompressionType.LZ4, LARGE);

        MemoryRecords old = records(fetch(request(0), 9));

        assertThat(old.batches())
                .extracting(RecordBatch::compressionType)
                .containsExactly(CompressionType.NONE, CompressionType.LZ4);
        assertThat(old.records())
                .containsExactlyElementsOf(records(fetch(request(0), 10)).records());
        assertThat(batches(fetch(request(0), 10))).isEqualTo(sent);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, LARGE})
    void sizeLimitsCountTheBytesThatAreSent(int valueBytes) throws IOException {
        create("limits-" + valueBytes, Map.of());
        for (int i = 0; i < 5; i++) {
            produce(CompressionType.NONE, valueBytes);
        }
        int batchBytes = sent.get(0).remaining();

        assertThat(batches(fetch(request(0, 3 * batchBytes), 12))).hasSize(3);
        assertThat(batches(fetch(request(0, 3 * batchBytes - 1), 12))).hasSize(2);
        assertThat(batches(fetch(request(0, 1), 12))).hasSize(1);
        assertThat(batches(fetch(request(0).setMaxBytes(3 * batchBytes), 12))).hasSize(3);
        assertThat(batches(fetch(request(0).setMaxBytes(3 * batchBytes - 1), 12)))
                .hasSize(2);
        assertThat(batches(fetch(request(0).setMaxBytes(1), 12))).hasSize(1);
    }

    @Test
    void minBytesCountsTheBytesThatAreSent() throws IOException {
        create("min", Map.of());
        for (int i = 0; i < 4; i++) {
            produce(CompressionType.NONE, 10);
        }
        long waitNanos = Duration.ofMillis(300).toNanos();
        int bytes = 4 * sent.get(0).remaining();

        long startNanos = System.nanoTime();
        assertThat(batches(fetch(request(0).setMinBytes(bytes + 1).setMaxWaitMs(300), 12)))
                .isEqualTo(sent);
        assertThat(System.nanoTime() - startNanos)
                .as("waited for one more byte")
                .isGreaterThan(waitNanos / 10 * 9);

        try (KafkaSocket reader = NODE.connect(1)) {
            reader.send(request(0).setMinBytes(bytes + 1).setMaxWaitMs(300_000), 12);
            produce(CompressionType.NONE, 10);
            assertThat(batches(partition(reader.receive(FetchResponseData.class))))
                    .isEqualTo(sent);
        }
    }

    /** Small batches are sent from a buffer, and large ones from the file. */
    @ParameterizedTest
    @ValueSource(ints = {10_000, LARGE})
    void aFlippedByteInAClosedSegmentIsNotServed(int valueBytes) throws IOException {
        create("flipped-" + valueBytes, Map.of("segment.bytes", String.valueOf(MIB)));
        for (int i = 0; i < 10; i++) {
            produce(CompressionType.NONE, valueBytes);
        }
        produce(CompressionType.NONE, MIB - 5_000); // rolls the segment
        assertThat(batches(fetch(request(0), 12))).isEqualTo(sent.subList(0, 10));

        try (var segment = new RandomAccessFile(firstSegment().toFile(), "rw")) {
            segment.seek(5L * valueBytes + valueBytes / 2);
            int original = segment.read();
            segment.seek(segment.getFilePointer() - 1);
            segment.write(original ^ 1);
        }

        assertThat(batches(fetch(request(0), 12))).isEqualTo(sent.subList(0, 5));
        PartitionData refused = fetch(request(5), 12);
        assertThat(Errors.forCode(refused.errorCode())).isNotEqualTo(Errors.NONE);
        assertThat(FetchResponse.recordsSize(refused)).isZero();
        Await.until(
                "the log is marked for repair",
                TIMEOUT,
                () -> Files.exists(firstSegment().resolveSibling("damage")));
    }

    @ParameterizedTest
    @EnumSource
    void removedSegmentStaysOpenUntilItsLastStalledReaderIsDone(Removal removal) throws IOException {
        create(
                "stalled-" + removal,
                Map.of(
                        "segment.bytes", String.valueOf(2 * MIB),
                        "retention.bytes", removal == Removal.RETENTION ? "1" : "-1",
                        "cleanup.policy", removal == Removal.COMPACTION ? "compact" : "delete"));
        for (int i = 0; i < 20; i++) {
            produce(CompressionType.NONE, LARGE);
        }
        FileId segment = FileId.of(firstSegment()).orElseThrow();
        for (int i = 0; i < 20; i++) { // these disconnect before, while and after their response is filled
            try (KafkaSocket impatient = NODE.connect(1)) {
                impatient.send(request(0, 2 * MIB), 12);
            }
        }
        try (KafkaSocket resumes = stalledReader();
                KafkaSocket disconnects = stalledReader()) {
            Path path = firstSegment();
            remove(removal);
            Await.until("the segment is removed", TIMEOUT, () -> !segment.isAt(path));

            assertThat(batches(partition(resumes.receive(FetchResponseData.class))))
                    .isEqualTo(sent.subList(0, 20));
            assertThat(disconnects.hasInput()).isTrue();
            assertThat(segment.isBelow(new File("/proc/self/fd"), 1))
                    .as("open for the other reader")
                    .isTrue();
        }

        Await.until("its descriptor is closed", TIMEOUT, () -> !segment.isBelow(new File("/proc/self/fd"), 1));
        Await.until(
                "its file is deleted",
                TIMEOUT,
                () -> !segment.isBelow(NODE.home(1).toFile(), 4));
    }

    /** Opens a connection that leaves a fetch response unread. The response far exceeds the socket buffers. */
    private KafkaSocket stalledReader() throws IOException {
        KafkaSocket reader = NODE.connect(1);
        reader.send(request(0, 2 * MIB), 12);
        Await.until("the response has begun", TIMEOUT, reader::hasInput);
        return reader;
    }

    private void remove(Removal removal) throws IOException {
        produce(CompressionType.NONE, LARGE); // rolls the segment, so retention or compaction can remove it
        if (removal == Removal.DELETE_RECORDS) {
            NODE.admin().deleteRecords(Map.of(new TopicPartition(topic, 0), 20L));
        } else if (removal == Removal.TOPIC_DELETION) {
            NODE.admin().deleteTopics(List.of(topic));
        }
    }

    /** The size distinguishes the file from a later one with the same inode. */
    private record FileId(Object key, long size) {
        static Optional<FileId> of(Path file) {
            try {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                return Optional.of(new FileId(attributes.fileKey(), attributes.size()));
            } catch (IOException gone) {
                return Optional.empty();
            }
        }

        boolean isAt(Path file) {
            return of(file).equals(Optional.of(this));
        }

        boolean isBelow(File directory, int depth) {
            return Stream.of(Objects.requireNonNullElse(directory.listFiles(), new File[0]))
                    .anyMatch(file -> isAt(file.toPath()) || (depth > 1 && isBelow(file, depth - 1)));
        }
    }

    private void create(String name, Map<String, String> configs) {
        topic = name;
        NODE.createTopic(new NewTopic(name, 1, 1).withConfigs(configs));
    }

    private Path firstSegment() {
        return Stream.of(NODE.home(1).resolve("data").toFile().listFiles())
                .filter(folder -> folder.getName().startsWith(topic + "-0."))
                .findFirst()
                .orElseThrow()
                .toPath()
                .resolve("00000000000000000000.log");
    }

    /** Produces one record of random bytes, so that the batch has about this size with every codec. */
    private void produce(CompressionType codec, int valueBytes) throws IOException {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        MemoryRecords records = MemoryRecords.withRecords(
                Compression.of(codec).build(), new SimpleRecord(System.currentTimeMillis(), new byte[1], value));
        var result = kafka.call(KafkaRequests.produce(topic, -1, records), 11, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        assertThat(Errors.forCode(result.errorCode())).isEqualTo(Errors.NONE);
        MutableRecordBatch batch = records.batches().iterator().next();
        batch.setLastOffset(result.baseOffset());
        batch.setPartitionLeaderEpoch(NODE.partition(topic, 0).leaderEpoch());
        sent.add(records.buffer());
    }

    private FetchRequestData request(long offset) {
        return request(offset, MIB);
    }

    private FetchRequestData request(long offset, int partitionMaxBytes) {
        FetchRequestData request = KafkaRequests.fetch(topic, Uuid.ZERO_UUID, offset);
        request.topics().get(0).partitions().get(0).setPartitionMaxBytes(partitionMaxBytes);
        return request;
    }

    private PartitionData fetch(FetchRequestData request, int version) throws IOException {
        return partition(kafka.call(request, version, FetchResponseData.class));
    }

    private static PartitionData partition(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
    }

    private static MemoryRecords records(PartitionData partition) {
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.NONE);
        return (MemoryRecords) partition.records();
    }

    private static List<ByteBuffer> batches(PartitionData partition) {
        MemoryRecords records = records(partition);
        List<ByteBuffer> batches = new ArrayList<>();
        int position = 0;
        for (RecordBatch batch : records.batches()) {
            batches.add(records.buffer().slice(position, batch.sizeInBytes()));
            position += batch.sizeInBytes();
        }
        assertThat(position).isEqualTo(records.sizeInBytes());
        return batches;
    }
}
