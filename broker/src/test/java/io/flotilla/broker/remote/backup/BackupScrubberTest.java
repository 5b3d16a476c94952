package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.storage.Batches;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackupScrubberTest {
    private static final long INTERVAL_MS = 10_000;
    private static final long SWEEP_MS = 3_600_000;

    /** One small object in a second. */
    private static final long RATE = 64 << 10;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final LongAdder verified = new LongAdder();
    private final SavedDirectory leader = new SavedDirectory(3, 20_000);

    private BackupScrubber start(long bytesPerSecond, ScrubPosition position) {
        var settings =
                new RemoteSettings(1, 1, SWEEP_MS, 1, 1_000, 1, new RemoteSettings.Scrub(bytesPerSecond, INTERVAL_MS));
        var ports = new RemotePorts(leader.store, settings, loop, Runnable::run, () -> null);
        var scrubber = new BackupScrubber(ports, loop, leader.uploads, position, verified);
        scrubber.start();
        loop.pass(0);
        return scrubber;
    }

    private void scrub() {
        BackupScrubber scrubber = start(1 << 30, ScrubPosition.getDefaultInstance());
        loop.pass(INTERVAL_MS + 1_000);
        scrubber.stop();
    }

    /** Each batch has an object. */
    private void save(int batchesPerLog) {
        IntStream.range(0, 3 * batchesPerLog).forEach(i -> leader.append(i % 3, 15_000));
        leader.checkpoint();
    }

    private ObjectRange range(int partition, int index) {
        return leader.saved().get(partition).getBatches(index).getRange();
    }

    @Test
    void wrongByteIsReportedAndOnlyItsPackIsUploadedAgain() {
        save(4);
        ObjectRange bad = range(1, 2);
        leader.flipByte(bad);
        scrub();
        long before = leader.uploadedBytes();

        assertThat(CapturedLog.during(DamagedObjects.class, leader::checkpoint))
                .singleElement()
                .asString()
                .startsWith("[WARN]")
                .contains(bad.getName(), "does not match its checksum");
        assertThat(leader.uploadedBytes() - before).isBetween(15_000L, 16_000L);
        assertThat(leader.damagedObjects.sum()).isEqualTo(1);
        leader.assertRestores();
        leader.checkpoint();
        assertThat(leader.uploads.damaged().names()).isEmpty();
    }

    @Test
    void missingPackIsFoundWithinASweepIntervalEvenWithoutScrubbing() {
        save(4);
        start(0, ScrubPosition.getDefaultInstance());
        leader.store.objects.remove(SavedDirectory.KEYS.backup() + range(0, 0).getName());
        loop.pass(SWEEP_MS);

        assertThat(leader.checkpointBytes()).isBetween(15_000L, 16_000L);
        assertThat(verified.sum()).isZero();
        leader.assertRestores();
    }

    @Test
    void damagedIndexAndProducerSnapshotAreWrittenAgain() {
        leader.log(0).appendAsLeader(Batches.from(7, 0, 0, 1), 0, 1_000);
        leader.log(0).advanceLogStart(1);
        leader.checkpoint();
        leader.flipByte(leader.saved().get(0).getProducers());
        leader.flipByte(leader.last.getIndexes(0));
        scrub();
        leader.checkpoint();

        assertThat(leader.damagedObjects.sum()).isEqualTo(2);
        assertThat(leader.restore().get(0).producers().entry(7).nextSequence()).isEqualTo(1);
    }

    @Test
    void damagedMetadataIsReportedToTheRoundsLeader() {
        leader.checkpoint();
        String name = "00000000000000000001-5.metadata";
        leader.store.objects.put(SavedDirectory.KEYS.backup() + name, new byte[10]);
        leader.last = leader.last.toBuilder()
                .setMetadata(ObjectRange.newBuilder().setName(name).setSizeBytes(10))
                .build();
        leader.prepare();
        assertThat(leader.upload(leader.mark()).metadataDamaged()).isFalse();
        scrub();
        leader.prepare();

        assertThat(leader.upload(leader.mark()).metadataDamaged()).isTrue();
    }

    @Test
    void damagedRangeInAPageIsReplacedAloneAndADamagedPageWithItsRanges() {
        save(40);
        leader.flipByte(range(1, 20));
        scrub();
        assertThat(leader.checkpointBytes()).isBetween(15_000L, 17_000L);
        leader.assertRestores();

        leader.flipByte(Pages.of(leader.indexed().get(0)).get(0));
        scrub();

        assertThat(leader.checkpointBytes()).isBetween(39 * 15_000L, 40 * 15_000L);
        leader.assertRestores();
    }

    @Test
    void compactedLogWhoseRangeHasChangedIsUploadedWhole() {
        leader.compact(0, Purge.DAY_MS);
        IntStream.range(0, 10).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.checkpoint();
        IntStream.range(0, 2).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.clean();
        leader.clean();
        leader.flipByte(range(0, 0));
        scrub();
        leader.checkpoint();

        assertThat(leader.saved().get(0).getCleanedOffset()).isEqualTo(12);
        leader.assertRestores();
    }

    @Test
    void damageInAStaleLogStaysReportedUntilItsPartitionIsBack() {
        save(1);
        leader.offline.add(SavedDirectory.id(0));
        leader.stale.add(SavedDirectory.id(0));
        leader.flipByte(range(0, 0));
        for (int i = 0; i < 3; i++) {
            scrub();
            leader.checkpoint();
            assertThat(leader.uploads.damaged().names()).hasSize(1);
        }
        leader.offline.clear();
        leader.stale.clear();
        leader.checkpoint();

        assertThat(leader.damagedObjects.sum()).isEqualTo(1);
        leader.assertRestores();
    }

    @Test
    void neitherASweptObjectNorAnOutageIsDamage() {
        save(4);
        start(RATE, ScrubPosition.getDefaultInstance());
        loop.pass(INTERVAL_MS + 500);
        leader.deleted.add(SavedDirectory.id(2));
        leader.checkpoint();
        leader.store.refuses = key -> true;
        loop.pass(5_000);
        leader.store.refuses = key -> false;
        loop.pass(60_000);

        assertThat(leader.checkpointBytes()).isZero();
        assertThat(leader.damagedObjects.sum()).isZero();
    }

    @Test
    void passKeepsItsRateAndEndsDespiteRestartsAndFasterUploads() {
        save(4);
        List<ObjectRange> first = leader.saved().stream()
                .flatMap(log -> SavedLogs.ranges(log).stream())
                .toList();
        ScrubPosition position = ScrubPosition.getDefaultInstance();
        for (int restarts = 0; position.getEndedMs() == 0; restarts++) {
            assertThat(restarts).isLessThan(6);
            long before = verified.sum();
            BackupScrubber scrubber = start(RATE, position);
            loop.pass(INTERVAL_MS + 2_500);
            scrubber.stop();
            position = scrubber.position();
            assertThat(verified.sum() - before).isLessThan(4 * 15_000);
            leader.changeLeader();
            save(2);
        }

        assertThat(verified.sum())
                .isEqualTo(first.stream().mapToLong(ObjectRange::getSizeBytes).sum());
    }
}
