package io.flotilla.broker.storage.trash;

import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_DELETE_RECORDS;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_RETENTION_CHANGE;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_TOPIC_DELETION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.TopicId;
import io.flotilla.proto.internal.v1.StoredLimits;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashRoom;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedSegment;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a trash keeps, evicts and stores. Its segments have ten offsets each. */
class TrashTest {
    private static final long DAY_MS = 86_400_000;
    private static final int RESERVE_BYTES = 1_000;
    private static final int SEGMENT_BYTES = 10_000;

    private final ManualClock clock = new ManualClock();
    private final DirectoryHealth health = new DirectoryHealth("/data", failure -> {});
    private final Set<TopicId> restoring = new HashSet<>();
    private SimulatedDisk disk = new SimulatedDisk("/data");
    private Trash trash = load(100);

    private Trash load(int entriesMax) {
        var loaded = Trash.load(disk, health, RESERVE_BYTES);
        loaded.setPolicy(new Trash.Policy(clock, topic -> DAY_MS, entriesMax, () -> restoring, true));
        return loaded;
    }

    private void crash(long seed) {
        disk.crash(new Random(seed));
        trash = load(100);
    }

    private static TrashedTopic topic(String name) {
        return TrashedTopic.newBuilder()
                .setName(name)
                .setId(ByteString.copyFromUtf8("%16s".formatted(name)))
                .build();
    }

    /** Writes a log without an fsync, keeps a range of it, and deletes the log. */
    private void remove(String name, TrashCause cause, long start, long end, long... segments) {
        disk.createDirectory("log");
        for (long base : segments) {
            try (var file = disk.create("log/" + LogFileNames.name(base, LogFileNames.SEGMENT))) {
                file.append(ByteBuffer.allocate(SEGMENT_BYTES));
            }
        }
        var range =
                TrashedLog.newBuilder().setStartOffset(start).setEndOffset(end).setLogEndOffset(end);
        trash.keep(topic(name), cause, List.of(new Trash.Source("log", range.build(), this)));
        disk.list("log").forEach(file -> disk.delete("log/" + file));
    }

    private void deleteTopics(String... names) {
        for (String name : names) {
            remove(name, TRASH_CAUSE_TOPIC_DELETION, 0, 10, 0);
        }
    }

    private void fillTo(int percent) {
        disk.limitFreeBytes(disk.usedBytes() * (100 - percent) / percent);
    }

    /** The topic of each entry, in brackets if only a note is left. */
    private List<String> entries() {
        return trash.entries().values().stream()
                .map(entry -> (entry.getEvicted() ? "(%s)" : "%s")
                        .formatted(entry.getTopic().getName()))
                .toList();
    }

    private List<String> entriesAfterRestart() {
        trash = load(100);
        return entries();
    }

    private TrashEntry lastEntry() {
        return trash.entries().lastEntry().getValue();
    }

