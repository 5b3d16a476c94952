package io.flotilla.gateway.consume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.gateway.consume.ConsumeFixture.Sink;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.Subscribe;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads of this broker's own replica. The fetcher's leader counts what they leave to it. */
class LocalReadTest {
    private static final int ALWAYS_READY = Integer.MAX_VALUE;

    /** The start offsets, and one response with records. */
    private static final int STALLED = 2;

    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeLeader leader = gateway.leader;
    private final Random random = new Random(1);

    /** What a reader of committed records must get. */
    private final List<ConsumedRecord> written = new ArrayList<>();

    private LocalLog local;
    private long transactions;

    @TempDir
    Path directory;

    @BeforeEach
    void open() {
        var authorizer = new Authorizer(
                new Authorizer.Settings(true, Set.of(), false),
                () -> Optional.of(gateway.context.image().get()),
                Authorizer.DISABLED.audit());
        local = new LocalLog(gateway, directory, authorizer);
    }

    @AfterEach
    void nothingLeaks() throws IOException {
        gateway.cancelAll();
        local.settle();
        gateway.assertNothingLeaks();
        local.close();
        assertThat(openSegments()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 1024", "false, 1024", "true, 0", "false, 0"})
    void everyStreamGetsTheCommittedRecordsOfALogWithGaps(boolean cached, int messageBytesMax) {
        local.cached = cached;
        var early = List.of(read(all().setMaxMessageBytes(messageBytesMax)), read(all()));
        for (int i = 0; i < 300; i++) {
            switch (random.nextInt(6)) {
                case 0 -> transaction(/* commit= */ false);
                case 1 -> transaction(/* commit= */ true);
                case 2 -> compacted();
                default -> append(Codec.values()[random.nextInt(Codec.values().length)], 1 + random.nextInt(60), 700);
            }
            if (random.nextInt(20) == 0) {
                local.settle();
            }
        }
        var late = read(all().setMaxMessageBytes(messageBytesMax).setStopAtEnd(true));
        var filtered = read(all().setFilter("h = 'v'"));

        for (var sink : List.of(early.get(0), early.get(1), late, filtered)) {
            assertThat(records(sink)).isEqualTo(written);
        }
        assertThat(late.status).isEqualTo("OK");
        assertThat(late.last().getNextOffsetsMap()).containsEntry(0, local.log.logEnd());
        assertThat(leader.fetches).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anyRangeOfOffsetsEqualsWhatTheFetcherGives(boolean cached) {
        local.cached = cached;
        for (int i = 0; i < 20; i++) {
            append(Codec.ZSTD, 5, 100);
            compacted();
        }
        read(all());
        for (int i = 0; i < 100; i++) {
            var request = all().setOffset(random.nextInt(200))
                    .setMaxRecords(random.nextInt(20))
                    .setStopAtEnd(true);
            Map<Integer, Long> ends = Map.of(0, (long) random.nextInt(201));
            var here = gateway.read(request, ends, CallContext.internal("test"), ALWAYS_READY);
            local.settle();
            DataPath path = gateway.local;
            gateway.local = null;
            var fetched = gateway.read(request, ends, CallContext.internal("test"), ALWAYS_READY);
            gateway.local = path;

            assertThat(records(here)).isEqualTo(records(fetched));
            assertThat(here.status).isEqualTo(fetched.status).isEqualTo("OK");
            if (request.getMaxRecords() == 0 && !here.responses.isEmpty()) {
                assertThat(here.last().getEpochsMap()).isEqualTo(fetched.last().getEpochsMap());
            }
        }
    }

    @Test
    void laterStreamsTakeTheChunkThatTheFirstHasEncoded() throws IOException {
        read(all());
        var second = gateway.read(all(), 1);
        append(Codec.NONE, 10, 100);
        local.settle();
        flipByteAt(0.5);

        gateway.resume(second);

        assertThat(records(second)).isEqualTo(written);
        assertThat(local.corruptOffsets).isEmpty();
        assertThat(local.readBytes).isEqualTo(2L * local.log.view().sizeBytes());
    }

    @Test
    void aChunkIsNotServedOnceItsRecordsAreTruncated() {
        read(all());
        gateway.read(all(), 1); // keeps the partition's chunks alive
        append(Codec.NONE, 10, 100);
        local.settle();

        local.log.truncateTo(0);
        leader.clear();
        written.clear();
        append(Codec.NONE, 10, 100);

        assertThat(records(read(all()))).isEqualTo(written);
    }

    @Test
    void aStreamLearnsFromTheFetcherThatANewLeaderLacksItsRecords() {
        var sink = read(all());
        append(Codec.NONE, 10, 100);
        local.settle();

        local.log.truncateTo(0);
        leader.clear();
        leader.earlierEpochsEnd = 0;
        gateway.electLeaderAgain();
        append(Codec.NONE, 20, 100);
        gateway.pass(1_000);

        assertThat(records(sink)).isEqualTo(written.subList(0, 10));
        assertThat(sink.status).startsWith("OFFSET_OUT_OF_RANGE");
    }

    @Test
    void aStreamReturnsToTheLocalLogOnceItsPositionIsValidated() {
        var sink = read(all());
        append(Codec.NONE, 10, 100);
        local.settle();
        gateway.electLeaderAgain();
        local.publish();
        gateway.pass(6_000);

        int fetches = leader.fetches;
        append(Codec.NONE, 10, 100);
        gateway.pass(20_000);

        assertThat(records(sink)).isEqualTo(written);
        assertThat(leader.fetches).isEqualTo(fetches);
    }

    @Test
    void isolationLevelsDoNotShareChunks() {
        var uncommitted = all().setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED);
        var dirty = List.of(read(uncommitted), read(uncommitted));
        var clean = List.of(read(all()), read(all()));
        local.append(transactional(batch(Codec.NONE, 3, 10, new ArrayList<>())));
        append(Codec.NONE, 2, 10);
        local.settle();
        assertThat(clean).allMatch(sink -> records(sink).isEmpty());

        endTransaction(0, /* commit= */ false);
        local.settle();

        assertThat(clean).allMatch(sink -> records(sink).equals(written));
        assertThat(dirty).allMatch(sink -> records(sink).size() == 5);
        assertThat(records(read(uncommitted))).hasSize(5);
        assertThat(records(read(all()))).isEqualTo(written);
    }

    @Test
    void aCallerWithoutPermissionGetsNoSharedChunk() {
        var allowed = List.of(read(all()), read(all()));
        append(Codec.NONE, 10, 100);
        local.settle();
        leader.fetchError = FlotillaError.notApplied(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "denied");

        var stranger = new CallContext("User:stranger", "", "", "CLIENT", Long.MAX_VALUE, "");
        var denied = gateway.read(all(), null, stranger, ALWAYS_READY);
        append(Codec.NONE, 10, 100);
        local.settle();

        assertThat(records(denied)).isEmpty();
        assertThat(denied.status).startsWith("TOPIC_AUTHORIZATION_FAILED");
        assertThat(allowed).allMatch(sink -> records(sink).equals(written));
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "true, h = 'v'", "false, h = 'v'"})
    void aCorruptBatchIsReportedAndLeftToTheFetcher(boolean cached, String filter) throws IOException {
        local.cached = cached;
        IntStream.range(0, 3).forEach(i -> append(Codec.NONE, 1, 1_000));
        flipByteAt(0.5);
        leader.fetchError = FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "corrupt");

        var sink = read(all().setFilter(filter));
        gateway.pass(3_000);
        assertThat(records(sink)).isEqualTo(written.subList(0, 1));
        assertThat(local.corruptOffsets).containsOnly(1L).hasSizeLessThan(3);

        leader.fetchError = null; // as another replica would
        gateway.pass(3_000);
        local.settle();
        assertThat(records(sink)).isEqualTo(written);
    }

