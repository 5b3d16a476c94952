package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.CheckpointContents.JournalState;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.dump.DumpEntry;
import io.flotilla.broker.storage.dump.LogDump;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repeats the commit journal's cases in the format of feature level 9, and adds those of recycled files. */
class PreallocatedJournalTest extends CommitJournalTest {
    private static final long FIRST = CommitJournal.firstPreallocatedNumber(0);
    private static final int COMMITS = 100;
    private static final int LARGE_BYTES = 40_000;

    private int writes;
    private long writtenBytes;
    private ByteBuffer lastWritten = ByteBuffer.allocate(0);
    private boolean overwritesNeedSpace;

    @Override
    long firstFile() {
        return FIRST;
    }

    @Override
    void enableJournal() {
        directory.enablePreallocatedJournal();
    }

    @Override
    Disk wrap(Disk plain) {
        return new ForwardingDisk(plain) {
            @Override
            public DiskFile openDirect(String path) {
                return new ForwardingFile(open(path)) {
                    @Override
                    public void overwrite(long position, ByteBuffer bytes) {
                        if (overwritesNeedSpace && plain.freeBytes() < bytes.remaining()) {
                            throw new DiskException(DiskException.Kind.FULL, "no space left for " + path);
                        }
                        writes++;
                        writtenBytes += bytes.remaining();
                        lastWritten = bytes.duplicate();
                        super.overwrite(position, bytes);
                    }
                };
            }
        };
    }

    @Test
    void aCommitIsOneWriteAndOneFsyncThatDoNotGrowTheFile() {
        var logs = IntStream.rangeClosed(1, 20)
                .mapToObj(index -> open(new PartitionId(PARTITION.topic(), index)))
                .toArray(PartitionLog[]::new);
        commit(logs);
        String recycled = recycle();
        int size = disk.seen().size(recycled);
        long syncs = disk.syncCount();
        writes = 0;

        commit(logs);

        assertThat(logs).allMatch(each -> each.durableEnd() == 2);
        assertThat(writes).isOne();
        assertThat(disk.syncCount()).isEqualTo(syncs + 1);
        assertThat(disk.seen().size(recycled)).isEqualTo(size);
    }

    @Test
    void largeEntriesAreWrittenWithoutZeros() {
        restartWithReserve(8 << 20);
        writtenBytes = 0;

        for (int i = 0; i < COMMITS; i++) {
            commitLarge();
            if (i % 10 == 0) {
                IntStream.range(0, 3).forEach(small -> commit(log));
            }
        }

        assertThat(writtenBytes).isBetween((long) COMMITS * LARGE_BYTES, COMMITS * LARGE_BYTES * 12L / 10);
        long acknowledged = log.durableEnd();
        losePageCache();
        restart();
        assertThat(log.logEnd()).isEqualTo(acknowledged);
    }

    @Test
    void aPowerLossWhileAnEntryExtendsTheFileKeepsEarlierCommits() {
        for (int seed = 0; seed < 40; seed++) {
            restartWithReserve(8 << 20);
            commitLarge();
            long acknowledged = log.durableEnd();
            log.appendAsLeader(Batches.ofBytes(LARGE_BYTES), 0, 10);
            assertThat(log.beginCommit().tryJournal()).isTrue();
            var random = new Random(seed);
            disk.failPowerAfter(seed % 3, () -> disk.crash(random));

            assertThat(losesPower(directory::completeRecovery)).isTrue();

            restart();
            assertThat(log.logEnd()).as("seed %d", seed).isGreaterThanOrEqualTo(acknowledged);
            assertThat(isTrusted()).as("seed %d", seed).isTrue();
        }
    }

