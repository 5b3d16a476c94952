package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.Inodes;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A log directory without inodes is full, not failed. */
class DirectoryInodesTest {

    private static final PartitionId FIRST = partition(0);
    private static final PartitionId SECOND = partition(1);

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();
    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void start() {
        disk.limitFreeInodes(400);
        open(disk);
        log = create(FIRST);
        append(log, 6);
    }

    @AfterEach
    void theDirectoryStaysOnline() {
        assertThat(failures).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "999, 1000000", "1000, -1", "-1, -1"})
    void fileSystemWithoutALimitIsNeverShort(long total, long free) {
        assertThat(Inodes.reported(total, free)).isEqualTo(Inodes.UNLIMITED);
        assertThat(Inodes.UNLIMITED.areScarce()).isFalse();
    }

    @Test
    void writesStopInOrderAndResumeWithAMargin() {
        var space = directory.space();

        leaveFree(63);
        assertThat(space.acceptsLeaderAppends()).isFalse();
        assertThat(space.acceptsFollowerAppends()).isTrue();
        assertThat(space.lowSpaceMessage()).contains("/data has 63 inodes free", "reserve of 64", "df -i");
        leaveFree(Inodes.ESSENTIAL);
        assertThat(space.acceptsFollowerAppends()).isFalse();
        assertThat(space.hasRoomFor(SpaceUse.INTERNAL_FOLLOWER, 0)).isFalse();
        leaveFree(71);
        assertThat(space.acceptsLeaderAppends()).isFalse();
        leaveFree(72);
        assertThat(space.acceptsLeaderAppends()).isTrue();
    }

    @Test
    void firstAppendsBetweenTwoPollsLeaveTheEssentialInodes() {
        assertThatThrownBy(() -> {
                    for (int index = 1; index < 400; index++) {
                        append(create(partition(index)), 1);
                    }
                })
                .hasMessageContaining("inodes free");

        assertThat(disk.inodes().free()).isEqualTo(Inodes.ESSENTIAL);
    }

    @Test
    void rollIsRefusedUntilThereIsAnInode() {
        disk.limitFreeInodes(0);
        assertThatThrownBy(() -> append(log, 6))
                .isInstanceOfSatisfying(
                        DiskException.class, e -> assertThat(e.isFull()).isTrue());
        long end = log.logEnd();

        disk.limitFreeInodes(100);
        append(log, 6);

        assertThat(log.durableEnd()).isEqualTo(end + 6);
    }

    @Test
    void directoryStopsCleanlyStartsAndDeletesWithoutAnyInode() {
        leaveFree(0);
        directory.close();
        disk.limitFreeInodes(0);

        open(disk);
        assertThat(directory.hadCleanShutdown()).isTrue();
        directory.recordIncarnation(new IncarnationId(new UUID(1, 1)));
        assertThat(directory.openLog(FIRST).logEnd()).isEqualTo(6);
        create(SECOND);
        directory.delete(List.of(FIRST));

        assertThat(directory.eraseRemovedRecords("")).isTrue();
        assertThat(directory.logs()).containsExactly(SECOND);
    }

    @Test
    void deletionSucceedsAlthoughOthersTakeTheFirstInodesThatAreFreed() {
        int[] taken = {0};
        directory.close();
        open(new ForwardingDisk(disk) {
            @Override
            public void delete(String path) {
                super.delete(path);
                if (path.startsWith(Ballast.FILE) && taken[0]++ < 3) {
                    disk.limitFreeInodes(0);
                }
            }
        });
        disk.limitFreeInodes(0);

        directory.delete(List.of(FIRST));

        assertThat(directory.logs()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "1, false", "1, true"})
    void followerRestartsItsLogWithoutAnyInode(int index, boolean crash) {
        var withoutFolder = create(SECOND);
        var restarted = index == 0 ? log : withoutFolder;
        disk.limitFreeInodes(0);

        restarted.truncateFullyAndStartAt(100, log.producers().encode());
        directory.flusher().submit(restarted.beginSync(), restarted::completeSync);

        if (crash) {
            crash();
            restarted = directory.openLog(partition(index));
        }
        disk.limitFreeInodes(100);
        append(restarted, 1);
        crash();
        var reopened = directory.openLog(partition(index));
        assertThat(directory.lost()).isEmpty();
        assertThat(reopened.logStart()).isEqualTo(100);
        assertThat(reopened.logEnd()).isEqualTo(101);
    }

    @Test
    void lostLogIsReplacedWithoutAnyInode() {
        disk.limitFreeInodes(0);
        directory.replaceLost(FIRST, "orders");
        log = directory.openLog(FIRST);

        disk.limitFreeInodes(100);
        append(log, 1);

        crash();
        assertThat(directory.openLog(FIRST).logEnd()).isEqualTo(1);
        assertThat(directory.lost()).isEmpty();
    }

    private void open(Disk on) {
        var settings = new DirectorySettings("c", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL, 10_000);
        directory = LogDirectory.open(on, settings, Runnable::run, failures::add);
        directory.enablePreallocatedJournal();
        directory.checkpoint();
    }

    private void crash() {
        disk.crash(new Random(1));
        open(disk);
    }

    private PartitionLog create(PartitionId partition) {
        directory.create(Map.of(partition, "orders"));
        return directory.openLog(partition);
    }

    private void append(PartitionLog to, int batches) {
        for (int i = 0; i < batches; i++) {
            to.appendAsLeader(Batches.ofBytes(500), 0, 10);
            directory.flusher().submit(to.beginCommit(), to::completeSync);
        }
    }

    private void leaveFree(long inodes) {
        disk.limitFreeInodes(inodes);
        directory.space().refresh();
    }

    private static PartitionId partition(int index) {
        return new PartitionId(new TopicId(new UUID(1, 1)), index);
    }
}