    @Test
    void aBatchThatFitsNoChunkIsDeliveredOffTheEventLoop() {
        local.cached = false;
        append(Codec.NONE, 1, 100);
        append(Codec.ZSTD, 3, RecordChunk.DECOMPRESSED_BYTES_MAX / 2);
        append(Codec.NONE, 1, 2 << 20);
        append(Codec.NONE, 1, 100);
        gateway.eventLoop = new ManualLoop();
        var sink = gateway.read(all(), ALWAYS_READY);
        List<Long> onEventLoop = new ArrayList<>();

        for (int i = 0; i < 20; i++) {
            int before = records(sink).size();
            gateway.eventLoop.pass(0);
            records(sink).stream().skip(before).forEach(record -> onEventLoop.add(record.getOffset()));
            local.settle();
        }
        gateway.cancelAll();
        gateway.eventLoop.pass(0);

        assertThat(records(sink)).isEqualTo(written);
        assertThat(onEventLoop).contains(0L).doesNotContain(1L, 2L, 3L, 4L);
    }

    @Test
    void aFollowerServesTheBacklogAndTheLeaderTheTail() {
        local.follower = true;
        IntStream.range(0, 5).forEach(i -> append(Codec.NONE, 10, 100));
        leader.frozenFetches = true;
        var sink = read(all());
        assertThat(records(sink)).isEqualTo(written);

        leader.frozenFetches = false;
        leader.append(0, batch(Codec.NONE, 1, 100, written));
        gateway.pass(20_000);

        assertThat(records(sink)).isEqualTo(written);
    }

