package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills the process during a truncation, recovers the log, and then cuts the power. Other brokers may have seen the
 * recovered log, so the power loss must not change it.
 */
class KillBeforePowerLossTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final DirectorySettings SETTINGS = new DirectorySettings(
            "cluster", 1, new DirectoryId(new UUID(7, 7)), new LogConfig(1_000, 200, new ProducerLimits(5, 0)));
    private static final int SYNCED = 30;
    private static final int WRITTEN = 40;
    private static final int DISK_OPERATIONS_MAX = 40;
    private static final int POWER_LOSSES = 12;

    private enum Change {
        TRUNCATE_SYNCED(log -> log.truncateTo(SYNCED / 3)),
        TRUNCATE_UNSYNCED(log -> log.truncateTo(SYNCED)),
        TRUNCATE_ALL(log -> log.truncateTo(0)),
        RESTART(log -> log.truncateFullyAndStartAt(50));

        private final Consumer<PartitionLog> step;

        Change(Consumer<PartitionLog> step) {
            this.step = step;
        }
    }

    private SimulatedDisk disk;

    @ParameterizedTest
    @EnumSource
    void recoveredLogSurvivesAPowerLoss(Change change) {
        int kills = 0;
        for (int operations = 0; operations < DISK_OPERATIONS_MAX; operations++) {
            for (int seed = 0; seed < POWER_LOSSES; seed++) {
                disk = new SimulatedDisk("/data");
                if (!isKilledIn(change, written(), operations)) {
                    continue;
                }
                kills++;
                List<ByteBuffer> found = content();
                disk.crash(new Random(seed));
                assertThat(content())
                        .as("killed before disk operation %d, seed %d", operations, seed)
                        .isEqualTo(found);
            }
        }
        assertThat(kills).isGreaterThan(4 * POWER_LOSSES);
    }

    /** Several segments, of which the last records were never synced. */
    private PartitionLog written() {
        var directory = open();
        directory.create(Map.of(ID, "orders"));
        var log = directory.openLog(ID);
        for (int i = 0; i < WRITTEN; i++) {
            log.appendAsLeader(Batches.at(i), i / 10, 0);
            if (i + 1 == SYNCED) {
                directory.flusher().submit(log.beginSync(), log::completeSync);
            }
        }
        return log;
    }

    private LogDirectory open() {
        return LogDirectory.open(disk, SETTINGS, Runnable::run, failure -> {});
    }

    private boolean isKilledIn(Change change, PartitionLog log, int operations) {
        disk.failPowerAfter(operations, disk::kill);
        try {
            change.step.accept(log);
            return false;
        } catch (PowerLostError killed) {
            return true;
        } finally {
            disk.restorePower();
        }
    }

    /** Recovers the log, and returns its batches. */
    private List<ByteBuffer> content() {
        var log = open().openLog(ID);
        assertThat(log.corruption()).isNull();
        return LogOnDisk.content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }
}
