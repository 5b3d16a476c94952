package io.flotilla.broker.storage.directory;

import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_COMPACTION_CHANGE;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_DELETE_RECORDS;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_RETENTION_CHANGE;
import static io.flotilla.proto.v1.TrashCause.TRASH_CAUSE_TOPIC_DELETION;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.trash.LogTrash;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.proto.internal.v1.StoredLimits;
import io.flotilla.proto.v1.TrashCause;
import io.flotilla.proto.v1.TrashEntry;
import io.flotilla.proto.v1.TrashMove;
import io.flotilla.proto.v1.TrashedLog;
import io.flotilla.proto.v1.TrashedTopic;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The trash of a log directory under time, lack of space, and power loss. */
class DirectoryTrashTest {
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final int RESERVE_BYTES = 10_000;
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final TrashedTopic TOPIC = TrashedTopic.newBuilder()
            .setName("orders")
            .setId(ByteString.copyFrom(ID.topic().bytes()))
            .build();

    private final ManualClock clock = new ManualClock();
    private final List<DiskException> failures = new ArrayList<>();
    private SimulatedDisk disk = new SimulatedDisk("/data");
    private long retentionMs = DAY_MS;
    private LogDirectory directory = open(disk);
    private PartitionLog log = createLog();

    private LogDirectory open(Disk on) {
        var settings = new DirectorySettings("c", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL, RESERVE_BYTES);
        var opened = LogDirectory.open(on, settings, Runnable::run, failures::add);
        opened.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs));
        return opened;
    }

    private PartitionLog createLog() {
        directory.create(Map.of(ID, "orders"));
        setRetention(7 * DAY_MS);
        directory.checkpoint();
        return directory.openLog(ID);
    }

    private void setRetention(long ms) {
        var limits = StoredLimits.newBuilder().setRetentionMs(ms).setRetentionBytes(-1);
        directory.trash().topics().update(TOPIC, limits.build(), clock.wallMs(), retentionMs);
    }

    private void crashAndReopen(long seed) {
        disk.crash(new Random(seed));
        disk.restorePower();
        directory = open(disk);
        log = directory.openLog(ID);
    }

    /** Appends batches of one record and 600 bytes, three to a segment, and fsyncs them. */
    private void append(int count) {
        for (int i = 0; i < count; i++) {
            directory
                    .space()
                    .onAppended(log.appendAsLeader(Batches.ofBytes(500), 0, clock.wallMs())
                            .bytes());
        }
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
        log.updateHighWatermark(log.logEnd());
    }

    private void deleteBelow(long offset) {
        removeBelow(offset, TRASH_CAUSE_DELETE_RECORDS);
    }

    private void removeBelow(long offset, TrashCause cause) {
        log.trashBelow(new TrashMark(offset, cause));
        directory.checkpoint(); // may come at any time
        log.pendingDeletion().markDeleted(0);
        log.pendingDeletion().deleteMarked(0, true);
    }

    /** Deletes another topic, whose partitions have that many records each. */
    private void deleteTopic(String name, int partitions, int records) {
        deleteTopic(TrashedTopic.newBuilder().setName(name), partitions, records);
    }

    private void deleteTopic(TrashedTopic.Builder topic, int partitions, int records) {
        String name = topic.getName();
        var id = new TopicId(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
        topic.setId(ByteString.copyFrom(id.bytes()));
        String segment = name + "/" + LogFileNames.name(0, LogFileNames.SEGMENT);
        disk.createDirectory(name);
        ChecksummedFile.replace(disk, segment, ByteBuffer.allocate(600 * records));
        List<Trash.Source> sources = IntStream.range(0, partitions)
                .mapToObj(partition -> TrashedLog.newBuilder()
                        .setPartition(partition)
                        .setEndOffset(records)
                        .setLogEndOffset(records)
                        .setLastEpoch(records == 0 ? -1 : 0)
                        .setInSync(true))
                .map(range -> new Trash.Source(name, range.build(), this))
                .toList();
        directory.trash().keep(topic.build(), TRASH_CAUSE_TOPIC_DELETION, sources);
        disk.delete(segment);
        disk.delete(name);
    }

    private List<String> keptTopics() {
        return directory.trash().entries().values().stream()
                .filter(entry -> entry.getLogsList().stream().anyMatch(range -> range.getSegmentsCount() > 0))
                .map(entry -> entry.getTopic().getName())
                .toList();
    }

    private long trashFiles() {
        return disk.list(Trash.FOLDER).stream()
                .map(name -> Trash.FOLDER + "/" + name)
                .mapToLong(path -> disk.isDirectory(path) ? 1 + disk.list(path).size() : 1)
                .sum();
    }

    /** The offsets of the log that can be read from the trash. */
    private List<Long> kept() {
        List<Long> offsets = new ArrayList<>();
        directory.trash().entries().forEach((number, entry) -> {
            if (!entry.getTopic().equals(TOPIC)) {
                return;
            }
            var range = entry.getLogs(0);
            for (var segment : range.getSegmentsList()) {
                var bytes = directory.trash().read(number, 0, segment.getBaseOffset(), 0, 1 << 20);
                for (var batch : BatchRegion.of(bytes.orElseThrow().limit((int) segment.getSizeBytes()))) {
                    if (batch.baseOffset() >= range.getStartOffset() && batch.baseOffset() < range.getEndOffset()) {
                        offsets.add(batch.baseOffset());
                    }
                }
            }
        });
        return offsets;
    }

    private static List<Long> offsets(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @Test
    @Tag("system")
    void powerLossAtAnyStepLeavesEveryRecordInTheLogOrInTheTrash() {
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            for (int seed = 0; seed < 5; seed++) {
                disk = new SimulatedDisk("/data");
                directory = open(disk);
                log = createLog();
                append(12);
                disk.failPowerAfter(operations, () -> {});
                try {
                    deleteBelow(4);
                    deleteBelow(12);
                    finished = true;
                } catch (PowerLostError expected) {
                    assertThat(finished).isFalse();
                }
                crashAndReopen(seed);

                assertThat(log.corruption()).isNull();
                assertThat(kept())
                        .as("after %d operations, seed %d", operations, seed)
                        .containsAll(offsets(0, log.logStart()));
            }
        }
        assertThat(kept()).isEqualTo(offsets(0, 12));
    }

    @Test
    void ordinaryExpiryBypassesIt() {
        append(6);

        log.advanceLogStart(6);
        log.pendingDeletion().markDeleted(0);

        assertThat(directory.trash().entries()).isEmpty();
    }

    @Test
    void entryExpiresADayAfterItsRemovalWhateverFollowsAndAcrossRestarts() {
        append(9);
        deleteBelow(3);
        clock.passMs(2 * HOUR_MS);
        deleteBelow(6);
        crashAndReopen(1);

        clock.passMs(22 * HOUR_MS - 1);
        directory.releaseUnusedResources(0);
        assertThat(kept()).isEqualTo(offsets(0, 6));

        clock.passMs(1);
        directory.releaseUnusedResources(0);
        assertThat(kept()).isEqualTo(offsets(3, 6));
    }

    @Test
    void oldestEntryGoesFirstAtSeventyPercentAndLeavesANote() {
        append(120);
        removeBelow(60, TRASH_CAUSE_RETENTION_CHANGE);
        clock.passMs(2 * HOUR_MS);
        removeBelow(120, TRASH_CAUSE_RETENTION_CHANGE);

        disk.limitFreeBytes(disk.usedBytes() * 31 / 69);
        directory.space().refresh();
        assertThat(kept()).isEqualTo(offsets(0, 120));

        disk.limitFreeBytes(disk.usedBytes() * 29 / 71);
        directory.space().refresh();
        crashAndReopen(1);
        assertThat(kept()).isEqualTo(offsets(60, 120));
        assertThat(directory.trash().entries().values())
                .extracting(TrashEntry::getEvicted)
                .containsExactly(true, false);
    }

    @Test
    void hourlyRemovalsShareEntriesRatherThanDisplaceTheFirst() {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 10));
        for (int hour = 0; hour < 24; hour++) {
            append(3);
            removeBelow(log.logEnd(), TRASH_CAUSE_RETENTION_CHANGE);
            clock.passMs(HOUR_MS);
        }
        assertThat(kept()).isEqualTo(offsets(0, 72));

        clock.passMs(11 * HOUR_MS);
        directory.releaseUnusedResources(0);
        assertThat(kept()).as("the last removal, after half a day").contains(71L);

        clock.passMs(12 * HOUR_MS);
        directory.releaseUnusedResources(0);
        assertThat(kept()).as("a day after the last removal").isEmpty();
    }

    @Test
    void entryOverTheLimitLeavesANoteAndNotesAreBounded() {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 2));
        append(30);
        for (int start = 0; start < 30; start += 6) {
            log.advanceLogStart(start); // the gap prevents sharing
            removeBelow(start + 3, TRASH_CAUSE_COMPACTION_CHANGE);
        }
        assertThat(directory.trash().entries()).hasSize(4);
        crashAndReopen(1);

        assertThat(kept()).containsExactly(18L, 19L, 20L, 24L, 25L, 26L);
        assertThat(directory.trash().entries().values())
                .filteredOn(TrashEntry::getEvicted)
                .extracting(note -> note.getLogs(0).getStartOffset())
                .endsWith(6L, 12L);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRASH_CAUSE_DELETE_RECORDS", "TRASH_CAUSE_RETENTION_CHANGE"})
    void repeatedRemovalsDisplaceNoDeletedTopic(TrashCause cause) {
        deleteTopic("mistake", 1, 3);
        disk.limitFreeBytes(300_000);

        for (int round = 0; round < 30; round++) {
            append(30);
            directory.space().refresh();
            removeBelow(log.logEnd(), cause);
        }

        assertThat(keptTopics()).contains("mistake");
    }

    @Test
    void purgesGoBeforeAnOlderDeletedTopicAndRoutineOnesFirst() {
        deleteTopic("mistake", 1, 3);
        for (int round = 0; round < 4; round++) {
            append(30);
            deleteBelow(log.logEnd());
        }
        var once = TrashedLog.newBuilder().setEndOffset(123).setLogEndOffset(123);
        append(3);
        directory
                .trash()
                .keep(
                        TOPIC.toBuilder()
                                .setName("once")
                                .setId(ByteString.copyFrom(new byte[16]))
                                .build(),
                        TRASH_CAUSE_DELETE_RECORDS,
                        List.of(log.trash().source(once.build())));

        disk.limitFreeBytes(disk.usedBytes() * 29 / 71);
        directory.space().refresh();

        assertThat(keptTopics()).containsExactly("mistake", "once");
    }

    @Test
    void purgesDisplaceNoDeletedTopicByTheirNumber() {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 2));
        deleteTopic("mistake", 1, 3);
        append(60);

        for (int start = 0; start < 60; start += 6) {
            log.advanceLogStart(start); // the gap prevents sharing
            deleteBelow(start + 3);
        }

        assertThat(keptTopics()).contains("mistake");
    }

    @Test
    void routinePurgesAddNoFilesAndLeaveANote() {
        for (int round = 0; round < 100; round++) {
            append(1);
            deleteBelow(log.logEnd());
            clock.passMs(HOUR_MS / 10);
        }
        crashAndReopen(1);

        assertThat(trashFiles()).isLessThan(10);
        assertThat(kept()).isEqualTo(offsets(0, 3));
        TrashEntry note = directory.trash().entries().lastEntry().getValue();
        assertThat(note.getEvicted()).isTrue();
        assertThat(note.getLogs(0))
                .extracting(TrashedLog::getStartOffset, TrashedLog::getEndOffset)
                .containsExactly(3L, 100L);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRASH_CAUSE_DELETE_RECORDS", "TRASH_CAUSE_RETENTION_CHANGE"})
    void removalOpensNoSegmentOfEarlierRemovals(TrashCause cause) {
        List<String> opened = new ArrayList<>();
        directory.close();
        directory = open(new ForwardingDisk(disk) {
            @Override
            public DiskFile open(String path) {
                opened.add(path);
                return super.open(path);
            }
        });
        log = directory.openLog(ID);

        for (int round = 0; round < 50; round++) {
            append(1);
            opened.clear();
            removeBelow(log.logEnd(), cause);
        }

        assertThat(opened).filteredOn(path -> path.startsWith(Trash.FOLDER)).hasSizeLessThan(2);
    }

    @Test
    void routinePurgeListsNoFolder() {
        List<String> listed = new ArrayList<>();
        directory.close();
        directory = open(new ForwardingDisk(disk) {
            @Override
            public List<String> list(String folder) {
                listed.add(folder);
                return super.list(folder);
            }
        });
        log = directory.openLog(ID);
        append(60);

        for (int offset = 1; offset < 10; offset++) {
            listed.clear();
            log.trashBelow(new TrashMark(offset, TRASH_CAUSE_DELETE_RECORDS));
            directory.flushTrash();
        }

        assertThat(listed).isEmpty();
    }

    @Test
    void emptyTopicsTakeLittleMemoryAndDisplaceNothing() {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 40));
        deleteTopic("mistake", 1, 3);

        for (int round = 0; round < 50; round++) {
            deleteTopic("empty-" + round, 10_000, 0);
        }

        assertThat(directory.trash().entries().values().stream()
                        .mapToLong(TrashEntry::getSerializedSize)
                        .sum())
                .isLessThan(5_000);
        assertThat(keptTopics()).containsExactly("mistake");
    }

    @Test
    void logsAndSegmentsAreLimitedToo() {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 10));

        for (int round = 0; round < 8; round++) {
            deleteTopic("wide-" + round, 20, 1);
        }

        assertThat(directory.trash().entries().values().stream()
                        .mapToInt(TrashEntry::getLogsCount)
                        .sum())
                .isLessThanOrEqualTo(100);
        assertThat(keptTopics()).containsExactly("wide-6", "wide-7");
    }

    private void setRestoring(TopicId... sources) {
        directory.trash().setPolicy(new Trash.Policy(clock, topic -> retentionMs, 100, () -> Set.of(sources), true));
    }

    @Test
    void sourceOfARestoreOutlastsAFullDiskARestartAndItsExpiry() {
        append(30);
        deleteBelow(30);
        setRestoring(ID.topic());
        directory.space().refresh();
        directory.checkpoint();

        disk.limitFreeBytes(RESERVE_BYTES);
        crashAndReopen(1);
        setRestoring(ID.topic());
        directory.space().refresh();
        for (int step = 0; step < 3; step++) {
            directory.trash().room();
            clock.passMs(DAY_MS - 1);
            directory.releaseUnusedResources(0);
        }
        assertThat(kept()).isEqualTo(offsets(0, 30));

        setRestoring();
        directory.releaseUnusedResources(0);
        assertThat(kept()).isEmpty();
    }

    @Test
    void bothPartsOfACancelledMoveOutlastAFullDiskUntilTheyExpire() {
        append(12);
        deleteBelow(12);
        var move = TrashMove.newBuilder()
                .setTopicId(ByteString.copyFromUtf8("new"))
                .setEndOffset(6);
        directory.trash().release(directory.trash().entries().firstKey(), Map.of(0, move.build()));
        disk.limitFreeBytes(RESERVE_BYTES);

        deleteTopic(TrashedTopic.newBuilder().setName("incomplete").setMoving(true), 1, 6);
        directory.space().refresh();

        assertThat(keptTopics()).containsExactly("orders", "incomplete");
        clock.passMs(DAY_MS);
        directory.releaseUnusedResources(0);
        assertThat(keptTopics()).isEmpty();
    }

    @Test
    void restoreThatIsIdleForADayLetsItsSourceExpire() {
        clock.passMs(3 * DAY_MS);
        append(30);
        deleteBelow(30);
        clock.passMs(HOUR_MS);
        directory.releaseUnusedResources(0);
        setRestoring(ID.topic());

        clock.passMs(DAY_MS - 1);
        directory.releaseUnusedResources(0);
        assertThat(kept()).isEqualTo(offsets(0, 30));

        clock.passMs(1);
        directory.releaseUnusedResources(0);
        assertThat(kept()).isEmpty();
    }

    @Test
    void restoreThatIsIdleForADayCausesNoRefusedWrite() {
        retentionMs = 7 * DAY_MS;
        append(60);
        deleteBelow(60);
        setRestoring(ID.topic());
        disk.limitFreeBytes(RESERVE_BYTES / 2);
        directory.space().refresh();
        assertThat(directory.space().acceptsLeaderAppends()).isFalse();

        clock.passMs(DAY_MS);
        directory.space().refresh();

        assertThat(directory.space().acceptsLeaderAppends()).isTrue();
    }

    @Test
    void entriesFromBeforeARestoreStayUntilTheDiskIsNearlyFull() {
        deleteTopic("before", 1, 300);
        setRestoring(ID.topic());
        directory.space().refresh();
        directory.checkpoint();
        crashAndReopen(1);
        deleteTopic("after", 1, 3);

        disk.limitFreeBytes(3 * RESERVE_BYTES);
        directory.space().refresh();
        assertThat(keptTopics()).containsExactly("before");

        disk.limitFreeBytes(RESERVE_BYTES);
        directory.space().refresh();
        assertThat(keptTopics()).isEmpty();
    }

    @Test
    void powerLossDuringAReleaseKeepsWhatTheEntryNamesAndARepetitionFreesTheRest() {
        var moves = Map.of(
                0,
                TrashMove.newBuilder().setEndOffset(7).setTopicId(TOPIC.getId()).build());
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            disk = new SimulatedDisk("/data");
            directory = open(disk);
            log = createLog();
            append(12);
            deleteBelow(12);
            long number = directory.trash().entries().firstKey();
            disk.failPowerAfter(operations, () -> {});
            try {
                directory.trash().release(number, moves);
                finished = true;
            } catch (PowerLostError expected) {
                assertThat(finished).isFalse();
            }
            crashAndReopen(operations);
            assertThat(kept()).as("after %d operations", operations).isIn(offsets(0, 12), offsets(6, 12));

            directory.trash().release(number, moves);

            assertThat(kept()).isEqualTo(offsets(6, 12));
            assertThat(disk.list(Trash.FOLDER + "/" + number)).hasSize(3);
        }
    }

    @Test
    void segmentThatTheCleanerReplacedBetweenTwoRemovalsIsKeptInBothVersions() {
        disk.createDirectory("log");
        for (int removal = 0; removal < 2; removal++) {
            ChecksummedFile.replace(
                    disk, "log/" + LogFileNames.name(0, LogFileNames.SEGMENT), ByteBuffer.allocate(100 << removal));
            var range = TrashedLog.newBuilder()
                    .setStartOffset(5L * removal)
                    .setEndOffset(5L * removal + 5)
                    .setLogEndOffset(10);
            directory
                    .trash()
                    .keep(TOPIC, TRASH_CAUSE_DELETE_RECORDS, List.of(new Trash.Source("log", range.build(), this)));
        }

        assertThat(directory.trash().sizeBytes()).isGreaterThanOrEqualTo(300);
    }

    @Test
    void purgeIncludesARemovalThatHasNotReachedTheTrash() {
        append(6);
        log.trashBelow(new TrashMark(6, TRASH_CAUSE_DELETE_RECORDS));

        directory.flushTrash();
        directory.trash().purge(entry -> true);
        log.pendingDeletion().markDeleted(0);

        assertThat(kept()).isEmpty();
    }

    @Test
    void writesBetweenTwoPollsAreRefusedOnlyOnceTheTrashIsEmpty() {
        disk.limitFreeBytes(200_000);
        directory.space().refresh();
        append(150);
        deleteBelow(150);
        assertThat(kept()).hasSize(150);

        while (directory.space().acceptsLeaderAppends()) {
            append(1);
        }

        assertThat(kept()).isEmpty();
        assertThat(disk.list(Trash.FOLDER)).containsExactly("topics");
        assertThat(log.view().sizeBytes()).isGreaterThan(150_000);
    }

    @Test
    void deletionOnAFullDiskFreesItsSpaceAndAPurgeNeedsNone() {
        append(60);
        deleteBelow(30);
        disk.limitFreeBytes(0);

        assertThat(directory.trash().purge(entry -> true)).isOne();
        disk.limitFreeBytes(0);
        deleteBelow(60);

        assertThat(disk.freeBytes()).isGreaterThan(RESERVE_BYTES);
        assertThat(directory.trash().entries().values())
                .extracting(TrashEntry::getEvicted)
                .containsExactly(true);
        assertThat(failures).isEmpty();
    }

    @Test
    void purgeSurvivesAPowerLoss() {
        for (int seed = 0; seed < 5; seed++) {
            append(6);
            deleteBelow(log.logEnd());

            directory.trash().purge(entry -> true);
            crashAndReopen(seed);

            assertThat(disk.list(Trash.FOLDER)).containsExactly("topics");
        }
    }

    @Test
    void fileSystemWithoutHardLinksStillDeletes() {
        directory.close();
        directory = open(new ForwardingDisk(disk) {
            @Override
            public void link(String existing, String link) {
                throw new DiskException(DiskException.Kind.IO, "operation not permitted");
            }
        });
        log = directory.openLog(ID);
        append(6);

        deleteBelow(6);

        assertThat(log.pendingDeletion().checkpointedStart()).isEqualTo(6);
        assertThat(directory.trash().entries().values())
                .extracting(TrashEntry::getEvicted)
                .containsExactly(true);
        assertThat(failures).isEmpty();
    }

    @Test
    void tighteningWhileTheBrokerWasDownCountsForADay() {
        append(3);
        crashAndReopen(1);
        clock.passMs(HOUR_MS);

        setRetention(1_000);
        setRetention(7);
        assertThat(log.trash().earlierLimits())
                .map(LogTrash.Limits::retentionMs)
                .hasValue(7 * DAY_MS);
        assertThat(log.ordinaryStartOffset(3, 1)).isZero();

        clock.passMs(DAY_MS);
        assertThat(log.ordinaryStartOffset(3, 1)).isEqualTo(3);
    }

    @Test
    void directoryWithoutSuchATopicGetsNoFile() {
        var other = new SimulatedDisk("/other");
        directory = open(other);
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        append(6);

        deleteBelow(6);
        directory.close();

        assertThat(other.exists(Trash.FOLDER)).isFalse();
    }
}
