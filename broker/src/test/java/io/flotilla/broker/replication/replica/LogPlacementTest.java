package io.flotilla.broker.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A new log goes to the directory with the fewest logs, among those with free space. */
class LogPlacementTest {
    private static final long FREE_BYTES_MIN = 1_000_000;

    private final SimulatedDisk firstDisk = new SimulatedDisk("/first");
    private final SimulatedDisk secondDisk = new SimulatedDisk("/second");
    private final LogDirectory first = open(firstDisk, 1);
    private final LogDirectory second = open(secondDisk, 2);
    private final LogManager directories = new LogManager(List.of(first, second));

    private static LogDirectory open(SimulatedDisk disk, int number) {
        return LogDirectory.open(
                disk,
                new DirectorySettings("c1", 1, new DirectoryId(new UUID(3, number)), LogConfig.DEFAULT, FREE_BYTES_MIN),
                Runnable::run,
                failure -> {});
    }

    private void create(int from, int to) {
        List<NewLog> logs = new ArrayList<>();
        for (int number = from; number < to; number++) {
            logs.add(new NewLog(new PartitionId(new TopicId(new UUID(5, 6)), number), "orders"));
        }
        directories.create(logs);
    }

    private static void leave(SimulatedDisk disk, LogDirectory directory, long bytes) {
        disk.limitFreeBytes(bytes);
        directory.space().refresh();
    }

    @Test
    void logsAreSpreadEvenly() {
        create(0, 10);
        assertThat(first.logs()).hasSize(5);
        assertThat(second.logs()).hasSize(5);
    }

    @Test
    void directoryLowOnSpaceGetsNoLogWhileAnotherHasSpace() {
        leave(firstDisk, first, FREE_BYTES_MIN - 1);
        create(0, 4);
        assertThat(first.logs()).isEmpty();
        assertThat(second.logs()).hasSize(4);

        leave(firstDisk, first, 2 * FREE_BYTES_MIN);
        create(4, 8);
        assertThat(first.logs()).hasSize(4);
    }

    @Test
    void logsAreSpreadEvenlyIfAllDirectoriesAreLowOnSpace() {
        leave(firstDisk, first, FREE_BYTES_MIN - 1);
        leave(secondDisk, second, FREE_BYTES_MIN - 1);
        create(0, 4);
        assertThat(first.logs()).hasSize(2);
        assertThat(second.logs()).hasSize(2);
    }
}
