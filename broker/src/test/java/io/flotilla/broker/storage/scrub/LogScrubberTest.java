package io.flotilla.broker.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The background scrub rereads stored bytes to detect corruption. */
class LogScrubberTest {
    private static final long SECOND = 1_000_000_000L;
    private static final PartitionId FIRST = new PartitionId(new TopicId(new UUID(1, 2)), 0);
    private static final PartitionId SECOND_LOG = new PartitionId(FIRST.topic(), 1);
    private static final int BATCHES = 40;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();
    private final List<CorruptLogException> found = new ArrayList<>();
    private final LogDirectory directory = LogDirectory.open(
            disk,
            new DirectorySettings("cluster", 3, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL),
            Runnable::run,
            failures::add);
    private final LogScrubber scrub = new LogScrubber(directory, ReplicaComparator.NONE);

    private PartitionLog log(PartitionId partition) {
        directory.create(Map.of(partition, "orders"));
        var log = directory.openLog(partition);
        log.onCorruption(found::add);
        for (int i = 0; i < BATCHES; i++) {
            log.appendAsLeader(Batches.ofBytes(300), 0, 10);
        }
        sync(log);
        return log;
    }

    private void sync(PartitionLog log) {
        directory.flusher().submit(log.beginSync(), log::completeSync);
    }

    private static String segment(PartitionId partition, long offset) {
        return LogFolder.name(partition, "orders") + "/" + LogFileNames.name(offset, LogFileNames.SEGMENT);
    }

    private long pass(int bytesMax) {
        scrub.begin();
        long bytes = 0;
        while (!scrub.isDone()) {
            bytes += scrub.step(bytesMax);
        }
        return bytes;
    }

    @Test
    void aPassReadsEveryDurableByteOfAllLogsOnce() {
        long bytes = log(FIRST).view().sizeBytes() + log(SECOND_LOG).view().sizeBytes();
        for (int bytesMax : new int[] {1, 1_000, 1 << 20}) {
            assertThat(pass(bytesMax)).isEqualTo(bytes);
            assertThat(scrub.pass()).isEqualTo(new ScrubReport.Pass(2, bytes, 0, 0, 0));
        }
        assertThat(found).isEmpty();
    }

    @Test
    void unsyncedBatchesAreSkipped() {
        var log = log(FIRST);
        long bytes = log.view().sizeBytes();
        log.appendAsLeader(Batches.ofBytes(300), 0, 10);
        assertThat(pass(1 << 20)).isEqualTo(bytes);
    }

    @Test
    void anyBitThatIsInvertedInASegmentIsFound() {
        log(FIRST);
        log(SECOND_LOG);
        String closed = segment(FIRST, 0);
        for (int at = 0; at < disk.contentOf(closed).length; at += 7) {
            disk.flipBit(closed, at, at % 8);
            pass(1_000);
            assertThat(scrub.pass().damaged()).as("byte %d", at).isOne();
            assertThat(found).as("byte %d", at).isNotEmpty();
            assertThat(found.get(found.size() - 1)).hasMessageContaining(closed);
            disk.flipBit(closed, at, at % 8);
            found.clear();
        }
    }

    @Test
    void compactedKafkaBatchIsValidUntilAnyByteChanges() {
        directory.create(Map.of(FIRST, "orders"));
        var log = directory.openLog(FIRST);
        log.onCorruption(found::add);
        var batch = Batches.compacted(Batches.kafka(null, new byte[9], null, null, null), 0b01010, true);
        log.appendAsFollower(batch.duplicate(), 0);
        log.appendAsLeader(Batches.ofBytes(300), 0, 10);
        sync(log);

        assertThat(pass(1)).isEqualTo(log.view().sizeBytes());
        assertThat(found).isEmpty();

        for (int at = 0; at < batch.limit(); at++) {
            disk.flipBit(segment(FIRST, 0), at, at % 8);
            pass(1_000);
            assertThat(scrub.pass().damaged()).as("byte %d", at).isOne();
            disk.flipBit(segment(FIRST, 0), at, at % 8);
        }
    }

    @Test
    void reportedOffsetIsThatOfTheCorruptBatch() {
        var log = log(FIRST);
        int batch = (int) (log.view().sizeBytes() / BATCHES);
        disk.flipBit(segment(FIRST, 0), 3L * batch - 5, 2);
        pass(1 << 20);
        assertThat(found).extracting(CorruptLogException::offset).containsExactly(2L);
    }

