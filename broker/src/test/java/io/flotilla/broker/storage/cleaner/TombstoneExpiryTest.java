package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A tombstone stays for delete.retention.ms from its first cleaning, whatever an untrusted clock shows. */
class TombstoneExpiryTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final long RETENTION_MS = 10_000;

    private final PartitionLog log;
    private final LogCleaner cleaner;
    private final ManualClock clock = new ManualClock(0, 1_000);
    private boolean replicaIsOffline;

    TombstoneExpiryTest() {
        var config = new LogConfig(
                1,
                4096,
                ProducerLimits.DEFAULT,
                Long.MAX_VALUE,
                RetentionPolicy.DEFAULT,
                new CompactionRules(new CleanupPolicy(false, true), 0, 0, Long.MAX_VALUE, RETENTION_MS));
        var directory = LogDirectory.open(
                new SimulatedDisk("/data"),
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        cleaner = new LogCleaner(List.of(directory), 1 << 20, CleanerThrottler.UNLIMITED, clock);
        log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 0)
                        .add(1_000, new byte[] {0}, null)
                        .build(),
                0,
                1_000);
    }

    @Test
    void aClockJumpRemovesNoTombstone() {
        assertThat(tombstoneSurvivesCleaning()).isTrue();

        clock.jumpMs(RETENTION_MS);
        assertThat(tombstoneSurvivesCleaning()).isTrue();

        trustTheJump();
        assertThat(tombstoneSurvivesCleaning()).isFalse();
    }

    @Test
    void aTombstoneFirstCleanedWhileExpiryIsPausedGetsItsWholeRetention() {
        clock.jumpMs(5 * RETENTION_MS);
        assertThat(tombstoneSurvivesCleaning()).isTrue();

        trustTheJump();

        assertThat(tombstoneSurvivesCleaning()).isTrue();
    }

    @Test
    void aTombstoneStaysUntilEveryReplicaHasAppliedIt() {
        replicaIsOffline = true;
        assertThat(tombstoneSurvivesCleaning()).isTrue();
        clock.passMs(5 * RETENTION_MS);
        assertThat(tombstoneSurvivesCleaning()).isTrue();

        replicaIsOffline = false;
        assertThat(tombstoneSurvivesCleaning()).isFalse();
    }

    private void trustTheJump() {
        long jumpMs = clock.wallMs() - clock.expiryMs();
        clock.jumpMs(-jumpMs);
        clock.passMs(jumpMs);
    }

    private boolean tombstoneSurvivesCleaning() {
        byte[] other = {1};
        log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 0).add(1_000, other, other).build(), 0, 1_000);
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
        log.updateHighWatermark(log.durableEnd());
        if (!replicaIsOffline) {
            log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        }
        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);
        log.installCleanedSegments();
        return Batches.view(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE).get(0))
                        .recordCount()
                == 1;
    }
}
