package io.flotilla.broker.log.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.log.Batches;
import io.flotilla.broker.log.LogConfig;
import io.flotilla.broker.log.PartitionLog;
import io.flotilla.broker.log.file.LogFileNames;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directed cases; {@link LogDirectoryModelTest} crashes the journal at every step. */
class CommitJournalTest {
    private static final DirectorySettings SETTINGS =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final String JOURNAL = CommitJournal.fileName(1);
    private static final int BATCH_BYTES = Batches.at(1).remaining();
    private static final int ENTRY_BYTES = JournalEntry.HEADER_BYTES + BATCH_BYTES;

    private final List<DiskException> failures = new ArrayList<>();
    private final Queue<Runnable> flushes = new ArrayDeque<>();
    private SimulatedDisk disk = new SimulatedDisk("/data");
    private LogDirectory directory;
    private PartitionLog log;

    /** The first batch is committed in the old format. */
    @BeforeEach
    void upgrade() {
        restart();
        directory.recordIncarnation(new IncarnationId(new UUID(1, 1)));
        commit(log);
        directory.checkpoint();
        assertThat(disk.list("")).contains(RecoveryPointJournal.FILE).doesNotContain(JOURNAL);
        directory.enableCommitJournal();
        directory.checkpoint();
        assertThat(disk.list("")).contains(JOURNAL).doesNotContain(RecoveryPointJournal.FILE);
    }

    @AfterEach
    void theDirectoryStaysOnline() {
        assertThat(failures).isEmpty();
    }

    @Test
    void oneFsyncCommitsAllLogs() {
        var logs = IntStream.rangeClosed(1, 50)
                .mapToObj(index -> open(new PartitionId(PARTITION.topic(), index)))
                .toArray(PartitionLog[]::new);
        commit(logs);
        commit(logs);

        var syncedBefore = new ArrayList<Long>();
        JournalReader.read(disk, JOURNAL, 1, (entry, data) -> {
            if (entry.length() > 0) {
                syncedBefore.add(entry.syncedBytes());
            }
        });
        assertThat(syncedBefore).hasSize(50).containsOnly(syncedBefore.get(0));
        assertThat(logs)
                .allMatch(each -> each.durableEnd() == 2 && disk.stored().size(segment(each)) == BATCH_BYTES);
    }

    @Test
    void aJournalLargerThanTheReadBufferIsReplayed() {
        int batches = 0;
        while (disk.seen().size(JOURNAL) < 9 << 20) {
            IntStream.range(0, 999).forEach(i -> log.appendAsLeader(Batches.at(1), 0, 10));
            commit(log);
            batches += 1_000;
        }
        losePageCache();
        restart();

        assertThat(log.logEnd()).isEqualTo(1 + batches);
    }

