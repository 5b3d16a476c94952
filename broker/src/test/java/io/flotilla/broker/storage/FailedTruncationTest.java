package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A truncation fails if the file system cannot create a file, and leaves the log readable. */
class FailedTruncationTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final int WRITTEN = 40;
    private static final int TRUNCATE_TO = 12;

    private boolean full;

    /** Cannot create files, although existing files may still grow. */
    private final class NoNewFilesDisk extends ForwardingDisk {
        NoNewFilesDisk() {
            super(new SimulatedDisk("/data"));
        }

        @Override
        public DiskFile create(String path) {
            if (full) {
                throw new DiskException(DiskException.Kind.FULL, "no space left for " + path);
            }
            return super.create(path);
        }
    }

    @Test
    void failedTruncationLeavesTheLogUnchangedAndCanBeRetried() {
        var directory = LogDirectory.open(
                new NoNewFilesDisk(),
                new DirectorySettings(
                        "cluster",
                        1,
                        new DirectoryId(new UUID(7, 7)),
                        new LogConfig(1_000, 200, new ProducerLimits(5, 0))),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(ID, "orders"));
        var log = directory.openLog(ID);
        for (int i = 0; i < WRITTEN; i++) {
            log.appendAsLeader(Batches.at(i), 0, 0);
        }
        var written = LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE);

        full = true;
        assertThatThrownBy(() -> log.truncateTo(TRUNCATE_TO))
                .isInstanceOfSatisfying(
                        DiskException.class,
                        refusal -> assertThat(refusal.isFull()).isTrue());
        assertThat(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE)).isEqualTo(written);
        assertThat(directory.health().isOffline()).isFalse();

        full = false;
        assertThat(log.truncateTo(TRUNCATE_TO)).isEqualTo(TRUNCATE_TO);
        assertThat(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE)).isEqualTo(written.subList(0, TRUNCATE_TO));
    }
}