    @Test
    void aFollowerOutsideTheIsrIsNotRead() {
        local.follower = true;
        local.inSync = false;
        append(Codec.NONE, 10, 100);

        assertThat(records(read(all()))).isEqualTo(written);
        assertThat(local.readBytes).isZero();
    }

    @Test
    void aPageLoadsLittleMoreThanItsRecords() {
        local.cached = false;
        IntStream.range(0, 200).forEach(i -> append(Codec.NONE, 40, 400));

        assertThat(records(read(all().setMaxRecords(100)))).isEqualTo(written.subList(0, 100));
        assertThat(local.readBytes).isLessThan(64 << 10);
    }

    @Test
    void stalledStreamsHoldBoundedMemoryAndNoSegmentBesideABystander() throws IOException {
        local.cached = false;
        IntStream.range(0, 6).forEach(i -> append(Codec.NONE, 800, 1_000));
        var stalled = IntStream.range(0, 200)
                .mapToObj(i -> gateway.read(all().setFilter(i % 2 == 0 ? "" : "h = 'v'"), STALLED))
                .toList();
        var bystander = read(all());
        for (int i = 0; i < 110; i++) {
            gateway.pass(100);
            local.settle();
        }

        assertThat(records(bystander)).isEqualTo(written);
        assertThat(gateway.peakBytes).isLessThan(gateway.budget.limitBytes() / 4);
        gateway.resume(stalled.getFirst());
        local.settle();
        assertThat(records(stalled.getFirst())).isEqualTo(written);
        local.close();
        assertThat(openSegments()).isEmpty();
    }

    @Test
    void aHungDiskLeavesThePartitionToTheFetcher() {
        local.cached = false;
        append(Codec.NONE, 10, 100);

        var sink = gateway.read(all(), ALWAYS_READY);
        gateway.pass(10_000);

        assertThat(records(sink)).isEqualTo(written);
    }

    @Test
    void aBatchLargerThanThePoolIsReadBesideBusyStreams() {
        append(Codec.NONE, 2, 5 << 19);
        IntStream.range(0, 400).forEach(i -> append(Codec.NONE, 12, 400));
        var busy = IntStream.range(0, 4)
                .mapToObj(i -> gateway.read(all().setOffset(2 + 1_203 * i).setMaxMessageBytes(1_024), STALLED))
                .toList();
        local.settle();
        var large = read(all().setMaxRecords(1));
        var filtered = read(all().setOffset(2).setMaxRecords(1).setFilter("h = 'v'"));
        var filteredLater = read(all().setOffset(2).setMaxRecords(1).setFilter("h = 'v'"));

        for (int ms = 0; ms < 2_000; ms++) {
            gateway.takeOne(busy.get(ms % busy.size()));
            gateway.pass(1);
            local.settle();
        }

        assertThat(busy).allMatch(sink -> records(sink).size() > 500);
        assertThat(List.of(large.status, filtered.status, filteredLater.status)).containsOnly("OK");
    }

    @Test
    void aFollowerWithAHungDiskDoesNotTakeThePartitionBack() {
        local.follower = true;
        local.cached = false;
        IntStream.range(0, 1_500).forEach(i -> append(Codec.NONE, 10, 400));
        var sink = gateway.read(all().setMaxMessageBytes(1_024), STALLED);
        gateway.pass(3_000);

        for (int i = 0; i < 2_000; i++) {
            gateway.takeOne(sink);
            gateway.pass(10);
        }

        assertThat(sink.responses.size()).isGreaterThan(1_500);
    }

    @Test
    void stalledStreamsLeaveThePoolToActiveOnes() {
        IntStream.range(0, 30).forEach(i -> append(Codec.NONE, 200, 1_000));
        IntStream.range(0, 30).forEach(i -> gateway.read(all().setMaxMessageBytes(2_048), STALLED));
        local.settle();

        gateway.pass(60_000);

        assertThat(gateway.budget.usedBytes()).isLessThan(1 << 20);
    }

