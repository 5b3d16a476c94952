package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a directory does differently because it may hold very many logs. */
class ManyLogsTest {
    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();

    @Test
    void ballastGrowsWithTheCatalogueSoThatAFullDiskCanBeEmptied() {
        var directory = open(disk);
        create(directory, 20_000, "t".repeat(200));
        assertThat(disk.contentOf(LogCatalogue.FILE).length).isGreaterThan(4 << 20);
        disk.limitFreeBytes(0);

        directory.delete(List.of(id(0)));

        assertThat(failures).isEmpty();
        assertThat(directory.logCount()).isEqualTo(19_999);
    }

    @Test
    void creationDoesNotWaitForTheFilesOfADeletion() {
        List<Runnable> duringDeletion = new ArrayList<>();
        var directory = open(new ForwardingDisk(disk) {
            @Override
            public void delete(String path) {
                if (path.endsWith(".log")) {
                    duringDeletion.forEach(step -> CompletableFuture.runAsync(step)
                            .orTimeout(1, TimeUnit.MINUTES)
                            .join());
                }
                super.delete(path);
            }
        });
        create(directory, 1, "old");
        directory.openLog(id(0)).appendAsLeader(Batches.at(1), 0, 1);
        duringDeletion.add(() -> directory.create(Map.of(id(1), "new")));

        directory.delete(List.of(id(0)));

        disk.crash(new Random(1));
        assertThat(open(disk).logs()).containsExactly(id(1));
    }

    @Test
    void sweepVisitsEveryLogInBoundedSteps() {
        var directory = open(disk);
        create(directory, 5, "orders");
        var logs = new OpenLogs(directory.health());
        directory.logs().forEach(id -> logs.add(id, directory.openLog(id)));
        var all = List.copyOf(logs.all().values());

        assertThat(logs.nextInSweep(3)).isEqualTo(all.subList(0, 3));
        assertThat(logs.nextInSweep(3)).isEqualTo(all.subList(3, 5));
        assertThat(logs.nextInSweep(9)).isEqualTo(all);
    }

    @Test
    void checkpointFileMatchesAMapThroughUpdatesRemovalsAndFullDisks() {
        var random = new Random(1);
        var file = new DirectoryFile(disk, OffsetCheckpoint.FILE);
        var expected = new TreeMap<PartitionId, LogOffsets>();
        var table = new CheckpointTable(new CheckpointContents(0, expected, null));
        for (int generation = 1; generation <= 200; generation++) {
            disk.limitFreeBytes(0);
            assertThatThrownBy(() -> table.write(file, randomUpdates(random), null))
                    .isInstanceOf(DiskException.class);
            disk.limitFreeBytes(1 << 20);
            var updates = randomUpdates(random);

            table.write(file, updates, null);

            expected.putAll(updates);
            expected.values().removeIf(LogOffsets.NONE::equals);
            assertThat(CheckpointContents.read(file)).isEqualTo(new CheckpointContents(generation, expected, null));
            expected.forEach((id, offsets) -> assertThat(table.of(id)).isEqualTo(offsets));
        }
    }

    private static Map<PartitionId, LogOffsets> randomUpdates(Random random) {
        var updates = new TreeMap<PartitionId, LogOffsets>();
        for (int i = 0; i < 5; i++) {
            int start = random.nextInt(1_000);
            updates.put(
                    id(random.nextInt(30)),
                    random.nextBoolean() ? LogOffsets.NONE : new LogOffsets(start, start + 2L, start + 1L));
        }
        return updates;
    }

    private LogDirectory open(Disk on) {
        var settings = new DirectorySettings("c", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL, 64 << 20);
        return LogDirectory.open(on, settings, Runnable::run, failures::add);
    }

    private static void create(LogDirectory directory, int logs, String topic) {
        directory.create(IntStream.range(0, logs).boxed().collect(Collectors.toMap(ManyLogsTest::id, number -> topic)));
    }

    private static PartitionId id(int partition) {
        return new PartitionId(new TopicId(new UUID(5, 6)), partition);
    }
}
