package io.flotilla.broker.storage;

import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A partition log on a simulated disk that can be crashed and opened again. */
public final class LogOnDisk extends LogFixture {
    public static final LogConfig SMALL = new LogConfig(2000, 200, new ProducerLimits(5, 0));

    public final SimulatedDisk disk;
    public final List<DiskException> failures;

    public LogOnDisk(LogConfig config) {
        this(new SimulatedDisk("disk"), config, new ArrayList<>());
    }

    private LogOnDisk(SimulatedDisk disk, LogConfig config, List<DiskException> failures) {
        super(disk, config, failures::add);
        this.disk = disk;
        this.failures = failures;
    }

    PartitionLog crash(Random random) {
        disk.crash(random);
        return open();
    }

    PartitionLog kill() {
        disk.kill();
        return open();
    }

    public void checkpoint() {
        checkpointed = log.offsets();
    }

    public void sync() {
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
    }

    public AppendedRange append(int epoch, ByteBuffer... batches) {
        return log.appendAsLeader(Batches.together(batches), epoch, 5000);
    }

    /** The bytes of each batch in the log. */
    public List<ByteBuffer> content() {
        return content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }

    public static List<ByteBuffer> content(LogView view, long from, int maxBytes) {
        var batches = new ArrayList<ByteBuffer>();
        long offset = from;
        while (offset < view.logEnd()) {
            try (var slice = view.read(offset, maxBytes, Long.MAX_VALUE)) {
                var bytes = slice.copy();
                if (BatchCheck.storedRegion(bytes) != null) {
                    throw new AssertionError(BatchCheck.storedRegion(bytes));
                }
                BatchRegion.of(bytes).forEach(batch -> batches.add(batch.entry()));
                if (slice.nextOffset() <= offset) {
                    throw new AssertionError(slice + " does not go beyond " + offset);
                }
                offset = slice.nextOffset();
            }
        }
        return batches;
    }
}
