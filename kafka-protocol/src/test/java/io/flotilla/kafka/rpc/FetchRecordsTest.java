package io.flotilla.kafka.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentList;
import io.flotilla.broker.storage.segment.TruncationTracker;
import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.SliceReader.Limit;
import io.flotilla.kafka.record.SliceReader.Step;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.time.SystemClock;
import io.netty.buffer.ByteBuf;
import io.netty.channel.FileRegion;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCounted;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a {@link SliceReader} puts into {@link NettyRecords}, and at what cost. */
class FetchRecordsTest {
    private static final int MIB = 1 << 20;
    private static final int LARGE = 16_400;

    private final OpenFileCache cache = new OpenFileCache(8);
    private final TruncationTracker truncations = new TruncationTracker();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final ResponseBuffers buffers = new ResponseBuffers(MIB);
    private final MemoryBudget budget = new MemoryBudget(Long.MAX_VALUE, Long.MAX_VALUE, new SystemClock());
    private final MemoryBudget.Account account = budget.connect(reason -> {}).openAccount();
    private final Random random = new Random(1);
    private final List<Long> corruptOffsets = new ArrayList<>();

    /** The Kafka batches that were appended. */
    private final ByteArrayOutputStream payloads = new ByteArrayOutputStream();

    private NettyRecords records = new NettyRecords(channel, buffers, account);
    private LogSegment segment;
    private LogSlice slice;

    @BeforeEach
    void createSegment(@TempDir Path directory) {
        Disk disk = FileDisk.at(directory, SyncWatch.NONE, cache);
        disk.createDirectory("p");
        segment = LogSegment.create(disk, "p", 0, 4096);
        truncations.onCorruption(found -> corruptOffsets.add(found.offset()));
    }

    @AfterEach
    void everythingIsReleased() {
        records.close();
        buffers.close();
        slice.close();
        segment.delete();
        assertThat(cache.openFiles()).isZero();
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anyMixOfBatchesIsSentAsItsKafkaBatches(boolean trusted) throws IOException {
        for (int i = 0; i < 600; i++) {
            switch (random.nextInt(4)) {
                case 0 -> appendFiller();
                case 1 -> appendProtobuf(random.nextInt(2 * LARGE));
                default -> append(random.nextInt(1 << random.nextInt(18)));
            }
        }
        appendProtobuf(MIB + 1);
        append(MIB + 1);
        SliceReader reader = open(trusted);

        while (!reader.read(Limit.NONE, Limit.NONE, new Step(random.nextInt(MIB), random.nextBoolean(), 0))) {
            assertThat(budget.usedBytes()).isEqualTo(records.memoryBytes());
        }

        assertThat(sent(reader)).isEqualTo(ByteBuffer.wrap(payloads.toByteArray()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"small", "large", "protobuf", "filler"})
    void recordsEndBeforeABatchWithAnyByteFlipped(String kind) throws IOException {
        append(10);
        ByteBuffer intact = ByteBuffer.wrap(payloads.toByteArray());
        int start = segment.sizeBytes();
        switch (kind) {
            case "filler" -> appendFiller();
            case "protobuf" -> appendProtobuf(10);
            default -> append(kind.equals("large") ? LARGE : 10);
        }
        int end = segment.sizeBytes();
        append(10);
        open(false);

        for (int at = start; at < end; at++) {
            for (int mask = 1; mask <= (at - start < 200 ? 0x80 : 1); mask <<= 1) {
                flip(at, mask);
                SliceReader reader = newReader();
                reader.read(Limit.NONE, Limit.NONE, new Step(MIB, false, 0));
                assertThat(sent(reader))
                        .as("byte %d, mask %d", at - start, mask)
                        .isEqualTo(intact);
                assertThat(corruptOffsets).isEqualTo(List.of(1L));
                corruptOffsets.clear();
                flip(at, mask);
            }
        }
    }

    /** A consumer's CRC check would miss both: the first decides where the next slice starts. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void corruptOffsetsAreFoundEvenInATrustedLargeBatch(boolean inKafkaHeader) {
        BatchView batch = append(LARGE);
        SliceReader reader = open(true);
        flip(inKafkaHeader ? batch.payloadPosition() : batch.bodyPosition() + BatchLayout.LAST_OFFSET_DELTA, 4);

        reader.read(Limit.NONE, Limit.NONE, new Step(MIB, true, 0));

        assertThat(records.sizeInBytes()).isZero();
        assertThat(corruptOffsets).containsExactly(0L);
    }

    /** X is the corrupt large batch, L another large one, s a small one, p a protobuf one and f a filler. */
    @ParameterizedTest
    @ValueSource(strings = {"Xs", "sX", "sssX", "LXssss", "Xp", "pX", "LXf", "fLX"})
    void aTrustedLargeBatchIsVerifiedAmongOtherKinds(String kinds) {
        int corruptEnd = 0;
        for (char kind : kinds.toCharArray()) {
            switch (kind) {
                case 'f' -> appendFiller();
                case 'p' -> appendProtobuf(LARGE);
                default -> append(kind == 's' ? 10 : kind == 'L' ? 3 * LARGE : LARGE);
            }
            corruptEnd = kind == 'X' ? segment.sizeBytes() : corruptEnd;
        }
        SliceReader reader = open(true);
        flip(corruptEnd - 100, 1);

        reader.read(Limit.NONE, Limit.NONE, new Step(MIB, false, 0));

        assertThat(reader.nextOffset()).isEqualTo(kinds.indexOf('X'));
        assertThat(corruptOffsets).containsExactly(reader.nextOffset());
    }

    @Test
    void trustedLargeBatchesAreNotReadBesideAFewSmallOnes() throws IOException {
        for (int valueBytes : new int[] {10, 200_000, 200_000, 10, 200_000}) {
            append(valueBytes);
        }
        SliceReader reader = open(true);

        assertThat(reader.read(Limit.NONE, Limit.NONE, new Step(5_000, true, 0)))
                .isFalse();
        assertThat(reader.read(Limit.NONE, Limit.NONE, new Step(10_000, true, 0)))
                .isTrue();
        assertThat(sent(reader)).isEqualTo(ByteBuffer.wrap(payloads.toByteArray()));
    }

    @Test
    void anEventLoopReadsOneStepAndConvertsNothing() {
        for (int i = 0; i < 15; i++) {
            append(10_000);
        }
        appendProtobuf(10);
        SliceReader reader = open(true);

        assertThat(reader.read(Limit.NONE, Limit.NONE, new Step(105_000, true, 0)))
                .isFalse();
        assertThat(reader.nextOffset()).isEqualTo(10);
        assertThat(reader.read(Limit.NONE, Limit.NONE, new Step(105_000, true, 0)))
                .isFalse();
        assertThat(reader.nextOffset()).isEqualTo(15);
    }

    @Test
    void largeBatchesBetweenFillersAreSentFromTheFile() {
        for (int i = 0; i < 10; i++) {
            appendFiller();
            append(LARGE);
        }

        assertThat(open(false).read(Limit.NONE, Limit.NONE, new Step(MIB, true, 0)))
                .isTrue();
        assertThat(records.sizeInBytes()).isEqualTo(payloads.size());
        assertThat(records.memoryBytes()).isZero();
    }

    @Test
    void smallBatchesAndFillersAllocateNothingEach() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            appendFiller();
            append(10);
        }
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        open(false).read(Limit.NONE, Limit.NONE, new Step(MIB, true, 0)); // loads the classes
        SliceReader reader = newReader();

        long before = threads.getCurrentThreadAllocatedBytes();
        reader.read(Limit.NONE, Limit.NONE, new Step(MIB, true, 0));
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;

        assertThat(allocated).as("less than the smallest object per batch").isLessThan(2_000 * 16);
        assertThat(sent(reader)).isEqualTo(ByteBuffer.wrap(payloads.toByteArray()));
    }

