package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.scrub.StoredBatchCheck;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant.InvariantBroken;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A log that is marked corrupt while it is open (R19). */
class CorruptionMarkerTest {
    private static final LogCorruption CORRUPTION = new LogCorruption(6, "a bit is wrong");

    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    /** Appends and fsyncs twenty batches, alternately of two records and of one, in several segments. */
    private void tenBatches() {
        for (int i = 0; i < 10; i++) {
            world.append(1, Batches.at(i, i));
            world.append(1, Batches.ofBytes(200));
        }
        world.sync();
        world.checkpoint();
    }

    private List<String> files() {
        var files = new ArrayList<>(world.disk.list("p"));
        files.remove(CorruptionMarker.FILE);
        return files;
    }

    @Test
    void corruptLogIsReadableBelowTheCorruptionAndRejectsWrites() {
        tenBatches();
        world.log.markCorrupt(CORRUPTION);
        assertThat(world.log.corruption()).isEqualTo(CORRUPTION);
        assertThat(world.log.view().logEnd()).isEqualTo(6);
        assertThat(LogOnDisk.content(world.log.view(), 0, Integer.MAX_VALUE)).hasSize(4);
        assertThat(world.log.view().read(7, 1_000, Long.MAX_VALUE)).isNull();
        assertThatThrownBy(() -> world.append(1, Batches.at(1)))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("p is corrupt and read-only");
        assertThatThrownBy(() -> world.log.truncateTo(2)).isInstanceOf(InvariantBroken.class);
    }

    @Test
    void viewEndsBeforeTheCorruptBatchAtEveryOffset() {
        tenBatches();
        var whole = world.log.view();
        for (long offset = 0; offset <= whole.logEnd(); offset++) {
            var below = whole.below(offset);
            assertThat(below.logEnd()).isLessThanOrEqualTo(offset).isGreaterThan(offset - 3);
            assertThat(LogOnDisk.content(below, 0, 700))
                    .isEqualTo(LogOnDisk.content(whole, 0, 1).subList(0, batchesBelow(whole, offset)));
        }
    }

    private static int batchesBelow(LogView view, long offset) {
        int count = 0;
        for (long next = 0; next < view.logEnd(); ) {
            try (var slice = view.read(next, 1, Long.MAX_VALUE)) {
                next = slice.nextOffset();
            }
            count += next <= offset ? 1 : 0;
        }
        return count;
    }

    @Test
    void onlyTheFirstCorruptionIsRecorded() {
        tenBatches();
        world.log.markCorrupt(CORRUPTION);
        world.log.markCorrupt(new LogCorruption(1, "another"));
        assertThat(world.log.corruption()).isEqualTo(CORRUPTION);
    }

    @Test
    void markerSurvivesRestartsEvenIfAllBatchesAreValid() {
        tenBatches();
        var before = files();
        world.log.markCorrupt(CORRUPTION);
        world.log.writeCorruptionMarker();
        for (int start = 0; start < 2; start++) {
            world.crash(new Random(start));
            assertThat(world.log.corruption()).isEqualTo(CORRUPTION);
            assertThat(world.log.isLost()).isTrue();
        }
        assertThat(world.content()).as("every batch is valid").hasSize(20);
        assertThat(files()).isEqualTo(before);
        assertThat(world.failures).isEmpty();
    }

    @Test
    void markedLogIsFullyScannedOnRecoveryAndEndsAtTheCorruption() {
        tenBatches();
        world.log.flushForShutdown();
        world.checkpoint();
        String segment = "p/00000000000000000000.log";
        world.disk.flipBit(segment, world.disk.contentOf(segment).length - 1, 0);
        world.kill();
        assertThat(world.log.corruption())
                .as("recovery skips an indexed segment")
                .isNull();
        long end = world.log.logEnd();

        world.log.markCorrupt(CORRUPTION);
        world.log.writeCorruptionMarker();
        world.kill();
        assertThat(world.log.corruption()).isNotNull();
        assertThat(world.log.logEnd()).isLessThan(end);
        assertThat(world.content()).isNotEmpty();
    }

    @Test
    void unreadableSectorCorruptsTheLogButKeepsTheDirectoryOnline() {
        tenBatches();
        world.log.flushForShutdown();
        world.checkpoint();
        String segment = "p/00000000000000000000.log";
        var bad = new UnreadableDisk(world.disk, segment, 700);
        world.disk.kill();
        var log = world.open(bad);
        assertThat(log.corruption()).as("recovery skips an indexed segment").isNull();
        List<CorruptLogException> reported = new ArrayList<>();
        log.onCorruption(reported::add);
        var view = log.view();
        assertThatThrownBy(() -> view.read(0, 1 << 20, Long.MAX_VALUE).copy()).isInstanceOf(CorruptLogException.class);
        assertThatThrownBy(() -> view.findByTimestamp(3, Long.MAX_VALUE)).isInstanceOf(CorruptLogException.class);
        assertThat(reported).hasSize(2);
        var corruption = StoredBatchCheck.of(view, 0, log.logEnd(), 1 << 20).corruption();
        assertThat(corruption).isNotNull();
        assertThat(corruption.description()).contains("Input/output error");

        log.markCorrupt(corruption);
        log.writeCorruptionMarker();
        world.disk.kill();
        log = world.open(bad);
        assertThat(log.corruption()).isNotNull();
        assertThat(LogOnDisk.content(log.view(), 0, 1 << 20))
                .as("readable after a restart")
                .isEmpty();
        assertThat(world.failures).isEmpty();
    }

