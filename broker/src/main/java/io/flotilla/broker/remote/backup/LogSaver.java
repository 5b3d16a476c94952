package io.flotilla.broker.remote.backup;

import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.Checkpoint;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Saves the logs that this broker leads, one round at a time. Thread-safe; no method blocks. The broker stops it. */
public final class LogSaver {
    private static final int PACK_BYTES_MAX = 64 << 20;

    final RemotePorts ports;
    final Function<PartitionId, Optional<Partition>> partitions;
    final Clock clock;
    final Outages outages;
    private final Packs packs;
    private @Nullable LogUploads uploads;
    private @Nullable SaveRound round;
    private CompletableFuture<?> lastStep = CompletableFuture.completedFuture(null);

    public LogSaver(
            RemotePorts ports,
            Function<PartitionId, Optional<Partition>> partitions,
            Clock clock,
            Supplier<UUID> uuids) {
        this.ports = ports;
        this.partitions = partitions;
        this.clock = clock;
        this.outages = new Outages(clock, ports.settings().backupIntervalMs());
        this.packs = new Packs(
                ports.store(), Math.min(ports.settings().objectBytes(), PACK_BYTES_MAX), uuids, new LongAdder());
    }

    /**
     * Abandons the round before it.
     *
     * @param previous the last checkpoint of this generation
     * @param ledEpochs the leader epoch of each partition that this broker saves; negative if it has no leader
     */
    public synchronized SaveRound begin(
            ObjectKeys keys, long number, @Nullable Checkpoint previous, Map<PartitionId, Integer> ledEpochs) {
        stop();
        if (uploads == null || !uploads.keys().equals(keys)) {
            uploads = new LogUploads(packs, keys, ports.io());
        }
        round = new SaveRound(
                this, uploads, number, previous == null ? Checkpoint.getDefaultInstance() : previous, ledEpochs);
        return round;
    }

    /** The next round builds only on the checkpoint that it is given. */
    public synchronized void forgetUploads() {
        uploads = null;
    }

    /** Runs the step after those of abandoned rounds, whose progress it then builds on. */
    synchronized <T> CompletableFuture<T> enqueue(Supplier<CompletableFuture<T>> step) {
        CompletableFuture<T> result =
                lastStep.handle((value, failure) -> step).thenComposeAsync(Supplier::get, ports.io());
        lastStep = result;
        return result.copy();
    }

    public long uploadedBytes() {
        return packs.uploadedBytes().sum();
    }

    public synchronized void stop() {
        if (round != null) {
            round.abandon();
        }
    }
}
