package io.flotilla.broker.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Logs are recovered on their own threads, and a failed startup does not wait for all of them. */
class StartupRecoveryTest {
    private static final int LOGS = 6;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final Queue<Runnable> recovery = new ArrayDeque<>();

    private LogDirectory open() {
        return LogDirectory.open(
                disk,
                new DirectorySettings("c1", 1, new DirectoryId(new UUID(3, 1)), LogConfig.DEFAULT, 0),
                Runnable::run,
                failure -> {});
    }

    private void run(int tasks) {
        for (int task = 0; task < tasks; task++) {
            recovery.remove().run();
        }
    }

    @Test
    void directoryIsUnusedUntilItHasALog() {
        LogDirectory directory = open();
        assertThat(directory.isUnused()).isTrue();

        new LogManager(List.of(directory))
                .create(List.of(new NewLog(new PartitionId(new TopicId(new UUID(5, 6)), 0), "orders")));

        assertThat(directory.isUnused()).isFalse();
    }

    @Test
    void abortedRecoveryEndsEarlyAndLeavesTheLogsUnchanged() {
        List<NewLog> logs = new ArrayList<>();
        for (int number = 0; number < LOGS; number++) {
            logs.add(new NewLog(new PartitionId(new TopicId(new UUID(5, 6)), number), "orders"));
        }
        LogDirectory first = open();
        new LogManager(List.of(first)).create(logs);
        first.close();

        LogDirectory second = open();
        LogManager abandoned = new LogManager(List.of(second));
        CompletableFuture<Void> done =
                abandoned.recover(directory -> recovery::add).toCompletableFuture();
        run(2);
        assertThat(abandoned.openLogCount()).isEqualTo(2);
        assertThat(done).isNotDone();

        abandoned.abortRecovery();
        run(recovery.size());
        run(recovery.size()); // the final task, queued after the last log
        assertThat(done).isCompleted();
        assertThat(abandoned.openLogCount()).isEqualTo(2);
        second.close();

        LogDirectory third = open();
        LogManager whole = new LogManager(List.of(third));
        whole.recover(directory -> Runnable::run).toCompletableFuture().join();
        assertThat(third.hadCleanShutdown()).isTrue();
        assertThat(whole.openLogCount()).isEqualTo(LOGS);
        assertThat(third.lost()).isEmpty();
    }
}
