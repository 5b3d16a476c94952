package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BallastTest {
    private static final PartitionId FIRST = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final PartitionId SECOND = new PartitionId(new TopicId(new UUID(1, 2)), 0);
    private static final int BYTES = 100_000;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();

    private LogDirectory open() {
        return open(disk);
    }

    private LogDirectory open(Disk disk) {
        var settings = new DirectorySettings("c", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL, BYTES);
        return LogDirectory.open(disk, settings, Runnable::run, failures::add);
    }

    private long ballastBytes() {
        return disk.exists(Ballast.FILE) ? disk.contentOf(Ballast.FILE).length : 0;
    }

    @Test
    void logsCanBeCreatedAndDeletedOnAFullDisk() {
        var directory = open();
        directory.create(Map.of(FIRST, "orders"));
        assertThat(ballastBytes()).isEqualTo(BYTES);

        disk.limitFreeBytes(0);
        directory.create(Map.of(SECOND, "invoices"));
        directory.delete(List.of(FIRST));
        assertThat(failures).isEmpty();
        disk.crash(new Random(1));
        assertThat(open().logs()).containsExactly(SECOND);
    }

    @Test
    void ballastShrinksOnAFullDiskAndIsRefilledByALogCreationOnceSpaceIsFreed() {
        var directory = open();
        disk.limitFreeBytes(0);
        directory.create(Map.of(FIRST, "orders"));
        assertThat(ballastBytes()).isBetween(BYTES - 1_000L, BYTES - 1L);

        disk.limitFreeBytes(BYTES);
        directory.create(Map.of(SECOND, "invoices"));
        assertThat(ballastBytes()).isEqualTo(BYTES);
    }

    /** The log is already created by then, and callers take a disk-full error to mean that nothing changed. */
    @Test
    void logCreationSucceedsEvenIfTheBallastCannotBeRecreated() {
        boolean[] full = {false};
        var refusing = new ForwardingDisk(disk) {
            @Override
            public DiskFile create(String path) {
                if (full[0] && path.equals(Ballast.FILE)) {
                    throw new DiskException(DiskException.Kind.FULL, "no space left for " + path);
                }
                return super.create(path);
            }
        };
        var directory = open(refusing);
        disk.limitFreeBytes(0);
        full[0] = true;
        directory.create(Map.of(FIRST, "orders"));
        assertThat(failures).isEmpty();
        assertThat(directory.logs()).containsExactly(FIRST);
    }

    @Test
    void logCreationFailsOnAFullDiskWithoutBallast() {
        var directory = open();
        disk.delete(Ballast.FILE);
        disk.limitFreeBytes(0);
        assertThatThrownBy(() -> directory.create(Map.of(FIRST, "orders")))
                .isInstanceOfSatisfying(
                        DiskException.class, e -> assertThat(e.isFull()).isTrue());
    }

    @Test
    void formattingRecoversFromAPowerLossAtAnyStep() {
        int operations = 0;
        for (boolean ended = false; !ended; operations++) {
            var random = new Random(operations);
            var fresh = new BallastTest();
            fresh.disk.failPowerAfter(operations, () -> fresh.disk.crash(random));
            try {
                fresh.open();
                ended = true;
            } catch (PowerLostError e) {
                fresh.disk.restorePower();
                fresh.open();
            }
            assertThat(fresh.failures).isEmpty();
        }
        assertThat(operations).isGreaterThan(10);
    }
}
