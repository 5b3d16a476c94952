package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogFixture;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.testsupport.ManualClock;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileRegionGateTest {
    private final OpenFileCache cache = new OpenFileCache(16);
    private final ManualClock clock = new ManualClock();
    private final Queue<Runnable> diskReads = new ArrayDeque<>();
    private final LogReaders readers = new LogReaders(diskReads::add, clock);
    private final EmbeddedChannel channel = new EmbeddedChannel(new FileRegionGate(readers));
    private PartitionLog log;
    private SliceFileRegion first;
    private SliceFileRegion second;

    @BeforeEach
    void writeAResponse(@TempDir Path directory) {
        log = new LogFixture(FileDisk.at(directory, SyncWatch.NONE, cache), LogOnDisk.SMALL).log();
        first = appendAndRead(0);
        second = appendAndRead(1);
        for (Object message : new Object[] {first, second, "end"}) {
            var unused = channel.write(message);
        }
    }

    @AfterEach
    void everyRegionIsReleased() {
        channel.finishAndReleaseAll();
        log.close();
        assertThat(cache.pinnedFiles()).isZero();
    }

    @Test
    void cachedRegionsPassWithoutADiskRead() {
        channel.flush();

        assertThat(channel.outboundMessages()).containsExactly(first, second, "end");
        assertThat(diskReads).isEmpty();
    }

    @Test
    void aRegionThatWaitedForItsClientIsLoadedAgainFirst() {
        clock.passMs(61_000);
        channel.flush();
        assertThat(channel.outboundMessages()).containsExactly(first);

        diskReads.remove().run();
        channel.runPendingTasks();

        assertThat(channel.outboundMessages()).containsExactly(first, second, "end");
    }

    @Test
    void closingReleasesARegionThatWaitsForTheDisk() {
        clock.passMs(61_000);
        channel.flush();

        var unused = channel.close();

        assertThat(second.refCnt()).isZero();
    }

    @Test
    void buffersPassOneBurstForEachTurnOfTheEventLoop() {
        channel.flush();
        List<ChannelPromise> passed = new ArrayList<>();
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                passed.add(promise);
            }

            @Override
            public void flush(ChannelHandlerContext context) {}
        });
        for (int i = 0; i < 5; i++) {
            var unused = channel.write(Unpooled.wrappedBuffer(new byte[FileRegionGate.BURST_BYTES / 2]));
        }

        passed.forEach(ChannelPromise::trySuccess);
        assertThat(passed).hasSize(2);
        channel.runScheduledPendingTasks();
        assertThat(passed).hasSize(4);
    }

    private SliceFileRegion appendAndRead(long offset) {
        log.appendAsLeader(Batches.ofBytes(FileRegionGate.UNSENT_BYTES_MAX + 1_000), 0, 0);
        var read = readers.read(
                log.view(), offset, ReadClass.CONSUMER, () -> log.view().read(offset, 1, offset + 1));
        diskReads.remove().run();
        try (var slice = read.join()) {
            return SliceFileRegion.tryOpen(slice);
        }
    }
}