    @Test
    void aTornEntryIsNotCorruption() {
        commit(log);
        commit(log);
        losePageCache();
        var whole = disk;
        for (int size = ENTRY_BYTES; size < 2 * ENTRY_BYTES; size++) {
            disk = whole.copy();
            try (var file = disk.open(JOURNAL)) {
                file.truncate(size);
            }
            restart();
            assertThat(log.logEnd()).isEqualTo(2);
            assertThat(isTrusted()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCorruptEntryIsNotATornTailOnceACommitOrCheckpointFollowsIt(boolean checkpoint) {
        commit(log);
        if (checkpoint) {
            directory.checkpoint();
        } else {
            commit(log);
        }
        losePageCache();
        var whole = disk;
        for (int position = 0; position < ENTRY_BYTES; position++) {
            disk = whole.copy();
            disk.flipBit(JOURNAL, position, position % 8);
            restart();
            assertThat(isTrusted()).as("byte %d", position).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eitherCopyOfTheDataIsEnough(boolean inJournal) {
        commit(log);
        commit(log);
        disk = disk.copy();
        disk.flipBit(inJournal ? JOURNAL : segment(log), inJournal ? ENTRY_BYTES - 1 : 2 * BATCH_BYTES - 1, 0);
        restart();

        assertThat(log.logEnd()).isEqualTo(3);
        assertThat(isTrusted()).isTrue();
    }

    @Test
    void aMissingJournalKeepsTheRecordsButNotTheTrust() {
        commit(log);
        disk.delete(JOURNAL);
        restart();

        assertThat(log.logEnd()).isEqualTo(2);
        assertThat(isTrusted()).isFalse();
    }

    @Test
    void replayRewritesBytesThatAFailedFsyncLeftInThePageCache() {
        commit(log);
        disk.failNextSync();
        try (var file = disk.open(segment(log))) {
            assertThatThrownBy(file::sync).isInstanceOf(DiskException.class);
        }
        restart();

        assertThat(disk.stored().size(segment(log))).isEqualTo(2 * BATCH_BYTES);
    }

    @Test
    void aFailedReplayTakesTheDirectoryOfflineAndLosesNothing() {
        commit(log);
        losePageCache();
        disk.limitFreeBytes(0);
        assertThatThrownBy(this::restart).hasMessageContaining("do not delete");
        assertThat(directory.health().isOffline()).isTrue();

        failures.clear();
        disk.limitFreeBytes(1 << 20);
        directory.close();
        restart();
        assertThat(log.logEnd()).isEqualTo(2);
    }

    @Test
    void theJournalOfACorruptCheckpointIsKept() {
        commit(log);
        disk.flipBit(OffsetCheckpoint.FILE, 9, 0);
        restart();

        assertThat(disk.contentOf(JOURNAL + ".damaged-1")).hasSize(ENTRY_BYTES);
        assertThat(isTrusted()).isFalse();
    }

    @Test
    void anAbortedTrimKeepsTheJournal() {
        commit(log);
        directory.beginShutdown();
        directory.trimJournal();
        losePageCache();
        restart();

        assertThat(log.logEnd()).isEqualTo(2);
    }

    @Test
    void aFullDiskDelaysTheCommit() {
        disk.limitFreeBytes(BATCH_BYTES + 10);
        commit(log);
        assertThat(log.durableEnd()).isEqualTo(1);

        disk.limitFreeBytes(1 << 20);
        commit(log);
        losePageCache();
        restart();
        assertThat(log.logEnd()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkpointsAndACleanShutdownEmptyTheJournal(boolean shutdown) {
        commit(log);
        if (shutdown) {
            directory.close();
        } else {
            IntStream.range(0, 12).forEach(i -> directory.checkpoint());
        }

        assertThat(disk.exists(JOURNAL)).isFalse();
        assertThat(disk.contentOf(CommitJournal.fileName(2))).isEmpty();
        assertThat(disk.stored().size(segment(log))).isEqualTo(2 * BATCH_BYTES);
    }

    private boolean isTrusted() {
        return log.corruption() == null && !directory.incarnations().isEmpty();
    }

    private void commit(PartitionLog... logs) {
        for (var each : logs) {
            each.appendAsLeader(Batches.at(1), 0, 10);
            directory.flusher().submit(each.beginCommit(), each::completeSync);
        }
        flushes.remove().run();
    }

    private void losePageCache() {
        try (var file = disk.open(segment(log))) {
            assertThat(file.size()).isGreaterThan(disk.stored().size(segment(log)));
            file.truncate(disk.stored().size(segment(log)));
        }
    }

    private void restart() {
        disk.kill();
        directory = LogDirectory.open(disk, SETTINGS, flushes::add, failures::add);
        log = open(PARTITION);
    }

    private PartitionLog open(PartitionId partition) {
        directory.create(Map.of(partition, "orders"));
        return directory.openLog(partition);
    }

    private static String segment(PartitionLog log) {
        return log.folder() + "/" + LogFileNames.name(0, LogFileNames.SEGMENT);
    }
}