    @Test
    void logAlreadyMarkedCorruptIsSkipped() {
        var damaged = log(FIRST);
        long bytes = log(SECOND_LOG).view().sizeBytes();
        damaged.markCorrupt(new LogCorruption(1, "known"));
        assertThat(pass(1 << 20)).isEqualTo(bytes);
        assertThat(scrub.pass().damaged()).isZero();
    }

    @Test
    void onlyTheDefaultRateFollowsTheStoredBytes() {
        long tenTerabytes = 10_000_000_000_000L;
        var scaling = new ScrubScheduler.Settings(1 << 20, 0, true);

        assertThat(scaling.rateFor(1 << 30)).isEqualTo(1 << 20);
        assertThat(tenTerabytes / scaling.rateFor(tenTerabytes)).isEqualTo(7 * 86_400);
        assertThat(scaling.rateFor(10 * tenTerabytes)).isEqualTo(32 << 20);
        assertThat(new ScrubScheduler.Settings(1 << 20, 0).rateFor(tenTerabytes))
                .isEqualTo(1 << 20);
    }

    @Test
    void scrubKeepsToItsRateAndRestartsAfterTheInterval() {
        long bytes = log(FIRST).view().sizeBytes();
        var scheduler = new ScrubScheduler(scrub, new ScrubScheduler.Settings(1_000, 10 * SECOND), 0);
        scheduler.tick(9 * SECOND, 0);
        assertThat(scrub.isDone()).as("before the first").isTrue();
        scheduler.tick(10 * SECOND, 0);
        scheduler.tick(12 * SECOND, 0);
        assertThat(scrub.pass().bytes()).as("in a burst of one second at most").isBetween(600L, 1_400L);
        long atNanos = 12 * SECOND;
        while (!scrub.isDone()) {
            atNanos += SECOND / 5;
            scheduler.tick(atNanos, 0);
        }
        assertThat(scrub.pass()).isEqualTo(new ScrubReport.Pass(1, bytes, 0, 0, 0));
        assertThat((double) (atNanos - 10 * SECOND)).isGreaterThan((bytes - 1_500) / 1_000.0 * SECOND);

        scheduler.tick(atNanos + 9 * SECOND, 0);
        assertThat(scrub.isDone()).as("in the pause").isTrue();
        scheduler.tick(atNanos + 10 * SECOND, 0);
        scheduler.tick(atNanos + 11 * SECOND, 0);
        assertThat(scrub.isDone()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrub", "read", "restart"})
    void aCorruptIndexIsReportedByVerificationAndRebuiltByTheBroker(String foundBy) {
        var log = log(FIRST);
        String index = segment(FIRST, 0).replace(".log", ".index");
        byte[] intact = disk.contentOf(index);
        disk.flipBit(index, 40, 1);
        var findings = LogVerification.of(disk, log.folder()).findings();

        switch (foundBy) {
            case "scrub" -> pass(1_000);
            case "read" -> {
                directory.releaseUnusedResources(0);
                directory.releaseUnusedResources(LogSegment.IDLE_NANOS);
                assertThat(LogOnDisk.content(log.view(), 0, 1_000)).hasSize(BATCHES);
                directory.releaseUnusedResources(LogSegment.IDLE_NANOS);
            }
            default -> {
                directory.close();
                var settings = new DirectorySettings("cluster", 3, directory.id(), LogOnDisk.SMALL);
                var restarted = LogDirectory.open(disk, settings, Runnable::run, failures::add);
                restarted.openLog(FIRST);
                restarted.releaseUnusedResources(0);
            }
        }

        assertThat(disk.contentOf(index)).isEqualTo(intact);
        assertThat(findings).singleElement().asString().contains(index, "rebuilds");
        assertThat(found).isEmpty();
        assertThat(failures).isEmpty();
    }

    @Test
    void anIndexIsNotRebuiltFromCorruptBatches() {
        log(FIRST);
        String index = segment(FIRST, 0).replace(".log", ".index");
        disk.delete(index);
        disk.flipBit(segment(FIRST, 0), 600, 1);

        pass(1_000);

        assertThat(disk.exists(index)).isFalse();
        assertThat(found).isNotEmpty();
    }
}
