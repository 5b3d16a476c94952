package io.flotilla.broker.remote.tiering;

import static io.flotilla.broker.remote.tiering.TieredHistory.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.proto.internal.v1.RemoteAbort;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RemoteReadsTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private SimulatedDisk disk = new SimulatedDisk("cache");
    private final TieredHistory history = new TieredHistory(loop);
    private RemoteReads reads = open(1 << 30, 0);
    private int roundTrips;

    @Test
    void sequentialReadOverlapsItsRequestsAndDownloadsEachByteOnce() {
        addObjects(10, 64, 10);
        readAll();

        assertThat(history.store.bytesRead)
                .isEqualTo(history.store.objects.values().stream()
                        .mapToLong(bytes -> bytes.length)
                        .sum());
        assertThat(history.store.gets).isLessThan(640 / 10);
        assertThat(roundTrips).as("a plain download takes 10").isLessThanOrEqualTo(14);
    }

    @Test
    void singleReadDownloadsOneChunkAndKeepsTheFooter() {
        addObjects(1, 64, 10);
        read(40);
        read(41);
        read(80);
        loop.pass(1_000);

        assertThat(history.store.gets).isEqualTo(3);
    }

    @Test
    void readAheadStopsAtTheLocalLog() {
        addObjects(1, 64, 10);
        history.end = 10;
        readAll();
        loop.pass(1_000);

        assertThat(disk.list("")).hasSize(5);
    }

    @Test
    void manyReadersStayWithinTheCapacityWithoutEvictingEachOthersChunks() {
        reads = open(1 << 20, 0);
        addObjects(10, 64, 4_000);
        for (int offset = 0; offset < 128; offset += 2) {
            for (int reader = 0; reader < 10; reader++) {
                read(reader * 128L + offset);
                assertThat(disk.list("").size() * 8_000).isLessThan(1 << 20);
            }
        }
        assertThat(history.store.bytesRead).isLessThan(640 * 8_000 * 5 / 4);
    }

    @Test
    void chunkLargerThanTheCacheIsRead() {
        reads = open(1 << 20, 0);
        addObjects(1, 3, 700_000);
        readAll();

        assertThat(disk.list("")).hasSize(1);
    }

    @Test
    void cacheShrinksOnADiskThatIsShortOfSpace() {
        reads = open(1 << 30, 1 << 30);
        disk.limitFreeBytes(1 << 30);
        addObjects(1, 64, 10);
        readAll();

        assertThat(disk.list("")).hasSizeBetween(1, 16);
    }

    @Test
    void idleChunkIsDeletedAndItsOpenSliceStaysReadable() {
        addObjects(1, 1, 10);
        try (LogSlice slice = read(0).read(0, 1, 2)) {
            loop.pass(80_000);

            assertThat(disk.list("")).isEmpty();
            assertThat(reads.cacheBytes()).isZero();
            assertThat(slice.holdsRemovedSegment()).isTrue();
            assertThat(BatchCheck.storedRegion(slice.copy())).isNull();
        }
    }

    @Test
    void startEmptiesTheCache() {
        addObjects(1, 4, 10);
        readAll();
        open(1 << 20, 0).start();
        loop.run();

        assertThat(disk.list("")).isEmpty();
    }

    @Test
    void brokenResponseLeavesNoFileBehind() {
        addObjects(1, 20, 10);
        history.store.breaksConnections = true;
        readAll();

        assertThat(disk.list("")).hasSize(20);
    }

    @Test
    void corruptChunkNamesItsObjectAndSparesItsNeighbours() {
        addObjects(1, 8, 100);
        history.store.objects.firstEntry().getValue()[history.manifest.get(0).getSizeBytes() / 2 - 10] ^= 1;
        LongStream.of(0, 2, 4, 8).forEach(this::read);

        assertThat(failure(6).message())
                .contains(
                        history.store.uri(history.store.objects.firstKey()) + " is corrupt",
                        "offset 6 of partition orders-" + ID.getPartition());
    }

    @Test
    void truncatedOrExchangedObjectIsNamed() {
        addObjects(3, 2, 100);
        List<String> keys = List.copyOf(history.store.objects.keySet());
        read(0);
        history.store.objects.put(keys.get(0), new byte[10]);
        history.store.objects.put(keys.get(1), history.store.objects.get(keys.get(2)));

        assertThat(failure(2).message()).contains(keys.get(0), "truncated");
        assertThat(failure(4).message()).contains(keys.get(1), "footer of another object");
    }

    @Test
    void missingObjectIsLostOnlyIfTheManifestStillNamesIt() {
        addObjects(1, 8, 10);
        read(0);
        String key = history.store.objects.pollFirstEntry().getKey();
        assertThat(failure(4).message()).contains(key);
        assertThat(failure(4).retryAfterMs()).isPositive();
        assertThat(history.store.gets).isEqualTo(3);

        history.manifest.clear();
        assertThat(failure(8).retryAfterMs()).isZero();
    }

    @Test
    void failingStoreGetsOneReadAtATimeUntilItRecovers() {
        addObjects(20, 1, 10);
        history.store.refuses = key -> true;
        for (int second = 0; second < 30; second++) {
            LongStream.range(0, 20)
                    .forEach(object -> assertThat(failure(2 * object).message()).contains("UNAVAILABLE"));
            loop.pass(1_000);
        }
        assertThat(history.store.gets).as("of 600 reads").isLessThan(20);

        history.store.refuses = key -> false;
        loop.pass(5_000);
        readAll();
    }

    @Test
    void missingOrForbiddenObjectsSlowNoOtherRead() {
        addObjects(8, 1, 10);
        String forbidden = history.store.objects.firstKey();
        history.store.refuses = forbidden::equals;
        List.copyOf(history.store.objects.keySet()).subList(1, 6).forEach(history.store.objects::remove);
        for (int second = 0; second < 5; second++) {
            loop.pass(RemoteReads.BACKOFF_MS);
            assertThat(failure(0).message()).contains(forbidden);
        }
        read(14);

        LongStream.range(1, 6)
                .forEach(object -> assertThat(failure(2 * object).message()).contains("NOT_FOUND"));
        read(12);
    }

    @Test
    void downloadOutlivesTheReadThatTimedOut() {
        addObjects(1, 1, 10);
        history.delayMs = 10_000;
        assertThat(failure(0).message()).contains("no response");
        loop.pass(20_000);

        assertThat(reads.chunk(ID, 0, 2)).isCompleted();
    }

    @Test
    void concurrentDownloadsAreBounded() {
        addObjects(100, 1, 10);
        var all = LongStream.range(0, 100)
                .mapToObj(i -> reads.chunk(ID, 2 * i, 0))
                .toList();
        loop.run();
        assertThat(history.store.inFlight).isEqualTo(DownloadQueue.RUNNING_MAX);

        loop.pass(1_000);
        assertThat(all).allSatisfy(chunk -> assertThat(chunk).isCompleted());
    }

    @Test
    void fullDiskEmptiesTheCacheAndFailsOnlyThatRead() {
        addObjects(1, 8, 10);
        read(0);
        disk.limitFreeBytes(0);
        assertThat(failure(8).retryAfterMs()).isZero();
        assertThat(disk.list("")).isEmpty();

        disk.limitFreeBytes(1 << 20);
        loop.pass(RemoteReads.BACKOFF_MS);
        read(8);
    }

    @Test
    void cacheLeavesAFailedDirectory() {
        addObjects(1, 8, 10);
        read(0);
        disk.failWrites(true);
        assertThat(failure(4).retryAfterMs()).isZero();

        disk = new SimulatedDisk("other");
        read(8);
        assertThat(disk.list("")).hasSize(1);
    }

    @Test
    void corruptCopyIsDownloadedAgain() {
        addObjects(1, 1, 100);
        try (LogSlice slice = read(0).read(0, 1, 2)) {
            disk.flipBit("chunk0", 200, 0);
            assertThatThrownBy(() -> VerifiedSlice.of(slice)).isInstanceOf(CorruptLogException.class);
        }
        loop.run();
        read(0);
    }

    @Test
    void abortWhoseMarkerIsInALaterObjectAppliesFromItsFirstOffset() {
        history.addObject(
                2,
                10,
                offset -> 1,
                RemoteAbort.newBuilder()
                        .setProducerId(5)
                        .setFirstOffset(2)
                        .setMarkerOffset(900)
                        .build());

        assertThat(read(0).abortedIn(0, 2).isEmpty()).isTrue();
        assertThat(read(2).abortedIn(2, 4).isEmpty()).isFalse();
    }

    @Test
    void timeLookupsMatchAScanFromEveryStartOffset() {
        long[] times = new Random(1).longs(48, 1, 40).toArray();
        for (int i = 0; i < 6; i++) {
            history.addObject(4, 1, offset -> times[(int) offset]);
        }
        for (int from = 0; from < times.length; from++) {
            for (long timeMs : new long[] {0, 20, 35, 38, 40}) {
                List<Long> matches = LongStream.range(from, times.length)
                        .filter(offset -> times[(int) offset] >= timeMs)
                        .boxed()
                        .toList();
                assertThat(await(reads.findByTimestamp(ID, from, times.length, timeMs))
                                .map(TimestampedOffset::offset))
                        .isEqualTo(matches.stream().findFirst());
                assertThat(await(reads.maxTimestamp(ID, from, times.length, timeMs))
                                .map(TimestampedOffset::offset))
                        .isEqualTo(matches.stream().max(Comparator.comparingLong(offset -> times[offset.intValue()])));
            }
        }
    }

    private RemoteReads open(long cacheBytes, long freeBytesMin) {
        var ports = new RemotePorts(
                history.store,
                new RemoteSettings(1 << 20, 1, 1, cacheBytes, 0, 0, RemoteSettings.Scrub.OFF),
                loop,
                loop,
                () -> disk);
        return new RemoteReads(new RemoteReads.Ports(
                "cluster",
                ports,
                history,
                new LogReaders(loop, loop),
                loop,
                id -> Optional.of("orders"),
                freeBytesMin));
    }

    private void addObjects(int count, int chunks, int valueBytes) {
        for (int i = 0; i < count; i++) {
            history.addObject(chunks, valueBytes, offset -> 1);
        }
    }

    private void readAll() {
        LongStream.range(0, history.end).forEach(this::read);
    }

    private LogView read(long offset) {
        LogView view = await(reads.chunk(ID, offset, history.end));
        try (LogSlice slice = view.read(offset, 1, Long.MAX_VALUE)) {
            assertThat(slice.baseOffset()).isEqualTo(offset / 2 * 2);
            assertThat(BatchCheck.storedRegion(slice.copy())).isNull();
        }
        return view;
    }

    private FlotillaError failure(long offset) {
        Throwable failure = await(reads.chunk(ID, offset, history.end).handle((view, thrown) -> thrown));
        FlotillaError error = ((FlotillaException) failure).error();
        assertThat(error.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        return error;
    }

    private <T> T await(CompletableFuture<T> result) {
        loop.run();
        for (int i = 0; i < 100 && !result.isDone(); i++, roundTrips++) {
            loop.pass(50);
        }
        assertThat(result).isDone();
        return result.join();
    }
}
