package io.flotilla.sim.invariant;

import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.UUID;

/** A real {@link PartitionLog} on a simulated disk. */
final class RealLog {
    private RealLog() {}

    /** A log to which a follower has appended these batches. */
    static PartitionLog with(WrittenBatches batches) {
        DirectoryId id = new DirectoryId(new UUID(9, 9));
        LogDirectory directory = LogDirectory.open(
                new SimulatedDisk("disk"),
                new DirectorySettings("cluster", 1, id, LogConfig.DEFAULT),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(FakeCluster.PARTITION, "t"));
        PartitionLog log = directory.openLog(FakeCluster.PARTITION);
        log.appendAsFollower(ByteBuffer.wrap(batches.bytes()), Integer.MAX_VALUE);
        return log;
    }
}
