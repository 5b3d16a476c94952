package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Specific scenarios; {@link LogDirectoryModelTest} covers crashes at random steps. */
class CommitJournalTest {
    static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    static final int BATCH_BYTES = Batches.at(1).remaining();
    private static final PartitionId SECRET = new PartitionId(new TopicId(new UUID(6, 6)), 0);
    private static final String SECRET_TEXT = "a card number";
    private static final int ENTRY_BYTES = JournalEntry.HEADER_BYTES + BATCH_BYTES;

    private final List<DiskException> failures = new ArrayList<>();
    private final Queue<Runnable> flushes = new ArrayDeque<>();
    DirectorySettings settings =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);
    SimulatedDisk disk = new SimulatedDisk("/data");
    LogDirectory directory;
    PartitionLog log;

    long firstFile() {
        return 1;
    }

    void enableJournal() {
        directory.enableCommitJournal();
    }

    Disk wrap(Disk plain) {
        return plain;
    }

    String journal() {
        return CommitJournal.fileName(firstFile());
    }

    /** Commits one batch with the recovery point journal, then upgrades to the commit journal. */
    @BeforeEach
    void upgrade() {
        restart();
        directory.recordIncarnation(new IncarnationId(new UUID(1, 1)));
        commit(log);
        directory.checkpoint();
        assertThat(disk.list("")).contains(RecoveryPointJournal.FILE).doesNotContain(journal());
        enableJournal();
        directory.checkpoint();
        assertThat(disk.list("")).contains(journal()).doesNotContain(RecoveryPointJournal.FILE);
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
        JournalReader.read(disk, journal(), firstFile(), (entry, data) -> {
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
        while (disk.seen().size(journal()) < 9 << 20) {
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
            try (var file = disk.open(journal())) {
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
            disk.flipBit(journal(), position, position % 8);
            restart();
            assertThat(isTrusted()).as("byte %d", position).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void dataSurvivesCorruptionOfEitherTheJournalOrTheSegment(boolean inJournal) {
        commit(log);
        commit(log);
        disk = disk.copy();
        disk.flipBit(inJournal ? journal() : segment(log), inJournal ? ENTRY_BYTES - 1 : 2 * BATCH_BYTES - 1, 0);
        restart();

        assertThat(log.logEnd()).isEqualTo(3);
        assertThat(isTrusted()).isTrue();
    }

    @Test
    void missingJournalKeepsTheRecordsButErasesTheDirectorysIncarnations() {
        commit(log);
        disk.delete(journal());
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
    void theJournalIsKeptUnderAnotherNameIfTheCheckpointIsCorrupt() {
        commit(log);
        byte[] entries = disk.contentOf(journal());
        disk.flipBit(OffsetCheckpoint.FILE, 9, 0);
        restart();

        assertThat(disk.contentOf(journal() + ".damaged-1")).isNotEmpty().isEqualTo(entries);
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
    void aCommitSurvivesAPowerLoss() {
        for (int seed = 0; seed < 20; seed++) {
            commit(log);
            long committed = log.durableEnd();

            disk.crash(new Random(seed));
            restart();

            assertThat(log.logEnd()).as("seed %d", seed).isEqualTo(committed);
        }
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

        assertThat(disk.exists(journal())).isFalse();
        assertThat(disk.contentOf(CommitJournal.fileName(firstFile() + 1))).isEmpty();
        assertThat(disk.stored().size(segment(log))).isEqualTo(2 * BATCH_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, false", "2, false", "0, true", "1, true", "2, true"})
    void recordsOfADeletedLogLeaveTheJournalAtTheNextCheckpoint(int trimsBefore, boolean restart) {
        commitSecrets();
        for (int i = 0; i < trimsBefore; i++) {
            commit(log);
            directory.trimJournal();
        }

        directory.delete(List.of(SECRET));
        if (restart) {
            restart();
        }
        directory.checkpoint();

        assertThat(filesWithSecrets("")).isEmpty();
        disk.crash(new Random(1));
        assertThat(filesWithSecrets("")).isEmpty();
    }

    @Test
    void recordsLeaveTheJournalWithinThreeTrimsBesideASlowWriter() {
        commitSecrets();

        for (int i = 0; i < 3; i++) {
            IntStream.range(0, Disk.BLOCK_BYTES / ENTRY_BYTES).forEach(entry -> commit(log));
            directory.trimJournal();
        }

        assertThat(filesWithSecrets("")).singleElement().asString().endsWith(LogFileNames.SEGMENT);
    }

    @Test
    void aPowerLossAtAnyStepOfAnErasureLosesNoOtherRecordAndTheNextStartFinishesIt() {
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            for (int seed = 0; seed < 4; seed++) {
                enableJournal();
                commitSecrets();
                directory.trimJournal();
                commit(directory.openLogs().get(SECRET), log);
                long acknowledged = log.durableEnd();

                disk.failPowerAfter(operations, () -> {});
                finished = !losesPower(() -> {
                    directory.delete(List.of(SECRET));
                    directory.checkpoint();
                });
                disk.crash(new Random(seed));
                restart();
                directory.delete(List.of(SECRET)); // no effect if the deletion was recorded
                directory.checkpoint();

                assertThat(log.logEnd())
                        .as("step %d, seed %d", operations, seed)
                        .isEqualTo(acknowledged);
                assertThat(isTrusted()).as("step %d, seed %d", operations, seed).isTrue();
                assertThat(filesWithSecrets(""))
                        .as("step %d, seed %d", operations, seed)
                        .isEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "orders"})
    void aPurgeErasesDeletedRecordsAtOnceAndKeepsTheOthers(String topic) {
        var secrets = commitSecrets();
        commit(log);
        secrets.advanceLogStart(secrets.logEnd());

        assertThat(directory.eraseRemovedRecords(topic)).isTrue();

        assertThat(filesWithSecrets("")).isEmpty();
        for (int seed = 0; seed < 5; seed++) {
            disk.crash(new Random(seed));
            assertThat(filesWithSecrets("")).isEmpty();
        }
        restart();
        assertThat(log.logEnd()).isEqualTo(2);
        assertThat(open(SECRET).corruption()).isNull();
    }

    @Test
    void aPurgeIsIncompleteWhileADeletedSegmentAwaitsItsFlush() {
        var secrets = commitSecrets();
        secrets.appendAsLeader(Batches.at(1), 0, 10);
        secrets.advanceLogStart(secrets.logEnd());
        assertThat(directory.eraseRemovedRecords("orders")).isFalse();

        commit(secrets);

        assertThat(directory.eraseRemovedRecords("orders")).isTrue();
        assertThat(filesWithSecrets("")).isEmpty();
    }

    @Test
    void aPurgeIsIncompleteIfAShutdownAbortsIt() {
        commitSecrets();
        commit(log);
        directory.delete(List.of(SECRET));
        directory.beginShutdown();

        assertThat(directory.eraseRemovedRecords("")).isFalse();

        directory.close();
        assertThat(filesWithSecrets("")).isEmpty();
    }

    @Test
    void aPurgeNamesTheCopiesThatWereSetAside() {
        commitSecrets();
        String copy = directory.replaceLost(SECRET, "orders").orElseThrow();
        directory.delete(List.of(SECRET));

        assertThat(directory.eraseRemovedRecords("order")).isTrue();
        assertThatThrownBy(() -> directory.eraseRemovedRecords("orders")).hasMessageContaining(copy);

        disk.create(journal() + ".damaged-1").close();
        assertThatThrownBy(() -> directory.eraseRemovedRecords("order")).hasMessageContaining(".journal.damaged-1");
    }

    /** Commits more than a block of records with {@link #SECRET_TEXT} to a log of their own. */
    private PartitionLog commitSecrets() {
        var secrets = open(SECRET);
        for (int i = 0; i < 40; i++) {
            var batch =
                    new RecordBatchBuilder(Codec.NONE, 0).add(1, null, SECRET_TEXT.getBytes(StandardCharsets.UTF_8));
            secrets.appendAsLeader(batch.build(), 0, 10);
            commit(secrets);
        }
        assertThat(filesWithSecrets("")).anyMatch(name -> name.endsWith(CommitJournal.SUFFIX));
        return secrets;
    }

    private List<String> filesWithSecrets(String folder) {
        var found = new ArrayList<String>();
        for (String name : disk.list(folder)) {
            String path = folder.isEmpty() ? name : folder + "/" + name;
            if (disk.isDirectory(path)) {
                found.addAll(filesWithSecrets(path));
            } else if (new String(disk.contentOf(path), StandardCharsets.ISO_8859_1).contains(SECRET_TEXT)) {
                found.add(path);
            }
        }
        return found;
    }

    boolean losesPower(Runnable work) {
        try {
            work.run();
            return false;
        } catch (PowerLostError e) {
            return true;
        } finally {
            disk.restorePower();
        }
    }

    boolean isTrusted() {
        return log.corruption() == null && !directory.incarnations().isEmpty();
    }

    void commit(PartitionLog... logs) {
        for (var each : logs) {
            each.appendAsLeader(Batches.at(1), 0, 10);
            directory.flusher().submit(each.beginCommit(), each::completeSync);
        }
        while (!flushes.isEmpty()) {
            flushes.remove().run();
        }
    }

    void losePageCache() {
        try (var file = disk.open(segment(log))) {
            assertThat(file.size()).isGreaterThan(disk.stored().size(segment(log)));
            file.truncate(disk.stored().size(segment(log)));
        }
    }

    void restart() {
        disk.kill();
        directory = LogDirectory.open(wrap(disk), settings, flushes::add, failures::add);
        log = open(PARTITION);
    }

    PartitionLog open(PartitionId partition) {
        directory.create(Map.of(partition, "orders"));
        return directory.openLog(partition);
    }

    private static String segment(PartitionLog log) {
        return log.folder() + "/" + LogFileNames.name(0, LogFileNames.SEGMENT);
    }
}
