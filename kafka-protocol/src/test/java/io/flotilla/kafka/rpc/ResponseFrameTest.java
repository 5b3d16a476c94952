package io.flotilla.kafka.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.network.SliceFileRegion;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentList;
import io.flotilla.broker.storage.segment.TruncationTracker;
import io.flotilla.kafka.record.SliceReader;
import io.flotilla.kafka.record.StoredRecords;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The buffers and files that a fetch response holds until it is sent. An unflushed channel models a stalled reader. */
class ResponseFrameTest {
    private static final int BATCHES = 4;
    private static final int SMALL = 16_000;
    private static final int LARGE = 100_000;

    private final OpenFileCache cache = new OpenFileCache(8);
    private final TruncationTracker truncations = new TruncationTracker();
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final AtomicInteger stalls = new AtomicInteger();
    private final AtomicInteger regionsSent = new AtomicInteger();
    private LogSegment segment;
    private boolean deleted;

    @BeforeEach
    void createSegment(@TempDir Path directory) {
        Disk disk = FileDisk.at(directory, SyncWatch.NONE, cache);
        disk.createDirectory("p");
        segment = LogSegment.create(disk, "p", 0, 4096);
        channel.config().setAllocator(allocator);
        channel.freezeTime();
    }

    @AfterEach
    void everythingIsReleased() {
        channel.finishAndReleaseAll();
        deleteSegment();
        assertThat(cache.openFiles()).isZero();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    @Test
    void largeBatchesAreSentAsFileRegionsWithoutABuffer() {
        ResponseFrame frame = encode(response(LARGE));
        write(frame);
        channel.flush();

        assertThat(frame.memoryBytes()).isLessThan(4 << 10);
        assertThat(channel.outboundMessages())
                .filteredOn(FileRegion.class::isInstance)
                .hasSize(BATCHES);
    }

    @Test
    void eachRegionThatIsSentCountsAsProgress() {
        write(encode(response(LARGE)));
        assertThat(regionsSent).hasValue(0);

        channel.flush();
        assertThat(regionsSent).hasValue(BATCHES);
    }

    @Test
    void smallBatchesAreBufferedAndCountAsResponseMemory() {
        ResponseFrame frame = encode(response(SMALL));
        write(frame);

        assertThat(cache.pinnedFiles()).isZero();
        assertThat((long) frame.memoryBytes())
                .isGreaterThanOrEqualTo(allocator.metric().usedDirectMemory())
                .isBetween((long) segment.sizeBytes(), segment.sizeBytes() + (4L << 10));
    }

    @Test
    void underTlsLargeBatchesAreBuffered() throws Exception {
        var tls = new SslHandler(SSLContext.getDefault().createSSLEngine());
        tls.engine().setUseClientMode(false);
        channel.pipeline().addLast(tls);

        FetchResponseData response = response(LARGE);

        assertThat(cache.pinnedFiles()).isZero();
        assertThat(allocator.metric().usedDirectMemory())
                .isGreaterThanOrEqualTo((long) BATCHES * kafkaBatch(LARGE).remaining());
        StoredRecords.release(response);
    }

    @Test
    void aPausedReaderStaysConnectedUntilItsSegmentIsDeleted() {
        write(encode(response(LARGE)));

        for (int i = 0; i < 5; i++) {
            pass(SliceFileRegion.STALL_TIMEOUT_MS);
        }
        assertThat(channel.isOpen()).isTrue();

        deleteSegment();
        pass(SliceFileRegion.STALL_TIMEOUT_MS);
        assertThat(channel.isOpen()).isFalse();
        assertThat(cache.openFiles()).isZero();
    }

    @Test
    void aReaderThatKeepsADeletedSegmentOpenForTooLongIsDisconnected() {
        write(encode(response(LARGE)));
        deleteSegment();

        pass(SliceFileRegion.STALL_TIMEOUT_MS - 1);
        assertThat(cache.pinnedFiles()).isOne();
        assertThat(channel.isOpen()).isTrue();

        pass(1);
        assertThat(stalls).hasValue(1);
        assertThat(channel.isOpen()).isFalse();
        assertThat(cache.pinnedFiles()).isZero();
    }

    @Test
    void aResponseThatWasWrittenOrPinsNoFileHasNoDeadline() {
        write(encode(response(LARGE)));
        channel.flush();
        write(encode(new FetchResponseData()));
        deleteSegment();

        pass(2 * SliceFileRegion.STALL_TIMEOUT_MS);

        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void aLogTruncationBeforeAFileRegionIsSentClosesTheConnection() {
        channel.pipeline().addLast(new Transport());
        ResponseFrame frame = encode(response(LARGE));

        truncations.begin();

        assertThat(write(frame)).isTrue();
        assertThat(channel.isOpen()).isFalse();
        assertThat(cache.pinnedFiles()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {SMALL, LARGE})
    void aResponseToAClosedConnectionIsReleased(int valueBytes) {
        ResponseFrame frame = encode(response(valueBytes));
        channel.close().syncUninterruptibly();

        assertThat(write(frame)).isTrue();
        assertThat(cache.pinnedFiles()).isZero();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {SMALL, LARGE})
    void aResponseThatCannotBeEncodedIsReleased(int valueBytes) {
        FetchResponseData response = response(valueBytes);
        var unsupported = new PartitionData().setPreferredReadReplica(1); // needs version 11
        response.responses().get(0).partitions().add(unsupported);

        assertThatThrownBy(() -> ResponseFrame.of(allocator, 1, response, (short) 10))
                .isInstanceOf(UnsupportedVersionException.class);
        StoredRecords.release(response);

        assertThat(cache.pinnedFiles()).isZero();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    /** Transfers regions as a socket's transport does; the embedded channel only queues them. */
    private static final class Transport extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            try {
                if (message instanceof FileRegion region) {
                    region.transferTo(Channels.newChannel(OutputStream.nullOutputStream()), 0);
                }
                var unused = context.writeAndFlush(message, promise);
            } catch (IOException e) {
                ((FileRegion) message).release();
                promise.tryFailure(e);
            }
        }
    }

    private static ByteBuffer kafkaBatch(int valueBytes) {
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[valueBytes]))
                .buffer();
    }