    @Test
    void unflushedRecordsAreDurableOnceKeptAndGoneForGoodOncePurged() {
        for (int seed = 0; seed < 30; seed++) {
            disk = new SimulatedDisk("/data");
            trash = load(100);
            deleteTopics("a");
            crash(seed);
            assertThat(entries()).as("seed %d", seed).containsExactly("a");
            long number = trash.entries().firstKey();
            assertThat(trash.read(number, 0, 0, SEGMENT_BYTES - 7, 100)).hasValue(ByteBuffer.allocate(7));

            trash.purge(entry -> true);
            crash(seed);
            assertThat(disk.list(Trash.FOLDER)).as("seed %d", seed).isEmpty();
            assertThat(trash.read(number, 0, 0, 0, 100)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 20, 10", "19, 21, 10 20", "15, 15, ''"})
    void keepsOnlyTheSegmentsThatHoldTheRange(long start, long end, String kept) {
        remove("a", TRASH_CAUSE_TOPIC_DELETION, start, end, 0, 10, 20, 30);

        assertThat(String.join(
                        " ",
                        lastEntry().getLogs(0).getSegmentsList().stream()
                                .map(TrashedSegment::getBaseOffset)
                                .map(String::valueOf)
                                .toList()))
                .isEqualTo(kept);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyLogsAreFoldedOnlyAtTheirFeatureLevelAndReadTheSame(boolean folds) {
        trash.setPolicy(new Trash.Policy(clock, topic -> DAY_MS, 100, Set::of, folds));
        var empty = TrashedLog.newBuilder().setLastEpoch(-1);
        var logs = List.of(
                empty.setPartition(3).build(),
                empty.setPartition(9).setInSync(true).build());

        trash.keep(
                topic("a"),
                TRASH_CAUSE_TOPIC_DELETION,
                logs.stream().map(log -> new Trash.Source("log", log, this)).toList());

        assertThat(lastEntry().getLogsCount()).isEqualTo(folds ? 0 : 2);
        assertThat(TrashEntries.allLogs(lastEntry())).containsExactlyInAnyOrderElementsOf(logs);
    }

    @Test
    void corruptEntryIsDeletedAtTheStart() {
        deleteTopics("a", "b");
        String folder = Trash.FOLDER + "/" + trash.entries().firstKey();
        disk.flipBit(folder + "/entry", 20, 1);

        assertThat(entriesAfterRestart()).containsExactly("b");
        assertThat(disk.exists(folder)).isFalse();
    }

    @Test
    void failedFsyncTakesTheDirectoryOfflineAndThenNothingIsDeleted() {
        deleteTopics("a");
        disk.failNextSync();
        deleteTopics("b");

        assertThat(health.isOffline()).isTrue();
        assertThatThrownBy(() -> trash.purge(entry -> true)).isInstanceOf(DiskException.class);
        assertThatThrownBy(() -> trash.release(trash.entries().firstKey(), Map.of()))
                .isInstanceOf(DiskException.class);
        assertThat(entries()).contains("a");
    }

    @Test
    void failedQueryOfTheFreeSpaceEvictsNothingAndRemovalsAreStillKept() {
        deleteTopics("a");
        var unmeasurable = new ForwardingDisk(disk) {
            @Override
            public long freeBytes() {
                throw new DiskException(DiskException.Kind.IO, "statvfs timed out");
            }
        };
        trash = Trash.load(unmeasurable, health, RESERVE_BYTES);
        trash.makeRoom();
        trash.setPolicy(new Trash.Policy(clock, topic -> DAY_MS));
        trash.makeRoom();

        deleteTopics("b");

        assertThat(entries()).containsExactly("a", "b");
    }

    @Test
    void unreadableEntryHidesNoOtherAndIsReadOnceTheDiskRecovers() {
        deleteTopics("a", "b");
        Set<String> unreadable = new HashSet<>(Set.of("trash/" + trash.entries().firstKey() + "/entry"));
        var faulty = new ForwardingDisk(disk) {
            @Override
            public DiskFile open(String path) {
                if (unreadable.contains(path)) {
                    throw new DiskException(DiskException.Kind.IO, "Input/output error");
                }
                return super.open(path);
            }
        };

        trash = Trash.load(faulty, health, RESERVE_BYTES);

        assertThat(entries()).containsExactly("b");
        assertThat(trash.loadEntries()).isFalse();
        unreadable.clear();
        assertThat(trash.loadEntries()).isTrue();
        assertThat(entries()).containsExactly("a", "b");
    }

    @Test
    void deletionGivesTheTopicsEarlierEntriesItsLastConfigs() {
        remove("a", TRASH_CAUSE_DELETE_RECORDS, 0, 10, 0);
        remove("b", TRASH_CAUSE_DELETE_RECORDS, 0, 10, 0);
        var last = topic("a").toBuilder().putConfigs("trash.retention.ms", "5").build();

        trash.onTopicDeleted(last);
        crash(1);

        assertThat(trash.entries().values()).extracting(TrashEntry::getTopic).containsExactly(last, topic("b"));
    }

    @Test
    void newEntryEvictsAnOlderOneRatherThanFindNoRoom() {
        deleteTopics("a", "b");
        disk.limitFreeBytes(2 * SEGMENT_BYTES);

        deleteTopics("c");

        assertThat(entries()).containsExactly("(a)", "b", "c");
    }

    @Test
    void repeatedRemovalsAreEvictedNewestFirstAndOnlyOnce() {
        remove("a", TRASH_CAUSE_DELETE_RECORDS, 0, 10, 0);
        remove("b", TRASH_CAUSE_DELETE_RECORDS, 0, 10, 0);
        remove("c", TRASH_CAUSE_DELETE_RECORDS, 0, 10, 0);
        for (int i = 0; i < 2; i++) {
            fillTo(71);
            trash.makeRoom();
        }

        assertThat(entriesAfterRestart()).containsExactly("a", "(b)", "(c)");
    }

    @Test
    void removalDuringARestoreIsKeptUntilTheDiskIsNearlyFull() {
        deleteTopics("a");
        restoring.add(TrashTopics.idOf(topic("a")));
        disk.limitFreeBytes(SEGMENT_BYTES + 3 * RESERVE_BYTES);

        deleteTopics("b");
        assertThat(entries()).containsExactly("a", "b");

        disk.limitFreeBytes(2 * RESERVE_BYTES);
        trash.makeRoom();
        assertThat(entries()).containsExactly("a", "b");

        disk.limitFreeBytes(2 * RESERVE_BYTES - 1);
        trash.makeRoom();
        assertThat(entries()).containsExactly("a", "(b)");
    }

    @Test
    void firstEntryLeavesADurableNoteIfThereIsNoRoom() {
        disk.limitFreeBytes(SEGMENT_BYTES + 3 * RESERVE_BYTES);

        deleteTopics("a");
        crash(1);

        assertThat(entries()).containsExactly("(a)");
    }

    @Test
    void holdOfARestoreLastsADayFromARestartHoweverOftenTheMetadataChanges() {
        deleteTopics("a");
        restoring.add(TrashTopics.idOf(topic("a")));
        clock.passMs(3 * DAY_MS);
        crash(1);

        clock.passMs(DAY_MS - 1);
        trash.expire();
        assertThat(entries()).containsExactly("a");

        trash.setPolicy(trash.policy());
        clock.passMs(1);
        trash.expire();
        assertThat(entries()).isEmpty();
    }

    @Test
    void entriesFromBeforeARestoreGoOnlyWhileTheDiskIsNearlyFull() {
        deleteTopics("a", "b", "c", "d", "e");
        trash.spareEntries();
        disk.limitFreeBytes(0);

        trash.makeRoom();

        assertThat(entriesAfterRestart()).containsExactly("(a)", "b", "c", "d", "e");
    }

    @Test
    void entriesStayAboveSeventyPercentUntilTheMetadataIsKnown() {
        deleteTopics("a", "b", "c", "d", "e");
        trash = Trash.load(disk, health, RESERVE_BYTES);
        disk.limitFreeBytes(0);

        trash.makeRoom();

        assertThat(entries()).containsExactly("(a)", "b", "c", "d", "e");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void notesAndEmptyTopicsLeaveTheDiskOnlyIfItIsNearlyFull(boolean ofBytes, boolean ofInodes) {
        deleteTopics("a");
        remove("empty", TRASH_CAUSE_TOPIC_DELETION, 0, 0);
        fillTo(71);
        trash.makeRoom();
        try (var ballast = disk.create("ballast")) {
            disk.limitFreeBytes(10 * SEGMENT_BYTES);
            ballast.append(ByteBuffer.allocate(9 * SEGMENT_BYTES));
        }
        disk.limitFreeBytes(ofBytes ? 0 : SEGMENT_BYTES);
        disk.limitFreeInodes(ofInodes ? 10 : 1_000);

        trash.makeRoom();

        assertThat(entries()).hasSize(2);
        assertThat(entriesAfterRestart()).isEqualTo(ofBytes || ofInodes ? List.of() : List.of("(a)", "empty"));
    }

    @Test
    void entryThatIsEvictedFromANearlyFullDiskDoesNotReturn() {
        deleteTopics("a");
        disk.limitFreeInodes(10);

        trash.makeRoom();

        assertThat(entries()).containsExactly("(a)");
        assertThat(disk.list(Trash.FOLDER)).isEmpty();
    }

    @Test
    void notesAreLimitedToTwiceTheEntriesOnTheDiskToo() {
        trash = load(2);
        for (String name : List.of("a", "b", "c", "d", "e")) {
            remove(name, TRASH_CAUSE_RETENTION_CHANGE, 0, 10, 0);
        }

        assertThat(entriesAfterRestart()).containsExactly("(b)", "(c)", "d", "e");
    }

    @Test
    void logsAndSegmentsMayReachTenTimesTheLimitOfEntries() {
        trash = load(1);
        remove("a", TRASH_CAUSE_TOPIC_DELETION, 0, 90, 0, 10, 20, 30, 40, 50, 60, 70, 80);
        assertThat(entries()).containsExactly("a");

        remove("b", TRASH_CAUSE_TOPIC_DELETION, 0, 80, 0, 10, 20, 30, 40, 50, 60, 70);
        assertThat(entries()).containsExactly("(a)", "b");
    }

    @Test
    void roomOfARestoreEndsWhereAnEntryWouldBeEvictedOrElseAtTheReserve() {
        deleteTopics("a");
        disk.limitFreeBytes(100_000 - disk.usedBytes());
        disk.limitFreeInodes(300);
        long free = disk.freeBytes();
        long inodes = disk.inodes().reserve();
        var room = TrashRoom.newBuilder().setSpareBytes(70_000 - disk.usedBytes());

        assertThat(trash.room().build())
                .isEqualTo(room.setMaxBytes(free - 2 * RESERVE_BYTES)
                        .setMaxInodes(300 - 2 * inodes)
                        .build());
        restoring.add(TrashTopics.idOf(topic("a")));
        assertThat(trash.room().build())
                .isEqualTo(room.setMaxBytes(free - RESERVE_BYTES)
                        .setMaxInodes(300 - inodes)
                        .build());

        trash.purge(entry -> true);
        disk.limitFreeBytes(2 * RESERVE_BYTES + 5);
        assertThat(trash.room().getSpareBytes()).isEqualTo(5);
    }

    /** The entry has offsets 5 to 29. A move is its target topic, the end that it has reached, and "!" if complete. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # cause, moves; then the last move that counts, the segments left, and whether they outlast a full disk
            TRASH_CAUSE_DELETE_RECORDS, x4,       ' 0-0',  3, false
            TRASH_CAUSE_DELETE_RECORDS, x5,       ' 0-0',  3, false
            TRASH_CAUSE_DELETE_RECORDS, x9,       x 5-9,   3, true
            TRASH_CAUSE_DELETE_RECORDS, x10,      x 5-10,  2, true
            TRASH_CAUSE_DELETE_RECORDS, x10 x29,  x 5-29,  1, true
            TRASH_CAUSE_DELETE_RECORDS, x20 x10,  x 5-20,  1, true
            TRASH_CAUSE_DELETE_RECORDS, x10 y10,  x 5-10,  2, true
            TRASH_CAUSE_DELETE_RECORDS, x10 y20,  y 10-20, 1, true
            TRASH_CAUSE_DELETE_RECORDS, x30,      x 5-30,  0, false
            TRASH_CAUSE_DELETE_RECORDS, x20 x20!, x 5-20,  1, false
            TRASH_CAUSE_TOPIC_DELETION, x20,      x 5-20,  1, true
            TRASH_CAUSE_TOPIC_DELETION, x20 x20!, x 5-20,  0, false
            """)
    void moveFreesOnlyTheSegmentsThatItHasPassed(
            TrashCause cause, String moves, String recorded, int segments, boolean outlasts) {
        remove("a", cause, 5, 30, 0, 10, 20);
        for (String step : moves.split(" ", -1)) {
            var move = TrashMove.newBuilder()
                    .setTopicId(ByteString.copyFromUtf8(step.substring(0, 1)))
                    .setEndOffset(Long.parseLong(step.replaceAll("\\D", "")))
                    .setComplete(step.endsWith("!"));
            trash.release(trash.entries().firstKey(), Map.of(0, move.build()));
        }

        TrashMove moved = lastEntry().getLogs(0).getMoved();
        assertThat(moved.getTopicId().toStringUtf8() + " " + moved.getStartOffset() + "-" + moved.getEndOffset())
                .isEqualTo(recorded);
        assertThat(trash.sizeBytes()).isEqualTo((long) segments * SEGMENT_BYTES);
        disk.limitFreeBytes(0);
        trash.makeRoom();
        assertThat(trash.sizeBytes() > 0).isEqualTo(outlasts);
    }

    @Test
    void topicsAreStoredDespiteAFailedAttemptAndSoIsTheirRemoval() {
        trash.topics().update(topic("a"), StoredLimits.getDefaultInstance(), 0, DAY_MS);
        trash.topics().update(topic("b"), StoredLimits.getDefaultInstance(), 0, DAY_MS);
        disk.failWrites(true);
        trash.checkpoint();
        disk.failWrites(false);
        trash.checkpoint();
        crash(1);

        trash.topics().retain(TrashTopics.idOf(topic("b"))::equals);
        trash.checkpoint();
        crash(1);

        assertThat(trash.topics().of(TrashTopics.idOf(topic("a")))).isEmpty();
        assertThat(trash.topics().of(TrashTopics.idOf(topic("b")))).isPresent();
    }
}