    private BatchView append(int valueBytes) {
        return store(expect(batch(valueBytes)).entry());
    }

    private void appendProtobuf(int valueBytes) {
        store(BatchRewrite.toProtobuf(expect(batch(valueBytes))));
    }

    private void appendFiller() {
        store(BatchRewrite.filler(batch(0), segment.nextOffset()));
    }

    private BatchView batch(int valueBytes) {
        byte[] value = new byte[valueBytes];
        random.nextBytes(value);
        ByteBuffer batch = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, value))
                .buffer();
        BatchView entry = BatchView.at(KafkaBatch.wrap(batch, batch.remaining() - KafkaBatch.HEADER_BYTES), 0);
        BatchPatch.assign(entry, segment.nextOffset(), 0, 1);
        return entry;
    }

    private BatchView expect(BatchView batch) {
        ByteBuffer payload = batch.payload();
        payloads.write(payload.array(), payload.arrayOffset(), payload.limit());
        return batch;
    }

    private BatchView store(ByteBuffer entry) {
        BatchView batch = BatchView.at(entry, 0);
        segment.append(batch.entry());
        segment.indexBatch(batch);
        return batch;
    }

    private void flip(int position, int mask) {
        ByteBuffer one = ByteBuffer.allocate(1);
        segment.file().read(position, one);
        segment.file()
                .overwrite(position, one.put(0, (byte) (one.get(0) ^ mask)).flip());
    }

    private SliceReader open(boolean trusted) {
        long end = segment.nextOffset();
        var view = new LogView(new SegmentList(segment), 0, end, segment.sizeBytes(), truncations.currentGeneration());
        if (trusted) {
            view.markAppended(segment.sizeBytes(), 0);
        }
        slice = view.read(0, Integer.MAX_VALUE, end);
        return newReader();
    }

    private SliceReader newReader() {
        records.close();
        records = new NettyRecords(channel, buffers, account);
        return new SliceReader(slice, records, new SliceReader.Options(false, true));
    }

    private ByteBuffer sent(SliceReader reader) throws IOException {
        reader.finish();
        List<ReferenceCounted> messages = new ArrayList<>();
        account.release(records.moveTo(messages));
        var output = new ByteArrayOutputStream();
        for (ReferenceCounted message : messages) {
            if (message instanceof ByteBuf buffer) {
                buffer.readBytes(output, buffer.readableBytes());
            } else {
                ((FileRegion) message).transferTo(Channels.newChannel(output), 0);
            }
            message.release();
        }
        return ByteBuffer.wrap(output.toByteArray());
    }
}