    @Test
    void aConsumeStreamThatOnlySkipsOffsetsRecyclesItsArray() {
        append(Codec.NONE, 1, 10);
        Sink<ConsumeResponse> sink = gateway.new Sink<>();
        var subscribe = Subscribe.newBuilder()
                .setGroup("g")
                .addTopics(ConsumeFixture.TOPIC)
                .setMaxUnackedRecords(100);
        gateway.consume(sink)
                .onRequest(ConsumeRequest.newBuilder().setSubscribe(subscribe).build(), () -> {});
        gateway.pass(0);
        gateway.coordinator.assign(0);
        gateway.pass(200);
        append(Codec.NONE, 1, 10);
        gateway.pass(200);
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        for (int i = 0; i < 100; i++) {
            transaction(/* commit= */ false);
            local.settle();
        }

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(50 << 20);
    }

    private Sink<ReadResponse> read(ReadRequest.Builder request) {
        var sink = gateway.read(request, ALWAYS_READY);
        local.settle();
        return sink;
    }

    private static ReadRequest.Builder all() {
        return ReadRequest.newBuilder().setPartition(0).setPosition(Position.POSITION_EARLIEST);
    }

    private static List<ConsumedRecord> records(Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }

    private void append(Codec codec, int records, int valueBytes) {
        local.append(batch(codec, records, valueBytes, written));
    }

    private ByteBuffer batch(Codec codec, int records, int valueBytes, List<ConsumedRecord> expected) {
        var builder = new RecordBatchBuilder(codec, records * valueBytes);
        for (int i = 0; i < records; i++) {
            byte[] value = new byte[valueBytes];
            ByteBuffer.wrap(value).putLong(random.nextLong());
            long timestampMs = 1L + random.nextInt(1_000);
            builder.add(timestampMs, null, value, List.of(new RecordHeader("h", UTF_8.encode("v"))));
            expected.add(ConsumedRecord.newBuilder()
                    .setTopic(ConsumeFixture.TOPIC)
                    .setPartition(0)
                    .setOffset(local.log.logEnd() + i)
                    .setTimestampMs(timestampMs)
                    .setValue(ByteString.copyFrom(value))
                    .addHeaders(Header.newBuilder().setKey("h").setValue(ByteString.copyFromUtf8("v")))
                    .build());
        }
        return builder.build();
    }

    /** Five offsets, of which compaction has kept any. */
    private void compacted() {
        List<ConsumedRecord> all = new ArrayList<>();
        BatchView whole = FakeLeader.view(batch(Codec.NONE, 5, 100, all));
        BitSet kept = BitSet.valueOf(new long[] {random.nextInt(32)});
        kept.stream().forEach(i -> written.add(all.get(i)));
        local.append(
                kept.isEmpty()
                        ? BatchRewrite.emptied(whole)
                        : BatchRewrite.retainRecords(whole, kept, BatchRewrite.NO_HORIZON));
    }

    private void transaction(boolean commit) {
        long first = local.log.logEnd();
        local.append(transactional(batch(Codec.NONE, 3, 100, commit ? written : new ArrayList<>())));
        endTransaction(first, commit);
    }

    private ByteBuffer transactional(ByteBuffer batch) {
        BatchPatch.producer(FakeLeader.view(batch), 7, (int) transactions, 0);
        BatchPatch.transactional(FakeLeader.view(batch), true);
        BatchPatch.updateCrc(FakeLeader.view(batch));
        return batch;
    }

    private void endTransaction(long firstOffset, boolean commit) {
        int epoch = (int) transactions++;
        local.append(new TransactionMarker(7, epoch, commit, 0, epoch, transactions, firstOffset).encode(1));
    }

    private void flipByteAt(double fraction) throws IOException {
        Path segment = directory.resolve("p/00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[(int) (bytes.length * fraction)] ^= 1;
        Files.write(segment, bytes);
    }

    /** Empty on a system without /proc. */
    private List<String> openSegments() throws IOException {
        List<String> open = new ArrayList<>();
        for (File descriptor : Objects.requireNonNullElse(new File("/proc/self/fd").listFiles(), new File[0])) {
            open.add(descriptor.getCanonicalPath());
        }
        return open.stream()
                .filter(path -> path.startsWith(directory.toString()))
                .toList();
    }
}
