package io.flotilla.client;

import io.flotilla.client.internal.fetch.FetchBuffer;
import io.flotilla.client.internal.fetch.FetchEvent;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes fetched regions into records for poll. Regions of unassigned partitions are dropped; those of paused
 * partitions are held separately so that they do not block the others. For the application's thread.
 */
final class RecordSource {
    private final ConsumerCore core;
    private final FetchBuffer buffer;
    private final Positions positions;
    private final int recordsMax;
    /** The limit on bytes held for paused partitions. The rest of the buffer is reserved for active ones. */
    private final long heldBytesMax;

    /** The region being read. Later events are still in the buffer. */
    private FetchEvent.@Nullable Region reading;

    /** Events held for partitions that have since resumed. Read before the buffer. */
    private final Deque<FetchEvent> resumed = new ArrayDeque<>();

    /** Partitions that cannot be read. Their failures are thrown in round-robin order. */
    private final Deque<AssignedPartition> failed = new ArrayDeque<>();

    /** The last poll threw a failure, so the next one may return records of other partitions. */
    private boolean threwLast;

    RecordSource(ConsumerCore core, ConsumerConfig config, Positions positions) {
        this.core = core;
        this.buffer = core.buffer();
        this.positions = positions;
        this.recordsMax = config.maxPollRecords();
        this.heldBytesMax = config.settings().sizes().bufferMax() / 2;
    }

    /**
     * Adds buffered records, up to max.poll.records. While a partition is failed, calls alternate between throwing its
     * failure and returning the records of other partitions, if there are any.
     */
    void collect(PolledRecords records) {
        if (!threwLast) {
            throwNextFailure();
        }
        threwLast = false;
        boolean more = true;
        while (more && records.size() < recordsMax) {
            more = collectNext(records);
        }
        if (records.isEmpty()) {
            throwNextFailure();
        }
    }

    private void throwNextFailure() {
        for (int left = failed.size(); left > 0; left--) {
            AssignedPartition partition = failed.remove();
            if (partition.isFailed() && positions.find(partition.name()) == partition) {
                failed.add(partition);
                if (!partition.isPaused() && !partition.isRevoking()) {
                    threwLast = true;
                    throw report(partition);
                }
            }
        }
    }

    private RuntimeException report(AssignedPartition partition) {
        RuntimeException failure = partition.reportFailure();
        if (!partition.isFailed()) {
            failed.remove(partition);
            core.loop().execute(() -> core.fetcher().retry(partition.identity().name()));
        }
        return failure;
    }

    /** Continues with the current region, or takes the next event. Returns false if there is none. */
    private boolean collectNext(PolledRecords records) {
        FetchEvent.Region region = reading;
        if (region != null) {
            readRegion(region, records);
            return true;
        }
        FetchEvent kept = resumed.poll();
        FetchEvent event = kept == null ? buffer.take() : kept;
        if (event == null) {
            return false;
        }
        AssignedPartition owner = current(event);
        if (event instanceof FetchEvent.Region fetched) {
            reading = fetched;
        } else if (owner != null) {
            apply(owner, event);
        }
        return true;
    }

    private void readRegion(FetchEvent.Region region, PolledRecords records) {
        AssignedPartition owner = current(region);
        if (owner == null || owner.isRevoking()) {
            consumed(region);
            return;
        }
        if (owner.isPaused()) {
            reading = null;
            keep(owner, region);
            return;
        }
        owner.open(region);
        if (owner.read(records, recordsMax)) {
            consumed(region);
        }
        if (owner.isFailed()) {
            failed.add(owner);
            positions.stopFetching(owner);
        }
    }

    private void consumed(FetchEvent.Region region) {
        reading = null;
        core.loop().execute(() -> core.fetcher().consumed(region));
    }

    private void keep(AssignedPartition owner, FetchEvent.Region region) {
        long held = region.sizeBytes();
        for (AssignedPartition partition : positions.all()) {
            held += partition.heldBytes();
        }
        if (held <= heldBytesMax) {
            owner.hold(region);
        } else {
            positions.stop(owner).drop();
        }
    }

    void pause(Collection<TopicPartition> partitions) {
        List<AssignedPartition> chosen = partitions.stream().map(positions::get).toList();
        chosen.forEach(partition -> positions.pause(partition, true));
    }

    void resume(Collection<TopicPartition> partitions) {
        List<AssignedPartition> chosen = partitions.stream().map(positions::get).toList();
        for (AssignedPartition partition : chosen) {
            positions.pause(partition, false);
            if (partition.isDropped()) {
                positions.seek(partition.name(), partition.position(), partition.lastEpoch());
                continue;
            }
            List<FetchEvent> kept = partition.release();
            for (int i = kept.size() - 1; i >= 0; i--) {
                resumed.addFirst(kept.get(i));
            }
        }
    }

    private @Nullable AssignedPartition current(FetchEvent event) {
        AssignedPartition owner = positions.find(
                new TopicPartition(event.partition().topic(), event.partition().partition()));
        return owner != null && owner.generation() == event.generation() && !owner.isFailed() ? owner : null;
    }

    private void apply(AssignedPartition owner, FetchEvent event) {
        if (owner.holdBehindRecords(event)) {
            return;
        }
        if (event instanceof FetchEvent.Positioned positioned) {
            owner.moveTo(positioned.offset(), positioned.lastEpoch());
        } else if (event instanceof FetchEvent.Failed failure) {
            owner.fail(failure.failure());
            failed.add(owner);
        }
    }

    /** Returns the partition's position, blocking until it is known. */
    long position(TopicPartition partition, Waits waits, long deadline) {
        List<FetchEvent> later = new ArrayList<>();
        try {
            while (positions.get(partition).position() == AssignedPartition.NO_OFFSET) {
                if (positions.get(partition).isFailed()) {
                    throw report(positions.get(partition));
                }
                FetchEvent event = buffer.take();
                if (event == null) {
                    awaitPosition(partition, waits, deadline);
                } else if (event instanceof FetchEvent.Region || current(event) != positions.get(partition)) {
                    later.add(event); // put back in order: a position change must not overtake records
                } else {
                    apply(positions.get(partition), event);
                }
            }
            return positions.get(partition).position();
        } finally {
            buffer.putBack(later);
        }
    }

    private static void awaitPosition(TopicPartition partition, Waits waits, long deadline) {
        long left = waits.left(deadline);
        if (left <= 0) {
            throw FlotillaError.notApplied(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "timed out before the position of " + partition + " could be determined")
                    .exception();
        }
        waits.forEvents(left);
    }
}