    /** The smaller reserve has too little ballast for an entry. */
    @ParameterizedTest
    @ValueSource(ints = {16 << 10, 8 << 20})
    void aLogIsCreatedAfterTheDiskFilledDuringALargeCommit(int reserveBytes) {
        restartWithReserve(reserveBytes);
        var created = new PartitionId(PARTITION.topic(), 1);
        directory.create(Map.of(created, "orders"));
        disk.limitFreeBytes(LARGE_BYTES + 1_000);

        commitLarge();
        directory.openLog(created);

        assertThat(directory.health().isOffline()).isFalse();
        disk.limitFreeBytes(64 << 20);
        commit(log);
        long end = log.logEnd();
        assertThat(log.durableEnd()).isEqualTo(end);
        disk.crash(new Random(1));
        restart();
        assertThat(log.logEnd()).isEqualTo(end);
        assertThat(isTrusted()).isTrue();
    }

    private void restartWithReserve(int bytes) {
        settings = new DirectorySettings("cluster", 1, settings.idWhenNew(), LogConfig.DEFAULT, bytes);
        restart();
        enableJournal();
        commit(log);
    }

    private void commitLarge() {
        log.appendAsLeader(Batches.ofBytes(LARGE_BYTES), 0, 10);
        commit(log);
    }

    @Test
    void staleEntriesDoNotUndoATruncation() {
        String recycled = recycle();
        var stale = new ArrayList<JournalEntry>();
        JournalReader.read(disk, recycled, FIRST, (entry, data) -> stale.add(entry));
        assertThat(stale).hasSize(COMMITS);
        log.truncateTo(1);
        commit(log);
        commit(log);
        disk.crash(new Random(1));
        restart();

        assertThat(log.logEnd()).isEqualTo(3);
        assertThat(isTrusted()).isTrue();
    }

    @Test
    void aPowerLossDuringAnOverwriteKeepsEarlierCommits() {
        for (int seed = 0; seed < 30; seed++) {
            recycle();
            commit(log);
            long acknowledged = log.durableEnd();
            IntStream.range(0, 20).forEach(i -> log.appendAsLeader(Batches.at(1), 0, 10));
            var random = new Random(seed);
            log.appendAsLeader(Batches.at(1), 0, 10);
            var task = log.beginCommit();
            assertThat(task.tryJournal()).isTrue();
            disk.failPowerAfter(2, () -> disk.crash(random)); // the write takes two operations
            assertThat(losesPower(directory::completeRecovery)).isTrue();
            restart();

            assertThat(log.logEnd()).as("seed %d", seed).isGreaterThanOrEqualTo(acknowledged);
            assertThat(isTrusted()).as("seed %d", seed).isTrue();
        }
    }

    @Test
    void anInvalidLastEntryOfARolledFileIsCorruptionNotATornWrite() {
        commit(log);
        directory.beginShutdown();
        directory.trimJournal();
        disk.flipBit(journal(), 0, 0);
        restart();

        assertThat(isTrusted()).isFalse();
    }

    @Test
    void theUpgradeFromLevel5SurvivesAPowerLossAtEveryStep() {
        boolean interrupted = true;
        for (int step = 0; interrupted; step++) {
            disk = new SimulatedDisk("/data");
            restart();
            directory.recordIncarnation(new IncarnationId(new UUID(1, 1)));
            directory.enableCommitJournal();
            directory.checkpoint();
            IntStream.range(0, 3).forEach(i -> commit(log));
            assertThat(journalFiles()).containsExactly(CommitJournal.fileName(1));

            enableJournal();
            var random = new Random(step);
            disk.failPowerAfter(step, () -> disk.crash(random));
            interrupted = losesPower(directory::checkpoint);
            restart();
            assertThat(log.logEnd()).as("step %d", step).isEqualTo(3);
            assertThat(isTrusted()).as("step %d", step).isTrue();
        }
        assertThat(journalFiles()).containsExactly(journal());
    }

    @Test
    void aFullCopyOnWriteDiskDelaysTheCommit() {
        commit(log);
        overwritesNeedSpace = true;
        disk.limitFreeBytes(2L * BATCH_BYTES);
        commit(log);
        commit(log);
        assertThat(log.durableEnd()).isEqualTo(2);

        disk.limitFreeBytes(1 << 20);
        commit(log);
        assertThat(log.durableEnd()).isEqualTo(5);
        losePageCache();
        restart();
        assertThat(log.logEnd()).isEqualTo(5);
    }

