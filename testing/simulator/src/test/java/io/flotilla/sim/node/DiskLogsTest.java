package io.flotilla.sim.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class DiskLogsTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(1, 1)), 0);
    private static final int BATCH_BYTES = batch().remaining();

    private final SimulatedDisk disk = new SimulatedDisk("disk");
    private final PartitionLog log = logOfSegmentsFor(3);

    private PartitionLog logOfSegmentsFor(int batches) {
        LogConfig config = new LogConfig(batches * BATCH_BYTES, 4096, ProducerLimits.DEFAULT);
        LogDirectory directory = LogDirectory.open(
                disk,
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(9, 9)), config),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(PARTITION, "t"));
        return directory.openLog(PARTITION);
    }

    private static ByteBuffer batch() {
        return new RecordBatchBuilder(Codec.NONE, 64)
                .add(1, null, new byte[Long.BYTES])
                .build();
    }

    private void append(int epoch, int batches) {
        ByteBuffer region = ByteBuffer.allocate(batches * BATCH_BYTES);
        for (int i = 0; i < batches; i++) {
            region.put(batch());
        }
        log.appendAsLeader(region.flip(), epoch, 1);
    }

    private void sync() {
        FlushTask ticket = log.beginSync();
        ticket.run();
        log.completeSync(ticket);
    }

    /** The cache of earlier reads must not change the result. */
    @RepeatedTest(20)
    void incrementalReadsMatchAFreshRead(RepetitionInfo repetition) {
        Random random = new Random(repetition.getCurrentRepetition());
        DiskLogs lasting = new DiskLogs(disk);
        append(1, 1); // the first append creates the folder
        int epoch = 1;
        for (int i = 0; i < 200; i++) {
            switch (random.nextInt(20)) {
                case 0 -> log.truncateTo(random.nextLong(log.logStart(), log.logEnd() + 1));
                case 1 -> log.truncateFullyAndStartAt(log.logEnd() + random.nextInt(3));
                case 2, 3, 4, 5, 6, 7 -> sync();
                default -> append(++epoch, 1 + random.nextInt(5)); // so that no two batches are alike
            }
            assertSeesAll(lasting);
        }
        append(++epoch, 3);
        sync();
        assertSeesAll(lasting);
        disk.flipBit(lasting.lastSegmentWithBytes(lasting.folders().get(PARTITION)), 0, random.nextInt(8));
        assertSeesAll(lasting);
    }

    private void assertSeesAll(DiskLogs lasting) {
        for (boolean certain : List.of(false, true)) {
            assertThat(hashes(lasting, certain)).isEqualTo(hashes(new DiskLogs(disk), certain));
        }
    }

    private static List<Long> hashes(DiskLogs logs, boolean certain) {
        return logs.log(logs.folders().get(PARTITION), certain).batches().stream()
                .map(StoredBatch::hash)
                .toList();
    }

    private long certainEnd() {
        DiskLogs logs = new DiskLogs(disk);
        return logs.log(logs.folders().get(PARTITION), true).end();
    }

    @Test
    void unsyncedBatchesAreNotDurable() {
        append(1, 2);
        sync();
        append(1, 1);
        assertThat(certainEnd()).isEqualTo(2);
    }

    /** The log rolls after the truncation, so the truncated segment must be fsynced without a later append to it. */
    @Test
    void durableEndAfterATruncationMatchesTheDisk() {
        append(1, 3);
        sync();
        log.truncateTo(1);
        append(2, 3);
        sync();
        assertThat(log.durableEnd()).isEqualTo(4);
        assertThat(certainEnd()).isEqualTo(4);
    }
}