    @Test
    void tornTailOfACorruptLogIsNotTruncated() {
        tenBatches();
        world.log.markCorrupt(CORRUPTION);
        world.log.writeCorruptionMarker();
        var files = files();
        String last = "p/"
                + files.stream()
                        .filter(name -> name.endsWith(".log"))
                        .reduce((a, b) -> b)
                        .orElseThrow();
        try (var file = world.disk.open(last)) {
            file.append(ByteBuffer.wrap(new byte[] {1, 2, 3}));
            file.sync();
        }
        int size = world.disk.contentOf(last).length;
        world.kill();
        assertThat(world.disk.contentOf(last)).hasSize(size);
        assertThat(files()).isEqualTo(files);
        assertThat(world.log.corruption()).isNotNull();
    }

    @Test
    void corruptMarkerStillMarksTheLogCorrupt() {
        tenBatches();
        world.log.markCorrupt(CORRUPTION);
        world.log.writeCorruptionMarker();
        world.disk.flipBit("p/" + CorruptionMarker.FILE, 12, 1);
        world.kill();
        assertThat(world.log.corruption())
                .isNotNull()
                .satisfies(corruption ->
                        assertThat(corruption.description()).contains("p/damage does not match its checksum"));
    }

    @Test
    void logIsReportedLostEvenIfTheDiskIsTooFullForTheMarker() {
        tenBatches();
        world.disk.limitFreeBytes(0);
        world.log.markCorrupt(CORRUPTION);
        assertThat(world.log.isLost()).isFalse();
        world.log.writeCorruptionMarker();
        assertThat(world.log.isLost()).isTrue();
        assertThat(world.failures).isEmpty();
    }

    @Test
    void failedFsyncOfTheMarkerTakesTheDirectoryOffline() {
        tenBatches();
        world.disk.failSyncs(true);
        world.log.markCorrupt(CORRUPTION);
        world.log.writeCorruptionMarker();
        assertThat(world.failures).extracting(DiskException::kind).containsExactly(DiskException.Kind.SYNC_FAILED);
    }

    @Test
    void shutdownOfACorruptLogWritesNoFile() {
        tenBatches();
        world.append(1, Batches.at(1));
        world.log.markCorrupt(CORRUPTION);
        var before = files();
        world.log.flushForShutdown();
        assertThat(files()).isEqualTo(before);
    }

    /** The index points to a batch whose header claims a lower offset. */
    @Test
    void readAdvancesOrReportsCorruptionForAnyWrongBaseOffset() {
        int found = 0;
        for (int corrupted = 1; corrupted < 10; corrupted++) {
            var log = new LogOnDisk(LogOnDisk.SMALL);
            for (int batch = 0; batch < 60; batch++) {
                log.append(0, Batches.at(1));
            }
            log.sync();
            makeFirst(log, corrupted);
            for (int maxBytes = 1; maxBytes < 2_000; maxBytes += 13) {
                try (var slice = log.log.view().read(0, maxBytes, Long.MAX_VALUE)) {
                    assertThat(slice.nextOffset()).isPositive();
                } catch (CorruptLogException e) {
                    found++;
                }
            }
        }
        assertThat(found).isPositive();
    }

    /** A flipped bit in a header must not make the truncation remove valid batches below its target. */
    @Test
    void truncationIsExactOrReportsCorruptionForAnyFlippedBit() {
        int batchBytes = Batches.at(1, 2).remaining();
        int found = 0;
        for (long bit = 0; bit < 8L * batchBytes; bit++) {
            var log = new LogOnDisk(LogOnDisk.SMALL);
            for (int batch = 0; batch < 4; batch++) {
                log.append(0, Batches.at(1, 2));
            }
            log.sync();
            log.disk.flipBit("p/" + LogFileNames.name(0, LogFileNames.SEGMENT), batchBytes + bit / 8, (int) (bit % 8));
            try {
                assertThat(log.log.truncateTo(6)).as("bit %d", bit).isEqualTo(6);
            } catch (CorruptLogException e) {
                found++;
                assertThat(e.offset()).as("bit %d", bit).isBetween(2L, 4L);
                assertThat(log.log.logEnd()).as("bit %d", bit).isEqualTo(8);
            }
        }
        assertThat(found).isPositive();
    }

    /** Flips bits in a batch's header so that its base offset becomes 0. */
    private static void makeFirst(LogOnDisk log, int batch) {
        long lowestByte = (long) batch * Batches.at(1).remaining() + 3;
        for (int bit = 0; bit < 8; bit++) {
            if ((batch >> bit & 1) == 1) {
                log.disk.flipBit("p/" + LogFileNames.name(0, LogFileNames.SEGMENT), lowestByte, bit);
            }
        }
    }
}