    @Test
    void aLogIsCreatedOnAFullCopyOnWriteDisk() {
        settings = new DirectorySettings("cluster", 1, settings.idWhenNew(), LogConfig.DEFAULT, 1 << 16);
        restart();
        enableJournal();
        commit(log);
        var created = new PartitionId(PARTITION.topic(), 1);
        directory.create(Map.of(created, "orders"));
        overwritesNeedSpace = true;
        disk.limitFreeBytes(2L * BATCH_BYTES);
        commit(log);
        assertThat(log.durableEnd()).isEqualTo(2);

        directory.openLog(created);

        assertThat(directory.health().isOffline()).isFalse();
    }

    @Test
    void theNextFileReusesTheWriteBuffer() {
        commit(log);
        var first = lastWritten;
        directory.trimJournal();
        commit(log);

        assertThat(JournalEntry.read(first, 0, FIRST + 1, 0)).isNotNull();
    }

    /** A version that does not know the marker reads it as the generation, and the rest as whole logs. */
    @Test
    void olderVersionsCannotParseTheCheckpoint() {
        int logBytes = CheckpointContents.PARTITION_BYTES + 3 * Long.BYTES;
        var replayFrom = new TreeMap<PartitionId, Long>();
        for (int logs = 0; logs < logBytes; logs++) {
            var state = new JournalState(FIRST, FIRST, replayFrom, List.of(0L));
            int bytes =
                    new CheckpointContents(1, new TreeMap<>(), state).encode().remaining();
            assertThat((bytes - Long.BYTES) % logBytes).as("%d logs", logs).isNotZero();
            replayFrom.put(new PartitionId(PARTITION.topic(), logs), 1L);
        }
    }

    @Test
    void trimsShrinkAndThenReleaseTheFilesOfAnIdleJournal() {
        recycle();
        commit(log);
        directory.trimJournal();
        assertThat(disk.seen().size(CommitJournal.SPARE)).isEqualTo(Disk.BLOCK_BYTES);

        directory.trimJournal();
        assertThat(journalFiles()).singleElement().matches(name -> disk.seen().size(name) == 0);
    }

    @Test
    void lowSpaceReleasesThePreallocatedFiles() {
        settings = new DirectorySettings("cluster", 1, settings.idWhenNew(), LogConfig.DEFAULT, 1 << 16);
        restart();
        recycle();
        commit(log);
        disk.limitFreeBytes(1 << 10);
        directory.space().refresh();
        directory.checkpoint();

        assertThat(journalFiles()).singleElement().matches(name -> disk.seen().size(name) == 0);
    }

    @Test
    void dumpLogIgnoresStaleEntries() {
        String recycled = recycle();
        commit(log);
        var shown = new ArrayList<DumpEntry>();

        assertThat(new LogDump(disk, false, shown::add).dump(recycled)).isNull();
        assertThat(shown).hasSize(1);
    }

    @Test
    void aReopenedFileOnARealDiskAcceptsAppendsInTheMiddleOfABlock(@TempDir Path root) {
        var real = FileDisk.at(root);
        real.create("file").close();
        var expected = new byte[3 << 20];
        var random = new Random(1);
        random.nextBytes(expected);
        int size = 0;
        while (size < expected.length) {
            var file = JournalFile.preallocated(real, "file", size);
            for (int i = 0; i < 8; i++) {
                int length = Math.min(expected.length - size, random.nextInt(1 << random.nextInt(21)));
                assertThat(file.append(ByteBuffer.wrap(expected, size, length))).isTrue();
                size += length;
            }
            file.sync();
            file.truncate(size);
            file.close();
        }

        assertThat(root.resolve("file")).hasBinaryContent(expected);
    }

    /** Fills a journal file, then trims twice so that it is reused as the active file. Returns its new name. */
    private String recycle() {
        enableJournal();
        IntStream.range(0, COMMITS).forEach(i -> commit(log));
        directory.trimJournal();
        commit(log);
        directory.trimJournal();
        return journalFiles().get(0);
    }

    private List<String> journalFiles() {
        return disk.list("").stream().filter(name -> name.contains("journal")).toList();
    }
}
