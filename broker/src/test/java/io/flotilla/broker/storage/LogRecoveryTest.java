package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LogRecoveryTest {
    private static final String FIRST_SEGMENT = "p/" + LogFileNames.name(0, LogFileNames.SEGMENT);

    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    private void cutBytes(String path, int count) {
        try (var file = world.disk.open(path)) {
            file.truncate(file.size() - count);
            file.sync();
        }
    }

    private String lastSegment() {
        return world.disk.list("p").stream()
                .filter(name -> name.endsWith(LogFileNames.SEGMENT))
                .map(name -> "p/" + name)
                .reduce((first, second) -> second)
                .orElseThrow();
    }

    @Test
    void producersBelowTheLogStartSurviveACrashBeforeAFlushHasStoredItsRecoveryPoint() {
        world.append(0, Batches.from(7, 0, 0, 1));
        world.log.truncateFullyAndStartAt(10, world.log.producers().encode());
        world.sync();
        LogOffsets stored = world.checkpointed;
        for (int segment = 0; segment < 5; segment++) {
            world.append(0, Batches.ofBytes(1_500));
        }
        world.sync();
        world.checkpointed = stored;

        assertThat(world.kill().producers().entry(7)).isNotNull();
    }

    @Test
    void tornTailIsTruncatedAtEveryByte() {
        int whole = 0;
        for (int cut = 0; cut < 216; cut++) {
            var fresh = new LogOnDisk(LogOnDisk.SMALL);
            fresh.append(0, Batches.at(1, 2), Batches.at(3, 4));
            fresh.disk.kill();
            try (var file = fresh.disk.open(FIRST_SEGMENT)) {
                file.truncate(216 - cut);
            }
            fresh.open();
            long expected = cut == 0 ? 4 : cut <= 108 ? 2 : 0;
            assertThat(fresh.log.logEnd()).as("cut by %d", cut).isEqualTo(expected);
            assertThat(fresh.log.corruption()).isNull();
            assertThat(fresh.disk.contentOf(FIRST_SEGMENT)).hasSize((int) expected * 54);
            fresh.append(1, Batches.at(9));
            assertThat(fresh.content()).hasSize((int) expected / 2 + 1);
            whole += expected > 0 ? 1 : 0;
        }
        assertThat(whole).isEqualTo(109);
    }

    @Test
    void aFlippedBitAboveTheRecoveryPointIsTruncatedAsATornWrite() {
        for (int bit = 0; bit < 108 * 8; bit += 5) {
            var fresh = new LogOnDisk(LogOnDisk.SMALL);
            fresh.append(0, Batches.at(1, 2));
            fresh.sync();
            fresh.checkpoint();
            fresh.append(0, Batches.at(3, 4), Batches.at(5, 6));
            fresh.disk.kill();
            fresh.disk.flipBit(FIRST_SEGMENT, 108 + bit / 8, bit % 8);
            fresh.open();
            assertThat(fresh.log.logEnd()).as("bit %d", bit).isEqualTo(2);
            assertThat(fresh.log.corruption()).isNull();
        }
    }

    @Test
    void flippedBitBelowTheRecoveryPointIsCorruptionAndNoFileChanges() {
        for (int bit = 0; bit < 108 * 8; bit += 5) {
            var fresh = new LogOnDisk(LogOnDisk.SMALL);
            fresh.append(0, Batches.at(1, 2), Batches.at(3, 4), Batches.at(5, 6));
            fresh.sync();
            fresh.checkpoint();
            fresh.disk.kill();
            fresh.disk.flipBit(FIRST_SEGMENT, 108 + bit / 8, bit % 8);
            var before = fresh.disk.contentOf(FIRST_SEGMENT);
            fresh.open();
            assertThat(fresh.log.corruption()).as("bit %d", bit).isNotNull();
            assertThat(fresh.log.corruption().offset()).isEqualTo(2);
            assertThat(fresh.log.logEnd()).isEqualTo(2);
            assertThat(fresh.content()).hasSize(1);
            assertThat(fresh.disk.contentOf(FIRST_SEGMENT)).isEqualTo(before);
        }
    }

    @Test
    void segmentShorterThanTheRecoveryPointIsCorruption() {
        world.append(0, Batches.at(1, 2), Batches.at(3, 4));
        world.sync();
        world.checkpoint();
        world.disk.kill();
        cutBytes(FIRST_SEGMENT, 108);
        world.open();
        assertThat(world.log.corruption()).isEqualTo(new LogCorruption(2, "p ends at 2, but was synced up to 4"));
    }

    @Test
    void missingSegmentIsCorruptionNotAShorterLog() {
        for (int i = 0; i < 60; i++) {
            world.append(0, Batches.at(i, i));
        }
        world.sync();
        world.checkpoint();
        world.disk.kill();
        var segments = world.disk.list("p").stream()
                .filter(name -> name.endsWith(LogFileNames.SEGMENT))
                .toList();
        world.disk.delete("p/" + segments.get(1));
        world.open();
        long second =
                LogFileNames.parseOffset(segments.get(1), LogFileNames.SEGMENT).orElseThrow();
        assertThat(world.log.corruption().offset()).isEqualTo(second);
        assertThat(world.log.logEnd()).isEqualTo(second);
        assertThat(world.disk.exists("p/" + segments.get(2))).isTrue();
        world.disk.delete("p/" + segments.get(0));
        world.disk.kill();
        world.open();
        assertThat(world.log.corruption().offset()).isZero();
    }

    @Test
    void emptyFolderOfAnFsyncedLogIsCorruption() {
        world.append(0, Batches.at(1));
        world.sync();
        world.checkpoint();
        world.disk.kill();
        world.disk.list("p").forEach(name -> world.disk.delete("p/" + name));
        assertThat(world.open().corruption()).isNotNull();
    }

    @Test
    void recoveryFsyncsTheTailLeftByAKill() {
        world.append(0, Batches.at(1, 2));
        world.kill();
        assertThat(world.log.durableEnd()).isEqualTo(2);
        assertThat(world.disk.stored().size("p/00000000000000000000.log"))
                .isEqualTo(world.log.view().sizeBytes());
        for (long seed = 0; seed < 20; seed++) {
            assertThat(world.crash(new Random(seed)).logEnd()).isEqualTo(2);
        }
    }

    @Test
    void appendsToAnEmptySegmentLeftByAKillAreDurable() {
        for (long seed = 0; seed < 20; seed++) {
            var fresh = new LogOnDisk(LogOnDisk.SMALL);
            fresh.disk.create(FIRST_SEGMENT).close();
            fresh.kill();
            fresh.append(0, Batches.at(1, 2));
            fresh.sync();
            fresh.checkpoint();

            fresh.crash(new Random(seed));

            assertThat(fresh.log.corruption()).as("seed %d", seed).isNull();
            assertThat(fresh.log.logEnd()).as("seed %d", seed).isEqualTo(2);
        }
    }

    @Test
    void truncationDeletesAnEpochFileThatExtendsBeyondTheLog() {
        for (int i = 0; i < 40; i++) {
            world.append(i / 10, Batches.ofBytes(150));
        }
        world.sync();
        long covered = coveredTo();
        assertThat(covered).isGreaterThan(20);

        world.log.truncateTo(covered);
        assertThat(coveredTo()).as("the file's range is still in the log").isEqualTo(covered);
        world.log.truncateTo(covered - 1);

        assertThat(world.disk.exists("p/" + LogFileNames.EPOCHS)).isFalse();
    }

    private long coveredTo() {
        var bytes = ChecksummedFile.read(world.disk, "p/" + LogFileNames.EPOCHS).bytes();
        return LeaderEpochCache.decode(bytes).coveredTo();
    }

    @Test
    void missingOrCorruptIndexFilesAreRebuilt() {
        for (int i = 0; i < 80; i++) {
            world.append(i / 30, Batches.from(i % 3, 0, i / 3 * 2, 2));
        }
        world.log.flushForShutdown();
        world.checkpoint();
        var content = world.content();
        var epochs = world.log.epochs();
        var producers = world.log.producers();
        var random = new Random(3);
        for (int round = 0; round < 40; round++) {
            world.disk.kill();
            for (var name : world.disk.list("p")) {
                if (!name.endsWith(LogFileNames.SEGMENT) && random.nextBoolean()) {
                    harm(world.disk, "p/" + name, random);
                }
            }
            world.open();
            assertThat(world.log.corruption()).isNull();
            assertThat(world.content()).isEqualTo(content);
            assertThat(world.log.epochs()).isEqualTo(epochs);
            assertThat(world.log.producers()).isEqualTo(producers);
            world.log.flushForShutdown();
            world.checkpoint();
        }
    }

    private static void harm(SimulatedDisk disk, String path, Random random) {
        int size = disk.contentOf(path).length;
        if (size == 0 || random.nextBoolean()) {
            disk.delete(path);
        } else {
            disk.flipBit(path, random.nextInt(size), random.nextInt(8));
        }
    }

    @Test
    void aCleanRestartReadsNoBatches() {
        for (int i = 0; i < 80; i++) {
            world.append(0, Batches.from(1, 0, i * 2, 2));
        }
        world.log.flushForShutdown();
        world.checkpoint();
        world.disk.kill();
        var lastBatch = world.disk.contentOf(lastSegment()).length - 1;
        world.disk.flipBit(lastSegment(), lastBatch, 0);
        world.open();
        assertThat(world.log.corruption()).isNull();
        assertThat(world.log.logEnd()).isEqualTo(160);
        assertThat(world.log.producers().check(Batches.view(Batches.from(1, 0, 160, 1))))
                .isEqualTo(SequenceCheckResult.ACCEPT);
    }

    @Test
    void anIndexDeletedAfterRecoveryIsRebuiltFromTheSegment() {
        for (int i = 0; i < 80; i++) {
            world.append(0, Batches.at(i, i));
        }
        var content = world.content();
        world.log.flushForShutdown();
        world.checkpoint();
        world.kill();
        world.disk.list("p").stream()
                .filter(name -> name.endsWith(LogFileNames.INDEX))
                .forEach(name -> world.disk.delete("p/" + name));
        assertThat(world.content()).isEqualTo(content);
        assertThat(world.log.view().findByTimestamp(40, 160)).hasValue(new TimestampedOffset(80, 40, 0));
        assertThat(world.log.truncateTo(21)).isEqualTo(20);
        assertThat(world.content()).isEqualTo(content.subList(0, 10));
    }

    @Test
    void temporaryFilesAreDeletedOnRecovery() {
        world.append(0, Batches.at(1));
        world.disk.kill();
        world.disk.create("p/" + LogFileNames.EPOCHS + LogFileNames.TEMPORARY).close();
        world.open();
        assertThat(world.disk.list("p")).containsExactly(LogFileNames.name(0, LogFileNames.SEGMENT));
    }

    @Test
    void adoptedProducersSurviveACrashBeforeAFullTruncationIsCheckpointed() {
        var leader = new LogOnDisk(LogOnDisk.SMALL);
        leader.append(0, Batches.from(7, 0, 0, 5));
        var follower = new LogOnDisk(LogOnDisk.SMALL);
        var steps = follower.log.fullTruncationSteps(5, leader.log.producers().encode());
        steps.subList(0, steps.size() - 1).forEach(Runnable::run);

        for (int crash = 0; crash < 2; crash++) {
            var recovered = follower.crash(new Random(crash));
            assertThat(recovered.logStart()).isEqualTo(5);
            assertThat(recovered.producers().entry(7)).isNotNull();
        }
    }
}
