package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.ControlLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/**
 * Enforces retention in steps. Each waits until the previous one's deletions are durable, so that thousands of logs
 * that expire together do not fill the queues that writes share. Confined to its loop, on which it may read the disk.
 */
public final class RetentionSweep {
    static final int STEP_PARTITIONS_MIN = 32;

    /** Each step rewrites the checkpoint, so steps grow with the broker. */
    private static final int STEPS_MAX = 256;

    /** A full or failed disk delays the next step by only this much. */
    static final long STEP_NANOS_MAX = 500_000_000L;

    static final long POLL_NANOS = 10_000_000L;

    private final ControlLoop loop;
    private boolean running;

    private record Deletion(Partition partition, long formerLogStart) {
        boolean isDurable() {
            long start = partition.log().pendingDeletion().checkpointedStart();
            return start > formerLogStart && partition.log().offsets().recoveryPoint() >= start;
        }
    }

    public RetentionSweep(ControlLoop loop) {
        this.loop = loop;
    }

    /** Starts a sweep, unless one is running. Call periodically. */
    public void start(Collection<Partition> partitions) {
        if (!running) {
            step(partitions.iterator(), Math.max(STEP_PARTITIONS_MIN, partitions.size() / STEPS_MAX));
        }
    }

    private void step(Iterator<Partition> remaining, int size) {
        List<Deletion> started = new ArrayList<>();
        while (remaining.hasNext() && started.size() < size) {
            Partition partition = remaining.next();
            long logStart = partition.status().logStart();
            if (partition.deleteOldSegments()) {
                started.add(new Deletion(partition, logStart));
            }
        }
        running = remaining.hasNext();
        if (running) {
            afterDeletions(started, STEP_NANOS_MAX, () -> step(remaining, size));
        }
    }

    private void afterDeletions(List<Deletion> started, long remainingNanos, Runnable next) {
        loop.after(POLL_NANOS, () -> {
            started.removeIf(Deletion::isDurable);
            if (started.isEmpty() || remainingNanos <= POLL_NANOS) {
                next.run();
            } else {
                afterDeletions(started, remainingNanos - POLL_NANOS, next);
            }
        });
    }
}