    /** Appends batches of this size, and reads them as a fetch does. */
    private FetchResponseData response(int valueBytes) {
        for (int offset = 0; offset < BATCHES; offset++) {
            ByteBuffer batch = kafkaBatch(valueBytes);
            BatchView entry = BatchView.at(KafkaBatch.wrap(batch, batch.remaining() - KafkaBatch.HEADER_BYTES), 0);
            BatchPatch.assign(entry, offset, 0, 1);
            segment.append(entry.entry());
            segment.indexBatch(entry);
        }
        var view =
                new LogView(new SegmentList(segment), 0, BATCHES, segment.sizeBytes(), truncations.currentGeneration());
        view.markAppended(segment.sizeBytes(), 0);
        var records = new NettyRecords(channel, new ResponseBuffers(0), CallMemory.UNCOUNTED);
        try (LogSlice slice = view.read(0, Integer.MAX_VALUE, BATCHES)) {
            new SliceReader(slice, records, new SliceReader.Options(false, true))
                    .read(
                            SliceReader.Limit.NONE,
                            SliceReader.Limit.NONE,
                            new SliceReader.Step(Long.MAX_VALUE, false, 0));
        }
        var topic = new FetchableTopicResponse();
        topic.partitions().add(new PartitionData().setRecords(records));
        return new FetchResponseData().setResponses(List.of(topic));
    }

    private ResponseFrame encode(FetchResponseData response) {
        ResponseFrame frame = ResponseFrame.of(allocator, 1, response, (short) 12);
        StoredRecords.release(response);
        return frame;
    }

    /** Returns whether the write has failed. */
    private boolean write(ResponseFrame frame) {
        return frame.writeTo(channel, regionsSent::incrementAndGet, stalls::incrementAndGet)
                        .cause()
                != null;
    }

    private void deleteSegment() {
        if (!deleted) {
            deleted = true;
            segment.delete();
        }
    }

    private void pass(long ms) {
        channel.advanceTimeBy(ms, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
    }
}
